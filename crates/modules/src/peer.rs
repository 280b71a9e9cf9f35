//! Passes requests between the servers of an installation. They recognise each other by a key that is derived from the
//! installation's secrets, so there is no certificate to set up.

use crate::{
    error::ModuleError,
    instance::{CALL_TIMEOUT, START_TIMEOUT, call},
    requests::{admit, deliver},
    shared::Shared,
};
use charter_control::CommandError;
use charter_events::{ModuleHost, Offset};
use charter_module_protocol::{
    ForwardedRequest, ForwardedResponse, HttpResponse, MESSAGE_BYTES_MAX, Problem,
    peer_client::PeerClient,
    peer_server::{Peer, PeerServer},
};
use charter_plugin::{Address, Identity, Listener, MutualTls};
use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;
use std::{sync::Arc, time::Duration};
use tokio::{net::TcpListener, time::timeout};
use tonic::{Request, Response, Status, service::Routes, transport::Channel};

/// It is not UTF-8, so the tag of no name can equal the derived key.
const KEY_LABEL: &[u8] = b"\xffcharter peer key";

async fn tls(shared: &Shared) -> Result<&MutualTls, ModuleError> {
    let derive = async {
        let secrets = shared.control.store().installation_secrets().await.map_err(CommandError::from)?;
        let mac =
            Hmac::<Sha256>::new_from_slice(secrets.tag_key.expose()).map_err(ModuleError::unavailable)?;
        let identity = Identity::from_seed(&mac.chain_update(KEY_LABEL).finalize().into_bytes().into());
        identity
            .and_then(|identity| identity.trusting(identity.certificate()))
            .map_err(ModuleError::unavailable)
    };
    shared.peer_tls.get_or_try_init(|| derive).await
}

/// Returns this server as the host of a module. On a shared store it listens for the other servers from now on.
pub(crate) async fn this_host(shared: &Arc<Shared>) -> Result<ModuleHost, ModuleError> {
    let server = shared.control.server_id();
    if !shared.has_shared_store() {
        return Ok(ModuleHost { server, address: None });
    }
    let listen = async {
        let failed =
            |error| ModuleError::unavailable(format!("the server can't listen for other servers: {error}"));
        let listener = TcpListener::bind(shared.config.peer_listen).await.map_err(failed)?;
        let address = listener.local_addr().map_err(failed)?;
        let routes = Routes::new(PeerServer::from_arc(Arc::clone(shared)));
        let served = charter_plugin::serve(Listener::Tcp(listener), tls(shared).await?.clone(), routes);
        shared.tasks.spawn(shared.stop.clone().run_until_cancelled_owned(served));
        Ok::<_, ModuleError>(address)
    };
    Ok(ModuleHost {
        server,
        address: Some(shared.peer_address.get_or_try_init(|| listen).await?.to_string()),
    })
}

/// Sends a request once, because a second time could act twice. Returns the other server's policy version too.
pub(crate) async fn forward(
    shared: &Shared,
    host: &ModuleHost,
    request: ForwardedRequest,
) -> Result<(HttpResponse, Offset), ModuleError> {
    let module = request.module.clone();
    let channel = channel(shared, &module, host).await.map_err(|error| {
        tracing::warn!(module, address = host.address, %error, "the server of a module can't be reached");
        ModuleError::unavailable("the server that runs the module can't be reached: try again later")
    })?;
    let mut client = PeerClient::new(channel).max_decoding_message_size(2 * MESSAGE_BYTES_MAX);
    // Without a limit of its own, a connection that died silently would never be replaced.
    match call("Forward", CALL_TIMEOUT + Duration::from_secs(2), client.forward(request)).await {
        Ok(ForwardedResponse { response, policy_version }) => {
            response.zip(Offset::new(policy_version)).ok_or_else(ModuleError::no_answer)
        }
        Err(error) => {
            tracing::warn!(module, %error, "the server of a module did not answer");
            shared.peers.lock().await.remove(&module);
            Err(ModuleError::no_answer())
        }
    }
}

async fn channel(shared: &Shared, module: &str, host: &ModuleHost) -> Result<Channel, ModuleError> {
    if let Some((_, channel)) = shared.peers.lock().await.get(module).filter(|(known, _)| known == host) {
        return Ok(channel.clone());
    }
    let address =
        Address::Tcp(host.address.as_deref().unwrap_or_default().parse().map_err(ModuleError::unavailable)?);
    let connected = timeout(START_TIMEOUT, charter_plugin::connect(&address, tls(shared).await?)).await;
    let channel = connected.map_err(ModuleError::unavailable)?.map_err(ModuleError::unavailable)?;
    shared.peers.lock().await.insert(module.to_owned(), (host.clone(), channel.clone()));
    Ok(channel)
}

#[tonic::async_trait]
impl Peer for Shared {
    async fn forward(
        &self,
        request: Request<ForwardedRequest>,
    ) -> Result<Response<ForwardedResponse>, Status> {
        let request = request.into_inner();
        let answered = async {
            self.control.wait_for_version(Offset::new(request.policy_version).unwrap_or(Offset::MAX)).await?;
            let user = self.control.accounts().authenticate(&request.secret).await?;
            admit(self, &user, &request.module)?;
            deliver(self, user, request).await
        };
        let response = Some(answered.await.unwrap_or_else(|error| Problem::from(error).into()));
        Ok(Response::new(ForwardedResponse { response, policy_version: self.control.version().get() }))
    }
}

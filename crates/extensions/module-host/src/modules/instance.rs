//! One process of a module: the requests to it, and its calls back.

use crate::nodes::Nodes;
use crate::{
    codes,
    modules::{error::ModuleError, host_calls::CallContext},
};
use charter_control::{Authenticated, ClientKey, ControlPlane, Freshness, PermitPool, RequestMeta};
use charter_events::{Namespace, Via};
use charter_module_protocol::{
    self as wire, HostCall, HostReply, HttpRequest, HttpResponse, MESSAGE_BYTES_MAX, PROTOCOL,
    host_call::Actor, module_client::ModuleClient,
};
use charter_plugin::{Launch, Plugin, StartError};
use charter_policy::Caller;
use std::{collections::HashMap, path::Path, sync::Arc, time::Duration};
use tokio::{
    sync::{Mutex, RwLock, mpsc},
    time::timeout,
};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Response, Status, transport::Channel};
use uuid::Uuid;

/// How long the handshake may take, and the description after it.
pub(crate) const START_TIMEOUT: Duration = Duration::from_secs(10);
/// How long other calls may take: less than a request to the server.
pub(crate) const CALL_TIMEOUT: Duration = Duration::from_secs(25);
const REQUESTS_MAX: usize = 128;
const HOST_CALLS_MAX: usize = 64;

pub(crate) async fn launch(
    name: &str,
    program: &Path,
    home: &Path,
) -> Result<(Plugin, ModuleClient<Channel>), StartError> {
    let launch = Launch { protocol: PROTOCOL, name, program, home, timeout: START_TIMEOUT };
    let plugin = Plugin::start(launch).await?;
    let client = ModuleClient::new(plugin.channel()).max_decoding_message_size(MESSAGE_BYTES_MAX);
    Ok((plugin, client))
}

/// Waits a limited time for the result of a method of the module.
pub(crate) async fn call<T>(
    method: &str,
    limit: Duration,
    result: impl Future<Output = Result<Response<T>, Status>>,
) -> Result<T, ModuleError> {
    match timeout(limit, result).await {
        Ok(Ok(response)) => Ok(response.into_inner()),
        Ok(Err(status)) => {
            Err(ModuleError::invalid_module(format!("`{method}` failed: {}", status.message())))
        }
        Err(_) => Err(ModuleError::invalid_module(format!("`{method}` took more than {limit:?}"))),
    }
}

pub(crate) struct Instance {
    control: ControlPlane,
    nodes: Nodes,
    name: Namespace,
    client: ModuleClient<Channel>,
    /// The callers of the running requests. No other user can be named by this process.
    delegations: Mutex<HashMap<String, (Authenticated, RequestMeta)>>,
    permits: PermitPool,
    /// Each request reads it. An uninstallation writes it, and so runs alone.
    pub(crate) requests: RwLock<()>,
}

impl Instance {
    pub(crate) fn new(
        control: ControlPlane,
        nodes: Nodes,
        name: Namespace,
        client: ModuleClient<Channel>,
    ) -> Self {
        Self {
            control,
            nodes,
            name,
            client,
            delegations: Mutex::default(),
            permits: PermitPool::new(REQUESTS_MAX),
            requests: RwLock::default(),
        }
    }

    pub(crate) fn client(&self) -> ModuleClient<Channel> {
        self.client.clone()
    }

    /// Passes a request on. Run it in a task: if it were cancelled, its delegation would stay.
    pub(crate) async fn handle(
        self: Arc<Self>,
        user: Authenticated,
        meta: RequestMeta,
        mut request: HttpRequest,
    ) -> Result<HttpResponse, ModuleError> {
        let admitted =
            self.permits.try_acquire(ClientKey::User(user.user), 1).zip(self.requests.try_read().ok());
        let _admitted =
            admitted.ok_or_else(|| ModuleError::unavailable("the module is busy: try again later"))?;
        let profile = self.control.accounts().profile(user.user).await;
        let username = profile.map(|profile| profile.username.to_string()).unwrap_or_default();
        let delegation = Uuid::new_v4().to_string();
        request.caller =
            Some(wire::Caller { id: user.user.to_string(), username, delegation: delegation.clone() });
        self.delegations.lock().await.insert(delegation.clone(), (user, meta));
        let response = call("Handle", CALL_TIMEOUT, self.client().handle(request)).await;
        self.delegations.lock().await.remove(&delegation);
        let outcome = if response.is_ok() { "answered" } else { "failed" };
        metrics::counter!("charter_module_requests_total", "module" => self.name.to_string(), "outcome" => outcome).increment(1);
        response.map_err(|error| {
            tracing::warn!(module = %self.name, error = error.detail, "a module did not answer");
            ModuleError::no_answer()
        })
    }

    /// Answers the module's calls until their stream ends, and returns why it ended.
    pub(crate) async fn answer_calls(self: Arc<Self>) -> Result<(), Status> {
        let (replies, stream) = mpsc::channel(HOST_CALLS_MAX);
        let mut calls = self.client().host_calls(ReceiverStream::new(stream)).await?.into_inner();
        while let Some(call) = calls.message().await? {
            // The place for the reply limits how many calls run at once.
            let Ok(place) = replies.clone().reserve_owned().await else { break };
            let instance = Arc::clone(&self);
            let id = call.id;
            tokio::spawn(async move {
                let refused =
                    |error: ModuleError| HostReply { problem: Some(error.into()), ..HostReply::default() };
                place.send(HostReply { id, ..instance.answer(call).await.unwrap_or_else(refused) });
            });
        }
        Ok(())
    }

    async fn answer(&self, call: HostCall) -> Result<HostReply, ModuleError> {
        let (caller, meta) = self.actor(call.actor).await?;
        if matches!(self.control.freshness(), Freshness::TooStale { .. }) {
            return Err(ModuleError::new(codes::UNAVAILABLE, "the server is cut off from its database"));
        }
        let call =
            call.call.ok_or_else(|| ModuleError::invalid_value("this server does not know the call"))?;
        let control = &self.control;
        let policy = self.control.policy();
        CallContext {
            control,
            nodes: &self.nodes,
            access: policy.at(control.now()),
            module: &self.name,
            caller,
            meta,
        }
        .answer(call)
        .await
    }

    async fn actor(&self, actor: Option<Actor>) -> Result<(Caller, RequestMeta), ModuleError> {
        let delegation = match actor {
            Some(Actor::OwnInitiative(_)) => {
                return Ok((Caller::Module(self.name.clone()), RequestMeta::new(Via::Module)));
            }
            Some(Actor::Delegation(token)) => self.delegations.lock().await.get(&token).cloned(),
            None => None,
        };
        let detail = "a module can act only for the caller of a request that it has not answered yet";
        let (user, meta) = delegation.ok_or_else(|| ModuleError::new(codes::INVALID_DELEGATION, detail))?;
        Ok((user.caller.clone(), self.control.accounts().bind_to_credential(meta, &user).await?))
    }
}

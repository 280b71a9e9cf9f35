//! Connections between the servers of an installation. They recognise each other by a key that is derived from the
//! installation's secrets, so there is no certificate to set up. Must not know what they send each other.

use charter_control::ControlPlane;
use charter_events::ModuleHost;
use charter_plugin::{Address, Identity, Listener, MutualTls};
use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;
use std::{collections::HashMap, io, net::SocketAddr, time::Duration};
use tokio::{
    net::TcpListener,
    sync::{Mutex, OnceCell},
    time::timeout,
};
use tonic::{service::Routes, transport::Channel};
use uuid::Uuid;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// The other servers, as one server sees them.
pub(crate) struct Peers {
    control: ControlPlane,
    listen: SocketAddr,
    routes: Mutex<Routes>,
    tls: OnceCell<MutualTls>,
    address: OnceCell<SocketAddr>,
    channels: Mutex<HashMap<Uuid, Channel>>,
}

impl Peers {
    /// Nothing listens before [`Peers::this_server`].
    pub(crate) fn new(control: ControlPlane, listen: SocketAddr) -> Self {
        Self {
            control,
            listen,
            routes: Mutex::default(),
            tls: OnceCell::new(),
            address: OnceCell::new(),
            channels: Mutex::default(),
        }
    }

    /// Sets what this server offers to the others. Call it before [`Peers::this_server`].
    pub(crate) async fn offer(&self, routes: Routes) {
        *self.routes.lock().await = routes;
    }

    /// Whether the store allows several servers.
    pub(crate) fn has_shared_store(&self) -> bool {
        self.control.config().follow_every.is_some()
    }

    /// Derives a secret that all servers of the installation share.
    pub(crate) async fn shared_secret(&self, purpose: &str) -> io::Result<[u8; 32]> {
        let secrets = self.control.store().installation_secrets().await.map_err(io::Error::other)?;
        let mac = Hmac::<Sha256>::new_from_slice(secrets.tag_key.expose()).map_err(io::Error::other)?;
        // The first byte is not UTF-8, so the tag of no name can equal the result.
        Ok(mac.chain_update(b"\xff").chain_update(purpose).finalize().into_bytes().into())
    }

    async fn tls(&self) -> io::Result<&MutualTls> {
        let derive = async {
            let identity = Identity::from_seed(&self.shared_secret("charter peer key").await?)?;
            identity.trusting(identity.certificate())
        };
        self.tls.get_or_try_init(|| derive).await
    }

    /// Returns how the others reach this server. On a shared store it listens for them from now on.
    pub(crate) async fn this_server(&self) -> io::Result<ModuleHost> {
        let server = self.control.server_id();
        if !self.has_shared_store() {
            return Ok(ModuleHost { server, address: None });
        }
        let failed = |error| io::Error::other(format!("the server can't listen for other servers: {error}"));
        let address = self.address.get_or_try_init(|| self.start_listening()).await.map_err(failed)?;
        Ok(ModuleHost { server, address: Some(address.to_string()) })
    }

    async fn start_listening(&self) -> io::Result<SocketAddr> {
        let listener = TcpListener::bind(self.listen).await?;
        let address = listener.local_addr()?;
        let routes = self.routes.lock().await.clone();
        let served = charter_plugin::serve(Listener::Tcp(listener), self.tls().await?.clone(), routes);
        self.control.spawn(self.control.stop_signal().clone().run_until_cancelled_owned(served));
        Ok(address)
    }

    /// Whether a server has a lease. In doubt it has, so that no second server takes over its work.
    pub(crate) async fn is_running(&self, server: Uuid) -> bool {
        if server == self.control.server_id()
            || self.control.servers().iter().any(|lease| lease.server == server)
        {
            return true;
        }
        // The server may have started since the leases were last read.
        let leases = self.control.store().active_servers(self.control.now()).await;
        leases.map_or(true, |leases| leases.iter().any(|lease| lease.server == server))
    }

    /// Returns the connection to a server. After a failed call, [forget](Peers::forget) it.
    pub(crate) async fn channel(&self, host: &ModuleHost) -> io::Result<Channel> {
        if let Some(channel) = self.channels.lock().await.get(&host.server) {
            return Ok(channel.clone());
        }
        let address =
            Address::Tcp(host.address.as_deref().unwrap_or_default().parse().map_err(io::Error::other)?);
        let channel =
            timeout(CONNECT_TIMEOUT, charter_plugin::connect(&address, self.tls().await?)).await??;
        let mut channels = self.channels.lock().await;
        let running = self.control.servers();
        channels.retain(|server, _| running.iter().any(|lease| lease.server == *server));
        channels.insert(host.server, channel.clone());
        Ok(channel)
    }

    /// Drops the connection to a server, so that the next call opens a new one.
    pub(crate) async fn forget(&self, host: &ModuleHost) {
        self.channels.lock().await.remove(&host.server);
    }
}

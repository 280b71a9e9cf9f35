//! Connections between the servers of an installation. They recognise each other by a key of the
//! installation, so there is no certificate to set up. Must not know what they send each other.

use charter_control::{ControlPlane, InstallationKey, KeyRing};
use charter_events::{KeyPurpose, ModuleHost};
use charter_plugin::{Address, Identity, Listener, MutualTls};
use std::{collections::HashMap, io, net::SocketAddr, sync::Arc, time::Duration};
use tokio::{
    net::TcpListener,
    sync::{Mutex, OnceCell, watch},
    time::{sleep, timeout},
};
use tonic::{service::Routes, transport::Channel};
use uuid::Uuid;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const LISTEN_RETRY: Duration = Duration::from_secs(5);

/// The other servers, as one server sees them.
pub(crate) struct Peers {
    control: ControlPlane,
    listen: SocketAddr,
    routes: Mutex<Routes>,
    address: OnceCell<SocketAddr>,
    channels: Mutex<HashMap<Uuid, PeerChannel>>,
}

struct PeerChannel {
    channel: Channel,
    /// The generation of the key that it was opened with.
    generation: u32,
}

impl Peers {
    /// Nothing listens before [`Peers::this_server`].
    pub(crate) fn new(control: ControlPlane, listen: SocketAddr) -> Self {
        Self {
            control,
            listen,
            routes: Mutex::default(),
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
        let listener = TcpListener::bind(self.listen).await?.into_std()?;
        let address = listener.local_addr()?;
        let routes = self.routes.lock().await.clone();
        let served = serve_with_current_key(listener, self.control.keys().changes(), routes);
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
        let key = key_of(&self.control.keys().last_read()).clone();
        let generation = key.generation;
        if let Some(open) =
            self.channels.lock().await.get(&host.server).filter(|open| open.generation == generation)
        {
            return Ok(open.channel.clone());
        }
        let address =
            Address::Tcp(host.address.as_deref().unwrap_or_default().parse().map_err(io::Error::other)?);
        let channel = timeout(CONNECT_TIMEOUT, charter_plugin::connect(&address, &tls_of(&key)?)).await??;
        let mut channels = self.channels.lock().await;
        let running = self.control.servers();
        channels.retain(|server, _| running.iter().any(|lease| lease.server == *server));
        channels.insert(host.server, PeerChannel { channel: channel.clone(), generation });
        Ok(channel)
    }

    /// Drops the connection to a server, so that the next call opens a new one.
    pub(crate) async fn forget(&self, host: &ModuleHost) {
        self.channels.lock().await.remove(&host.server);
    }
}

fn key_of(ring: &KeyRing) -> &InstallationKey {
    &ring.of(KeyPurpose::Servers).current
}

fn tls_of(key: &InstallationKey) -> io::Result<MutualTls> {
    let identity = Identity::from_seed(key.secret().map_err(io::Error::other)?.expose())?;
    identity.trusting(identity.certificate())
}

/// Serves the other servers. A new key closes all connections, because any holder of the replaced one may have one.
async fn serve_with_current_key(
    listener: std::net::TcpListener,
    mut rings: watch::Receiver<Arc<KeyRing>>,
    routes: Routes,
) {
    loop {
        let key = key_of(&rings.borrow_and_update()).clone();
        let served = async {
            let socket = listener.try_clone().and_then(TcpListener::from_std);
            match socket.and_then(|socket| Ok((socket, tls_of(&key)?))) {
                Ok((socket, tls)) => {
                    match charter_plugin::serve(Listener::Tcp(socket), tls, routes.clone()).await {}
                }
                Err(error) => tracing::error!(%error, "the server can't accept other servers"),
            }
            sleep(LISTEN_RETRY).await;
        };
        let replaced =
            async { rings.wait_for(|ring| key_of(ring).generation != key.generation).await.is_ok() };
        tokio::select! {
            () = served => {}
            is_running = replaced => if !is_running {
                return;
            },
        }
    }
}

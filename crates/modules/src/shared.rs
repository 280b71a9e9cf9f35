//! The settings of this crate, and the state that its parts share.

use crate::{error::ModuleError, instance::Instance};
use charter_control::ControlPlane;
use charter_events::{ModuleHost, Namespace};
use charter_plugin::MutualTls;
use charter_policy::InstalledModule;
use std::{
    collections::HashMap,
    net::{Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};
use tokio::sync::{Mutex, OnceCell};
use tokio_util::{sync::CancellationToken, task::TaskTracker};
use tonic::transport::Channel;

/// Polling costs the same however many commands are written, and also sees what no event announces, such as an outage.
pub(crate) const POLL_EVERY: Duration = Duration::from_millis(100);

/// How a server runs modules.
#[derive(Debug, Clone)]
pub struct ModulesConfig {
    /// The absolute path of the folder for programs and data. Without one, the server only passes requests on.
    pub folder: Option<PathBuf>,
    /// Where other servers reach this one. It listens there only once it runs a module on a shared store.
    pub peer_listen: SocketAddr,
}

impl Default for ModulesConfig {
    fn default() -> Self {
        Self { folder: None, peer_listen: (Ipv4Addr::LOCALHOST, 0).into() }
    }
}

pub(crate) struct Shared {
    pub(crate) control: ControlPlane,
    pub(crate) config: ModulesConfig,
    pub(crate) instances: Mutex<HashMap<Namespace, Arc<Instance>>>,
    pub(crate) peer_tls: OnceCell<MutualTls>,
    pub(crate) peer_address: OnceCell<SocketAddr>,
    /// By module, the connection to the server that runs it.
    pub(crate) peers: Mutex<HashMap<String, (ModuleHost, Channel)>>,
    pub(crate) stop: CancellationToken,
    pub(crate) tasks: TaskTracker,
}

impl Shared {
    pub(crate) fn module(&self, name: &Namespace) -> Option<InstalledModule> {
        self.control.policy().module(name.as_str()).cloned()
    }

    pub(crate) fn is_host_of(&self, module: &InstalledModule) -> bool {
        module.host.as_ref().is_some_and(|host| host.server == self.control.server_id())
    }

    pub(crate) fn has_shared_store(&self) -> bool {
        self.control.config().follow_every.is_some()
    }

    /// Whether the module's server has a lease. In doubt it has, so that no second server starts the module.
    pub(crate) async fn has_running_host(&self, module: &InstalledModule) -> bool {
        let Some(host) = &module.host else { return false };
        if self.is_host_of(module) || self.control.servers().iter().any(|lease| lease.server == host.server) {
            return true;
        }
        // The server may have started since the leases were last read.
        let leases = self.control.store().active_servers(self.control.now()).await;
        leases.map_or(true, |leases| leases.iter().any(|lease| lease.server == host.server))
    }

    pub(crate) fn folder(&self) -> Result<&Path, ModuleError> {
        let detail = "this server runs no modules: send the request to one that does";
        self.config.folder.as_deref().ok_or_else(|| ModuleError::new(409, "modules_disabled", detail))
    }

    /// Waits until a module meets a condition, or is uninstalled.
    pub(crate) async fn until(&self, name: &Namespace, condition: impl Fn(&InstalledModule) -> bool) {
        while self.module(name).is_some_and(|module| !condition(&module)) {
            tokio::time::sleep(POLL_EVERY).await;
        }
    }
}

//! The settings of this crate, and the state that its parts share.

use crate::nodes::Nodes;
use crate::peers::Peers;
use crate::{
    codes,
    modules::{error::ModuleError, instance::Instance, program::ModuleFolder},
};
use charter_control::ControlPlane;
use charter_events::{Hash, ModuleHost, Namespace};
use charter_module_protocol::ScreensDocument;
use charter_policy::InstalledModule;
use std::{
    collections::HashMap,
    net::{Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};
use tokio::sync::Mutex;
use tokio_util::{sync::CancellationToken, task::TaskTracker};

/// Polling costs the same however many commands are written, and also sees what no event announces, such as an outage.
pub(crate) const POLL_EVERY: Duration = Duration::from_millis(100);

/// How a server runs modules.
#[derive(Debug, Clone)]
pub struct ModulesConfig {
    /// The absolute path of the folder for programs and data. Without one, the server only passes requests on.
    pub folder: Option<PathBuf>,
    /// Where other servers reach this one. It listens there only on a shared store, once it has a module or an agent.
    pub peer_listen: SocketAddr,
}

impl Default for ModulesConfig {
    fn default() -> Self {
        Self { folder: None, peer_listen: (Ipv4Addr::LOCALHOST, 0).into() }
    }
}

/// What one program has said of its screens. It stays while the module is restarted.
pub(crate) struct KnownScreens {
    pub(crate) digest: Hash,
    /// A valid one, or why there is none.
    pub(crate) document: Result<ScreensDocument, ModuleError>,
}

pub(crate) struct HostState {
    pub(crate) control: ControlPlane,
    pub(crate) config: ModulesConfig,
    pub(crate) instances: Mutex<HashMap<Namespace, Arc<Instance>>>,
    pub(crate) screens: Mutex<HashMap<Namespace, KnownScreens>>,
    pub(crate) peers: Arc<Peers>,
    pub(crate) nodes: Nodes,
    pub(crate) stop: CancellationToken,
    pub(crate) tasks: TaskTracker,
}

impl HostState {
    pub(crate) fn module(&self, name: &Namespace) -> Option<InstalledModule> {
        self.control.policy().module(name.as_str()).cloned()
    }

    pub(crate) fn is_host_of(&self, module: &InstalledModule) -> bool {
        module.host.as_ref().is_some_and(|host| host.server == self.control.server_id())
    }

    pub(crate) async fn this_host(&self) -> Result<ModuleHost, ModuleError> {
        self.peers.this_server().await.map_err(ModuleError::unavailable)
    }

    /// Whether the module's server has a lease. In doubt it has, so that no second server starts the module.
    pub(crate) async fn has_running_host(&self, module: &InstalledModule) -> bool {
        let Some(host) = &module.host else { return false };
        self.peers.is_running(host.server).await
    }

    pub(crate) fn folder(&self) -> Result<&Path, ModuleError> {
        let detail = "this server runs no modules: send the request to one that does";
        self.config.folder.as_deref().ok_or_else(|| ModuleError::new(codes::MODULES_DISABLED, detail))
    }

    pub(crate) fn module_folder(&self, name: &Namespace) -> Result<ModuleFolder, ModuleError> {
        Ok(ModuleFolder(self.folder()?.join(name.as_str())))
    }

    /// Waits until a module meets a condition, or is uninstalled.
    pub(crate) async fn until(&self, name: &Namespace, condition: impl Fn(&InstalledModule) -> bool) {
        while self.module(name).is_some_and(|module| !condition(&module)) {
            tokio::time::sleep(POLL_EVERY).await;
        }
    }
}

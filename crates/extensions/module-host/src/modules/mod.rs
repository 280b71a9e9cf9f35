//! Runs installed modules, answers their calls, and passes requests to them from any server. The log says which server
//! runs a module and how far its uninstallation has come; the processes are made to follow it.

mod data_folder;
mod deletion;
mod description;
mod error;
mod host_calls;
mod instance;
mod outlook;
mod peer;
mod program;
mod requests;
mod screens;
mod shared;
mod shipped;
mod supervisor;

pub use error::ModuleError;
pub(crate) use requests::has_any_permission;
pub use shared::ModulesConfig;

use self::{
    instance::{START_TIMEOUT, call, launch},
    requests::{admit, deliver},
    shared::{HostState, POLL_EVERY},
    supervisor::Supervisor,
};
use crate::{nodes::Nodes, peers::Peers};
use charter_api_types::{ShippedModule, UninstallOutlook};
use charter_commands::{ApplyCatalog, require_may_install};
use charter_control::{Authenticated, ControlPlane, Shared};
use charter_events::{ModuleHost, ModuleRelease, Namespace, ObjectId, Offset};
use charter_module_protocol::{Empty, ForwardedRequest, HttpResponse, peer_server::PeerServer};
use charter_module_screens::Screens;
use charter_policy::{Caller, InstalledModule};
use std::{collections::HashMap, io, net::SocketAddr, sync::Arc};
use tokio::{sync::Mutex, task::JoinHandle, time::sleep};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

/// The modules, as one server sees them.
#[derive(Clone)]
pub struct Modules(Shared<Arc<HostState>>);

impl Modules {
    /// Creates the use cases. No module runs before [`Modules::start`].
    pub fn new(control: ControlPlane, config: ModulesConfig) -> Self {
        let peers = Arc::new(Peers::new(control.clone(), config.peer_listen));
        Self(Shared::new(Arc::new(HostState {
            nodes: Nodes::new(control.clone(), Arc::clone(&peers)),
            control,
            config,
            instances: Mutex::default(),
            screens: Mutex::default(),
            peers,
            stop: CancellationToken::new(),
            tasks: TaskTracker::new(),
        })))
    }

    /// Returns the nodes that modules give work to.
    pub fn nodes(&self) -> &Nodes {
        &self.0.nodes
    }

    /// Supervises every module that is or will be installed, and accepts agents if there is an address for them.
    pub async fn start(&self, agent_listen: Option<SocketAddr>) -> io::Result<()> {
        self.0
            .peers
            .offer(self.nodes().peer_routes().add_service(PeerServer::from_arc(Arc::clone(&self.0))))
            .await;
        self.nodes().start(agent_listen).await?;
        let shared = Arc::clone(&self.0);
        self.0.tasks.spawn(async move {
            let mut supervisors = HashMap::<_, JoinHandle<()>>::new();
            while shared.stop.run_until_cancelled(sleep(POLL_EVERY)).await.is_some() {
                supervisors.retain(|_, task| !task.is_finished());
                for (name, _) in shared.control.policy().modules() {
                    let supervisor = Supervisor { shared: Arc::clone(&shared), name: name.clone() };
                    supervisors.entry(name.clone()).or_insert_with(|| shared.tasks.spawn(supervisor.run()));
                }
            }
        });
        Ok(())
    }

    /// Stops the modules of this server, and records that. Call it before the control plane shuts down.
    pub async fn stop(&self) {
        self.0.stop.cancel();
        self.0.tasks.close();
        self.0.tasks.wait().await;
        self.nodes().stop().await;
    }

    /// Runs a program for as long as it needs to describe itself. Only a permanent administrator may.
    pub async fn inspect(
        &self,
        caller: &Caller,
        path: &str,
    ) -> Result<(ApplyCatalog, ModuleRelease), ModuleError> {
        require_may_install(&self.0.control.policy(), caller, self.0.control.now())?;
        let folder = self.0.folder()?;
        let (program, digest) = program::copy(path, folder).await?;
        let home = tempfile::tempdir_in(folder).map_err(|error| program::unusable(folder, &error))?;
        let (plugin, mut client) = launch(&path.escape_debug().to_string(), &program, home.path())
            .await
            .map_err(|error| ModuleError::invalid_module(error.cause).with_output(&error.last_lines))?;
        let answers = async {
            let described = call("Describe", START_TIMEOUT, client.describe(Empty {})).await?;
            Ok::<_, ModuleError>((described, screens::ask(&mut client).await?))
        };
        let answers = answers.await;
        let last_lines = plugin.stop().await;
        let (described, document) = answers.map_err(|error| error.with_output(&last_lines))?;
        let invalid =
            |error| ModuleError::invalid_module(format!("the module's description is invalid: {error}"));
        let release = ModuleRelease {
            title: described.title.parse().map_err(invalid)?,
            version: described.version.parse().map_err(invalid)?,
            path: path.to_owned(),
            digest,
            needs_data_folder: described.needs_data_folder,
        };
        let catalog = description::catalog(&described).map_err(invalid)?;
        screens::check(&document, &described)?;
        Ok((catalog, release))
    }

    /// Returns the programs that came with this server. It runs none of them.
    pub(crate) async fn shipped(&self) -> Result<Vec<ShippedModule>, ModuleError> {
        if self.0.config.folder.is_none() {
            return Ok(Vec::new());
        }
        let found = tokio::task::spawn_blocking(shipped::find).await;
        found.unwrap_or_else(|panic| Err(panic.into())).map_err(|error| {
            ModuleError::unavailable(format!("the server can't look for the modules beside it: {error}"))
        })
    }

    /// Returns the screens of a module, wherever it runs, or `None` if it has none.
    pub(crate) async fn screens(
        &self,
        name: &Namespace,
        module: &InstalledModule,
    ) -> Result<Option<Screens>, ModuleError> {
        screens::of(&self.0, name, module).await
    }

    /// Creates the folders of a module that is about to be installed. At any later time, a missing one is a loss.
    pub(crate) fn create_folders(&self, name: &Namespace) -> Result<(), ModuleError> {
        let folder = self.0.module_folder(name)?;
        program::create_folder(&folder.programs())?;
        program::create_folder(&folder.data())
    }

    /// Returns why a module is not running, for one that no server has taken on.
    pub(crate) fn cause_of_waiting(&self, name: &Namespace, module: &InstalledModule) -> String {
        let cause = "it waits for a server that has its program and data";
        match data_folder::require(&self.0, name, module) {
            Err(error) if self.0.config.folder.is_some() => format!("{cause}. On this one, {error}"),
            _ => cause.to_owned(),
        }
    }

    /// Returns what a module expects of its uninstallation, if it answers.
    pub(crate) async fn uninstall_outlook(&self, name: &Namespace) -> Option<UninstallOutlook> {
        outlook::of(&self.0, name).await
    }

    /// Returns this server as the host of a module.
    pub async fn this_host(&self) -> Result<ModuleHost, ModuleError> {
        self.0.this_host().await
    }

    /// Whether the server that took on a module is still running.
    pub async fn has_running_host(&self, module: &InstalledModule) -> bool {
        self.0.has_running_host(module).await
    }

    /// Requires that the object's module, if it has one that keeps files, agrees to its deletion.
    pub async fn require_may_delete(&self, object: ObjectId) -> Result<(), ModuleError> {
        deletion::require_no_objection(&self.0, object).await
    }

    /// Passes a request to a module, wherever it runs. Returns its response, and the policy version after it.
    pub async fn request(
        &self,
        user: Authenticated,
        request: ForwardedRequest,
    ) -> Result<(HttpResponse, Offset), ModuleError> {
        let module = admit(&self.0, &user, &request.module)?;
        match &module.host {
            Some(host) if !self.0.is_host_of(&module) && self.has_running_host(&module).await => {
                peer::forward(&self.0, host, request).await
            }
            _ => Ok((deliver(&self.0, user, request).await?, self.0.control.version())),
        }
    }
}

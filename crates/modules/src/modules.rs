//! The use cases of modules.

use crate::{
    description,
    error::ModuleError,
    instance::{START_TIMEOUT, call, launch},
    peer, program,
    requests::{admit, deliver},
    shared::{ModulesConfig, POLL_EVERY, Shared},
    supervisor::Supervisor,
};
use charter_commands::{ApplyCatalog, require_may_install};
use charter_control::{Authenticated, ControlPlane};
use charter_events::{ModuleHost, ModuleRelease, Offset};
use charter_module_protocol::{Empty, ForwardedRequest, HttpResponse};
use charter_policy::{Caller, InstalledModule};
use std::{collections::HashMap, sync::Arc};
use tokio::{
    sync::{Mutex, OnceCell},
    task::JoinHandle,
    time::sleep,
};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

/// The modules, as one server sees them.
#[derive(Clone)]
pub struct Modules(Arc<Shared>);

impl Modules {
    /// Creates the use cases. No module runs before [`Modules::start`].
    pub fn new(control: ControlPlane, config: ModulesConfig) -> Self {
        Self(Arc::new(Shared {
            control,
            config,
            instances: Mutex::default(),
            peer_tls: OnceCell::new(),
            peer_address: OnceCell::new(),
            peers: Mutex::default(),
            stop: CancellationToken::new(),
            tasks: TaskTracker::new(),
        }))
    }

    /// Supervises every module that is or will be installed.
    pub fn start(&self) {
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
    }

    /// Stops the modules of this server, and records that. Call it before the control plane shuts down.
    pub async fn stop(&self) {
        self.0.stop.cancel();
        self.0.tasks.close();
        self.0.tasks.wait().await;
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
        let (plugin, mut client) = launch(&path.escape_debug().to_string(), &program, home.path()).await?;
        let described = call("Describe", START_TIMEOUT, client.describe(Empty {})).await;
        plugin.stop().await;
        let described = described?;
        let invalid =
            |error| ModuleError::invalid_module(format!("the module's description is invalid: {error}"));
        let release = ModuleRelease {
            title: described.title.parse().map_err(invalid)?,
            version: described.version.parse().map_err(invalid)?,
            path: path.to_owned(),
            digest,
            needs_data_folder: described.needs_data_folder,
        };
        Ok((description::catalog(&described).map_err(invalid)?, release))
    }

    /// Returns this server as the host of a module.
    pub async fn this_host(&self) -> Result<ModuleHost, ModuleError> {
        peer::this_host(&self.0).await
    }

    /// Whether the server that took on a module is still running.
    pub async fn has_running_host(&self, module: &InstalledModule) -> bool {
        self.0.has_running_host(module).await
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

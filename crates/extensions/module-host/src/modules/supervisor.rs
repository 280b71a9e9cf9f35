//! Makes the process of one module follow the log. Every server has a supervisor for every installed module.

use crate::modules::{
    data_folder, description,
    error::ModuleError,
    instance::{CALL_TIMEOUT, Instance, START_TIMEOUT, call, launch},
    program::{ModuleFolder, create_folder, remove_folder},
    screens,
    shared::{HostState, POLL_EVERY},
};
use charter_backoff::Backoff;
use charter_commands::{AssignModule, Code, Command, ContinueUninstall, ModuleReport, ReportModule};
use charter_control::{Freshness, Request, RequestMeta};
use charter_events::{Namespace, Offset, Via};
use charter_module_protocol::{Empty, StartRequest};
use charter_policy::{Caller, InstalledModule, UninstallStage};
use std::{convert::Infallible, sync::Arc, time::Duration};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::task::AbortOnDropHandle;

/// The pause after a failure doubles from the first to the longest.
const FIRST_PAUSE: Duration = Duration::from_millis(250);
const LONGEST_PAUSE: Duration = Duration::from_secs(60);
const UNINSTALL_TIMEOUT: Duration = Duration::from_secs(600);
/// A lost connection is reported after this time, unless the process has exited: its status is the better cause.
const EXIT_WAIT: Duration = Duration::from_millis(500);

type Result<T = ()> = std::result::Result<T, ModuleError>;

pub(crate) struct Supervisor {
    pub(crate) shared: Arc<HostState>,
    pub(crate) name: Namespace,
}

impl Supervisor {
    /// Runs until the module is uninstalled or the server stops.
    pub(crate) async fn run(self) {
        let shared = &self.shared;
        let mut backoff = Backoff::new(FIRST_PAUSE, LONGEST_PAUSE);
        while let Some(module) = shared.module(&self.name).filter(|_| !shared.stop.is_cancelled()) {
            let began = Instant::now();
            let result = self.step(&module).await;
            if result.is_ok() || began.elapsed() > LONGEST_PAUSE {
                backoff.reset();
            }
            if let Err(error) = result {
                let pause = backoff.next_pause();
                tracing::warn!(module = %self.name, error = error.detail, retry_in = ?pause, "a module is not running");
                let changed = shared.until(&self.name, |now| {
                    now.release != module.release || now.uninstall != module.uninstall
                });
                shared.stop.run_until_cancelled(timeout(pause, changed)).await;
            }
        }
        shared.screens.lock().await.remove(&self.name);
    }

    async fn step(&self, module: &InstalledModule) -> Result {
        let is_host = self.shared.is_host_of(module);
        let is_responsible = !self.is_cut_off() && (is_host || !self.shared.has_running_host(module).await);
        if is_responsible && module.uninstall == UninstallStage::Removing {
            if let Ok(folder) = self.folder() {
                folder.remove().await?;
            }
            self.submit(ContinueUninstall { module: self.name.clone() }).await
        } else if is_responsible && is_host {
            let ended = self.run_process(module).await;
            let cause = ended.as_ref().map_or_else(ToString::to_string, ToString::to_string);
            self.report(module, ModuleReport::Disconnected(cause)).await?;
            ended.map(drop)
        } else if is_responsible {
            self.take_over(module).await
        } else {
            sleep(POLL_EVERY).await;
            Ok(())
        }
    }

    async fn take_over(&self, module: &InstalledModule) -> Result {
        let folder = self.folder()?;
        // Another server may be better suited. A single server takes the module in any case, and records what fails.
        if self.shared.peers.has_shared_store() {
            data_folder::require(&self.shared, &self.name, module)?;
            folder.program(&module.release).await?;
        }
        let to = self.shared.this_host().await?;
        self.submit(AssignModule { module: self.name.clone(), from: module.host.clone(), to }).await
    }

    /// Runs one process from its start to its end. Returns why it was stopped, or how it failed.
    async fn run_process(&self, module: &InstalledModule) -> Result<&'static str> {
        metrics::counter!("charter_module_starts_total", "module" => self.name.to_string()).increment(1);
        let folder = self.folder()?;
        data_folder::require(&self.shared, &self.name, module)?;
        create_folder(&folder.data())?;
        let program = folder.program(&module.release).await?;
        let (mut plugin, client) = launch(self.name.as_str(), &program, &folder.data())
            .await
            .map_err(ModuleError::invalid_module)?;
        let instance = Arc::new(Instance::new(
            self.shared.control.clone(),
            self.shared.nodes.clone(),
            self.name.clone(),
            client,
        ));
        let mut calls = AbortOnDropHandle::new(tokio::spawn(Arc::clone(&instance).answer_calls()));
        let calls_ended = async {
            let result = (&mut calls).await;
            tracing::debug!(module = %self.name, ?result, "the calls of a module ended");
            sleep(EXIT_WAIT).await;
        };
        let ended = tokio::select! {
            error = plugin.failure() => Err(ModuleError::unavailable(error)),
            () = calls_ended => Err(ModuleError::unavailable("the program closed the stream `HostCalls`")),
            Err(error) = self.serve(module, &instance) => Err(error),
            cause = self.reason_to_stop(module) => Ok(cause),
        };
        self.shared.instances.lock().await.remove(&self.name);
        self.set_running(false);
        if ended.is_ok()
            && let Err(error) = call("Stop", CALL_TIMEOUT, instance.client().stop(Empty {})).await
        {
            tracing::warn!(module = %self.name, error = error.detail, "a module did not stop in order");
        }
        plugin.stop().await;
        ended
    }

    async fn reason_to_stop(&self, started: &InstalledModule) -> &'static str {
        loop {
            match self.shared.module(&self.name).filter(|now| now.uninstall != UninstallStage::Removing) {
                None => return "it is being uninstalled",
                Some(now) if now.release != started.release => return "it was upgraded",
                Some(now) if now.host != started.host => return "another server took it over",
                _ if self.shared.stop.is_cancelled() => return "its server stopped",
                _ if self.is_cut_off() => return "its server is cut off from the database",
                _ => sleep(POLL_EVERY).await,
            }
        }
    }

    /// Registers the catalog, opens the module to requests, and asks it about each uninstallation.
    async fn serve(&self, module: &InstalledModule, instance: &Arc<Instance>) -> Result<Infallible> {
        let described = call("Describe", START_TIMEOUT, instance.client().describe(Empty {})).await?;
        let catalog = description::catalog(&described).map_err(ModuleError::invalid_module)?;
        let caller = Caller::Module(self.name.clone());
        self.shared
            .control
            .submit(Request::new(caller, catalog.into(), RequestMeta::new(Via::Module)))
            .await?;
        screens::learn(&self.shared, &self.name, module, instance, &described).await;
        let data_folder = self.folder()?.data().display().to_string();
        call("Start", CALL_TIMEOUT, instance.client().start(StartRequest { data_folder })).await?;
        self.shared.instances.lock().await.insert(self.name.clone(), Arc::clone(instance));
        self.set_running(true);
        self.report(module, ModuleReport::Connected).await?;
        loop {
            if let Some(request) = self.requested_uninstall() {
                let _no_requests = instance.requests.write().await;
                self.report(module, self.delete_data(instance, request).await?).await?;
            }
            sleep(POLL_EVERY).await;
        }
    }

    /// After an error the uninstallation stays requested, and the next process is asked again.
    async fn delete_data(&self, instance: &Instance, request: Offset) -> Result<ModuleReport> {
        let objection = call("PreUninstall", UNINSTALL_TIMEOUT, instance.client().pre_uninstall(Empty {}))
            .await?
            .objection;
        // It may have been abandoned in the meantime. Then the report is outdated, and records nothing.
        if !objection.is_empty() || self.requested_uninstall() != Some(request) {
            return Ok(ModuleReport::UninstallRefused(request, objection));
        }
        call("DeleteData", UNINSTALL_TIMEOUT, instance.client().delete_data(Empty {})).await?;
        if self.requested_uninstall() != Some(request) {
            return Err(ModuleError::unavailable(
                "its uninstallation was abandoned after it had deleted its data",
            ));
        }
        remove_folder(&self.folder()?.data()).await?;
        Ok(ModuleReport::DataDeleted(request))
    }

    fn requested_uninstall(&self) -> Option<Offset> {
        match self.shared.module(&self.name)?.uninstall {
            UninstallStage::Requested(offset) => Some(offset),
            _ => None,
        }
    }

    async fn report(&self, module: &InstalledModule, report: ModuleReport) -> Result {
        let server = self.shared.control.server_id();
        let digest = module.release.digest;
        self.submit(ReportModule { module: self.name.clone(), server, digest, report }).await
    }

    async fn submit(&self, command: impl Into<Command>) -> Result {
        match self.shared.control.submit(Request::by_system(command)).await.map_err(ModuleError::from) {
            // The log has moved on, and the next step follows it.
            Err(error) if error.code == Code::Stale.error_code() => Ok(()),
            result => result.map(drop),
        }
    }

    fn folder(&self) -> Result<ModuleFolder> {
        self.shared.module_folder(&self.name)
    }

    /// A server that is cut off has lost its lease, so another one may run the module by now.
    fn is_cut_off(&self) -> bool {
        matches!(self.shared.control.freshness(), Freshness::TooStale { .. })
    }

    fn set_running(&self, is_running: bool) {
        metrics::gauge!("charter_module_running", "module" => self.name.to_string())
            .set(u8::from(is_running));
    }
}

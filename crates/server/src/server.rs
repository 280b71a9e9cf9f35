//! A server inside another program, such as a test.

use crate::{
    assembly::Assembly,
    banner::Banner,
    error::{Result, ResultExt, ServerError},
    options::{Options, Setup},
    reporter::Reporter,
    shutdown::Shutdown,
};
use charter_control::ControlPlane;
use std::sync::Arc;
use tokio::task::JoinHandle;
use tokio_util::sync::{CancellationToken, DropGuard};

/// A server that answers requests. If it is dropped, it stops in the background.
///
/// Logs, traces and signals are left to the program, so the options for them have no effect. All servers of a process
/// share their metrics.
pub struct Server {
    banner: Banner,
    pub(crate) control: ControlPlane,
    stop: DropGuard,
    serving: JoinHandle<Result<()>>,
}

impl Server {
    /// Starts a server. A TLS provider must be installed. If events are lost, it waits for the operator's agreement.
    pub async fn start(options: Options, reporter: Arc<dyn Reporter>) -> Result<Self> {
        Self::start_with(options.into_setup()?, reporter).await
    }

    pub(crate) async fn start_with(setup: Setup, reporter: Arc<dyn Reporter>) -> Result<Self> {
        let stop = CancellationToken::new();
        let shutdown = Shutdown::by_token(stop.clone());
        let started = Box::pin(Assembly::start(setup, &reporter, shutdown)).await?;
        let (assembly, banner) = started.ok_or_else(|| ServerError::new("stopped before the start"))?;
        let control = assembly.control().clone();
        Ok(Self { banner, control, stop: stop.drop_guard(), serving: tokio::spawn(assembly.serve()) })
    }

    pub const fn banner(&self) -> &Banner {
        &self.banner
    }

    /// Completes the running requests and commands, and closes the store.
    pub async fn stop(self) -> Result<()> {
        drop(self.stop);
        self.serving.await.context("stop the server")?
    }
}

//! The server as a process: owns what a process has only once, which are its logs, traces, signals and limits.

use crate::{
    assembly::Assembly,
    error::Result,
    options::{Options, Setup},
    reporter::Reporter,
    shutdown::Shutdown,
    telemetry::{logs::start_logs, traces::Traces},
};
use std::sync::Arc;

/// Runs a server until SIGINT or SIGTERM. Call it at most once in a process, after a TLS provider is installed.
pub async fn run(options: Options, reporter: Arc<dyn Reporter>) -> Result<()> {
    let setup = options.into_setup()?;
    let options = &setup.options;
    let traces = options.traces.begin()?;
    let _logs = start_logs(options.log_format, &options.log, traces.as_ref().map(Traces::tracer))?;
    // Before the log is read, which may take long.
    options.listening.reload_on_change(setup.tls.clone())?;
    // As many again are for the store, NATS and files. macOS allows no more than 10,240.
    charter_http::raise_open_files_limit(2 * charter_http::CONNECTIONS_MAX as u64);
    let served = Box::pin(serve(setup, &reporter)).await;
    if let Some(traces) = traces {
        traces.end().await;
    }
    served
}

async fn serve(setup: Setup, reporter: &Arc<dyn Reporter>) -> Result<()> {
    let Some((assembly, banner)) = Assembly::start(setup, reporter, Shutdown::by_signal()).await? else {
        return Ok(());
    };
    if let Err(error) = reporter.announce(&banner.text()) {
        assembly.abandon().await;
        return Err(error);
    }
    assembly.serve().await
}

//! The binary `charter`: the server and its clients. Owns how the program starts and ends. The command line is in
//! `cli`, and each command has its own file under `cmd`.

mod app;
mod cli;
mod client;
mod cmd;
mod command_line;
mod contexts;
mod dispatch;
mod example;
mod exit;
mod help;
mod output;
mod prompts;
mod proof;
mod suggestions;
mod variables;
mod verb_groups;

use charter_allocator as _;
use exit::{Cause, Failure};
use std::{process::ExitCode, time::Duration};

/// How long unfinished background work may delay the end of the program.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(2);

fn main() -> ExitCode {
    // The whole program uses one TLS provider, which is chosen only here. None can be installed this early.
    drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
    let cli = match command_line::parse_command_line() {
        Ok(cli) => cli,
        Err(failure) => return report(&failure),
    };
    let is_server = matches!(cli.verb, cli::Verb::Serve(_));
    let runtime = match tokio::runtime::Builder::new_multi_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return report(&Failure::error(format!("can't start: {error}"))),
    };
    let result = runtime.block_on(dispatch::run(cli));
    // Everything that matters is done. What is left may be the lookup of a host name, which can't be cancelled.
    runtime.shutdown_timeout(SHUTDOWN_TIMEOUT);
    match result {
        Ok(exit) => exit.into(),
        // The reader of a server's logs may have stalled. That of a command may be a person with a pager.
        Err(failure) if is_server => {
            charter_daemon::print_last_lines(failure.describe());
            failure.exit.into()
        }
        Err(failure) => report(&failure),
    }
}

fn report(failure: &Failure) -> ExitCode {
    if failure.cause != Cause::ReaderLeft {
        output::to_stderr(&failure.describe());
    }
    failure.exit.into()
}

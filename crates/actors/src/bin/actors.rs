//! The program `charter-actors`: one node, without an agent.

use charter_actors::{Node, Options};
use clap::Parser;
use std::{
    io::{self, IsTerminal, Write},
    process::ExitCode,
};
use tokio::signal::unix::{SignalKind, signal};

/// Runs the actors of an app
#[derive(Parser)]
#[command(name = "charter-actors", version)]
enum Verb {
    /// Serve the current version of an app and follow its deploys, or serve components from files
    Serve(Options),
}

#[tokio::main]
async fn main() -> ExitCode {
    let Verb::Serve(options) = Verb::parse();
    tracing_subscriber::fmt()
        .with_writer(io::stderr)
        .with_ansi(io::stderr().is_terminal())
        .with_target(false)
        .init();
    let Err(error) = serve(options).await else { return ExitCode::SUCCESS };
    // If stderr is closed, the exit code still says it.
    drop(writeln!(io::stderr(), "error: {error:#}"));
    ExitCode::FAILURE
}

async fn serve(options: Options) -> anyhow::Result<()> {
    let (mut terminate, mut interrupt) = (signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?);
    let node = Node::start(options).await?;
    tracing::info!("listening on {}", node.url);
    tokio::select! {
        _ = terminate.recv() => {}
        _ = interrupt.recv() => {}
    }
    tracing::info!("the node stops");
    node.stop().await;
    Ok(())
}

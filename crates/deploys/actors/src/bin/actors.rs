//! The program `charter-actors`: one node, without an agent.

use charter_actors::{Node, Options};
use charter_daemon::{LogQueue, print_last_lines, stop_signal};
use clap::Parser;
use std::{
    io::{self, IsTerminal},
    process::ExitCode,
};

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
    let Err(error) = serve(options).await else { return ExitCode::SUCCESS };
    print_last_lines(format!("error: {error:#}"));
    ExitCode::FAILURE
}

async fn serve(options: Options) -> anyhow::Result<()> {
    let (queue, _logs) = LogQueue::start();
    tracing_subscriber::fmt()
        .with_writer(move || queue.clone())
        .with_ansi(io::stderr().is_terminal())
        .with_target(false)
        .init();
    let stop = stop_signal()?;
    let node = Node::start(options).await?;
    tracing::info!("listening on {}", node.url);
    stop.await;
    tracing::info!("the node stops");
    node.stop().await;
    Ok(())
}

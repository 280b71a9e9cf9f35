//! The program `charter-actors`: one node, without an agent.

use charter_actors::{Deletion, Node, Options};
use charter_daemon::{LogQueue, print_last_lines, stop_signal};
use clap::Parser;
use std::{
    io::{self, IsTerminal, Write},
    path::PathBuf,
    process::ExitCode,
};

/// Runs the actors of an app
#[derive(Parser)]
#[command(name = "charter-actors", version)]
enum Verb {
    /// Serve the current version of an app and follow its deploys, or serve components from files
    Serve(Box<Options>),
    /// Delete one actor with all of its state, whether nodes are running or not
    Delete(Deletion),
}

#[tokio::main]
async fn main() -> ExitCode {
    let ended = match Verb::parse() {
        Verb::Serve(options) => serve(*options).await,
        Verb::Delete(deletion) => delete(deletion).await,
    };
    let Err(error) = ended else { return ExitCode::SUCCESS };
    print_last_lines(format!("error: {error:#}"));
    ExitCode::FAILURE
}

async fn delete(deletion: Deletion) -> anyhow::Result<()> {
    let actor = deletion.run().await?;
    Ok(writeln!(io::stdout(), "The actor {actor} is deleted.")?)
}

fn cache_of_user() -> Option<PathBuf> {
    let folder = |variable| std::env::var_os(variable).map(PathBuf::from).filter(|path| path.is_absolute());
    let caches = folder("XDG_CACHE_HOME").or_else(|| Some(folder("HOME")?.join(".cache")))?;
    Some(caches.join("charter-actors"))
}

async fn serve(mut options: Options) -> anyhow::Result<()> {
    options.default_cache = cache_of_user();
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

//! `charter-agent`: connects a node to Charter, and has its runtimes do what the servers ask. Must not know users or
//! permissions.

mod connection;
mod identity;
mod jobs;
mod rpc;
mod runtimes;
mod state;

use anyhow::{Context, Result};
use charter_agent_protocol::Token;
use charter_daemon::{LogQueue, print_last_lines, stop_signal};
use clap::Parser;
use state::StateFolder;
use std::{
    io::{self, IsTerminal, Read, Write},
    path::PathBuf,
    process::ExitCode,
    sync::Arc,
};

const TOKEN_BYTES_MAX: u64 = 4_096;

/// Connects this node to Charter, and runs what Charter deploys on it
#[derive(Parser)]
#[command(version)]
struct Cli {
    /// Folder for the node's key, its record of jobs, and the data of its runtimes
    #[arg(long, global = true, env = "CHARTER_AGENT_STATE", value_name = "FOLDER")]
    #[arg(default_value = "/var/lib/charter-agent")]
    state: PathBuf,
    /// The `--agent-listen` address of a server. Can be repeated; `run` defaults to those of `enroll`
    #[arg(long, global = true, env = "CHARTER_AGENT_SERVER", value_name = "HOST:PORT")]
    #[arg(value_delimiter = ',', value_parser = host_and_port)]
    server: Vec<String>,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(clap::Subcommand)]
enum Verb {
    /// Exchange a bootstrap token for a certificate; the token is read from stdin
    Enroll,
    /// Start the runtimes, and stay connected until SIGTERM
    Run {
        /// Folder with the programs `charter-runtime-NAME`; by default the folder of this program
        #[arg(long, env = "CHARTER_AGENT_RUNTIMES", value_name = "FOLDER")]
        runtimes: Option<PathBuf>,
    },
}

fn host_and_port(text: &str) -> Result<String, &'static str> {
    match text.trim().rsplit_once(':') {
        Some((host, port)) if !host.is_empty() && !host.contains('/') && port.parse::<u16>().is_ok() => {
            Ok(text.trim().to_owned())
        }
        _ => Err("use a host and the port of `--agent-listen`, such as charter.example.com:7402"),
    }
}

#[tokio::main(worker_threads = 2)]
async fn main() -> ExitCode {
    let Cli { state, server, verb } = Cli::parse();
    let result = match verb {
        Verb::Enroll => enroll(state, server).await,
        Verb::Run { runtimes } => run(state, server, runtimes).await,
    };
    let Err(error) = result else { return ExitCode::SUCCESS };
    print_last_lines(format!("error: {error:#}"));
    ExitCode::FAILURE
}

async fn enroll(state: PathBuf, servers: Vec<String>) -> Result<()> {
    anyhow::ensure!(!servers.is_empty(), "name a server with `--server HOST:PORT`");
    let state = StateFolder::open(&state)?;
    let mut text = Vec::new();
    if io::stdin().is_terminal() {
        text = rpassword::prompt_password("Bootstrap token: ")?.into();
    } else {
        io::stdin().take(TOKEN_BYTES_MAX).read_to_end(&mut text)?;
    }
    let token = Token::parse(&text)
        .context("stdin is not a whole bootstrap token: `charter system agent enroll NAME` prints one")?;
    let node = identity::enroll(&state, servers, token).await?;
    Ok(writeln!(io::stdout(), "This node is enrolled as {node}.")?)
}

async fn run(state: PathBuf, servers: Vec<String>, programs: Option<PathBuf>) -> Result<()> {
    let (queue, _logs) = LogQueue::start();
    tracing_subscriber::fmt()
        .with_writer(move || queue.clone())
        .with_ansi(io::stderr().is_terminal())
        .with_target(false)
        .init();
    let state = StateFolder::open(&state)?;
    let _lock = state.lock()?;
    let identity = identity::Identity::read(&state)?;
    tracing::info!(node = identity.node, "the agent starts");
    if rustix::process::geteuid().is_root() {
        tracing::warn!("the agent and all that it deploys run as root: give it a user of its own");
    }
    let stop = stop_signal()?;
    let programs = match programs {
        Some(folder) => std::path::absolute(folder)?,
        None => std::env::current_exe()?.with_file_name(""),
    };
    let runtimes = Arc::new(runtimes::Runtimes::start(&programs, &state).await?);
    let jobs = Arc::new(jobs::Jobs::open(&state, Arc::clone(&runtimes))?);
    let agent = connection::Agent { state, servers, process: uuid::Uuid::new_v4(), runtimes, jobs };
    tokio::select! {
        _ = agent.stay_connected() => {}
        () = stop => {}
    }
    tracing::info!("the agent stops");
    agent.jobs.finish().await;
    agent.runtimes.stop().await;
    Ok(())
}

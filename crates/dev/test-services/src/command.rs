//! The command `services`: runs both servers, either until it is interrupted or while another command runs.

use crate::{
    Database, Nats, NatsSettings, Postgres, PostgresSettings,
    process::signal,
    shared::{NATS_VARIABLE, POSTGRES_VARIABLE},
};
use anyhow::Context;
use clap::{Args, Subcommand};
use std::{ffi::OsString, io::IsTerminal, path::PathBuf, process::ExitCode};
use tokio::signal::unix::{SignalKind, signal as signals};

/// The name of the database for development.
const DATABASE: &str = "charter";

/// What the command takes.
#[derive(Debug, Args)]
pub struct Arguments {
    /// Keep the data in this folder and find it there again; without it everything is thrown away at the end
    #[arg(long, value_name = "FOLDER")]
    folder: Option<PathBuf>,
    /// Start no PostgreSQL
    #[arg(long)]
    without_postgres: bool,
    /// Start no NATS
    #[arg(long)]
    without_nats: bool,
    /// Start no PostgreSQL, and use this database of the server that CHARTER_TEST_POSTGRES_URL names
    #[arg(long, value_name = "NAME", requires = "folder", conflicts_with = "without_postgres")]
    shared_database: Option<String>,
    #[command(subcommand)]
    command: Option<ServicesCommand>,
}

#[derive(Debug, Subcommand)]
enum ServicesCommand {
    /// Run a command that finds the services in its environment, and end them with it
    ///
    /// CHARTER_TEST_POSTGRES_URL and CHARTER_TEST_NATS_URL are set; with --folder, also CHARTER_DATABASE_URL,
    /// CHARTER_MIGRATION_URL and CHARTER_NATS_URL.
    Run {
        /// The command and its arguments
        #[arg(trailing_var_arg = true, allow_hyphen_values = true, required = true, value_name = "CMD")]
        command: Vec<OsString>,
    },
}

/// The running servers, and the variables that name them.
struct Services {
    postgres: Option<Postgres>,
    nats: Option<Nats>,
}

impl Services {
    fn start(arguments: &Arguments) -> anyhow::Result<Self> {
        let within = |name: &str| arguments.folder.as_ref().map(|folder| folder.join(name));
        // Tests need no durable data, but data for development must survive a crash.
        let durable = arguments.folder.is_some() || arguments.command.is_none();
        let settings =
            PostgresSettings { folder: within("postgres"), durable, ..PostgresSettings::default() };
        let has_own_postgres = !arguments.without_postgres && arguments.shared_database.is_none();
        let postgres = has_own_postgres.then(|| Postgres::start_with(&settings)).transpose()?;
        let nats = (!arguments.without_nats)
            .then(|| Nats::start_with(NatsSettings { folder: within("nats"), ..NatsSettings::default() }))
            .transpose()?;
        Ok(Self { postgres, nats })
    }

    fn for_tests(&self) -> Vec<(&'static str, String)> {
        let postgres = self.postgres.iter().map(|server| (POSTGRES_VARIABLE, server.admin_url()));
        let nats = self.nats.iter().map(|server| (NATS_VARIABLE, server.url()));
        postgres.chain(nats).collect()
    }

    fn for_charter(&self, arguments: &Arguments) -> anyhow::Result<Vec<(&'static str, String)>> {
        let mut variables = Vec::new();
        let database = match &arguments.shared_database {
            Some(name) => {
                let url = std::env::var(POSTGRES_VARIABLE).context(POSTGRES_VARIABLE)?;
                Some(Database::make(&url, name)?)
            }
            None => self.postgres.as_ref().map(|postgres| postgres.database(DATABASE)).transpose()?,
        };
        if let Some(Database { owner_url, server_url, .. }) = database {
            variables.push(("CHARTER_DATABASE_URL", server_url));
            variables.push(("CHARTER_MIGRATION_URL", owner_url));
        }
        variables.extend(self.nats.iter().map(|server| ("CHARTER_NATS_URL", server.url())));
        Ok(variables)
    }
}

/// Starts the services and the command, if there is one. Ends the services after the command, or on a signal.
///
/// # Errors
/// Fails if a service is not installed or does not start, or if the command can't be started.
pub fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    let services = Services::start(arguments)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    match &arguments.command {
        None => {
            show(arguments, &services.for_charter(arguments)?);
            runtime.block_on(wait_for_signal())?;
            Ok(ExitCode::SUCCESS)
        }
        Some(ServicesCommand::Run { command }) => {
            let mut variables = services.for_tests();
            if arguments.folder.is_some() {
                variables.extend(services.for_charter(arguments)?);
            }
            runtime.block_on(run_inside(command, variables))
        }
    }
}

#[expect(clippy::print_stdout, clippy::print_stderr, reason = "a command prints its results")]
fn show(arguments: &Arguments, variables: &[(&'static str, String)]) {
    for (name, value) in variables {
        println!("export {name}={value}");
    }
    match &arguments.folder {
        Some(folder) => eprintln!("The data is kept in {}. Ctrl-C ends the services.", folder.display()),
        None => eprintln!("Ctrl-C ends the services and throws their data away."),
    }
}

async fn wait_for_signal() -> anyhow::Result<()> {
    let mut terminate = signals(SignalKind::terminate())?;
    let mut hang_up = signals(SignalKind::hangup())?;
    tokio::select! {
        result = tokio::signal::ctrl_c() => result?,
        _ = terminate.recv() => {}
        _ = hang_up.recv() => {}
    }
    Ok(())
}

async fn run_inside(
    command: &[OsString],
    variables: Vec<(&'static str, String)>,
) -> anyhow::Result<ExitCode> {
    let (program, arguments) = command.split_first().context("no command")?;
    let mut terminate = signals(SignalKind::terminate())?;
    let mut hang_up = signals(SignalKind::hangup())?;
    let mut interrupt = signals(SignalKind::interrupt())?;
    let mut child = tokio::process::Command::new(program)
        .args(arguments)
        .envs(variables)
        .spawn()
        .with_context(|| format!("{} could not be started", program.display()))?;
    let pid = child.id();
    let pass_on = |name: &str| pid.is_some_and(|pid| signal(pid, name).is_ok());
    let status = loop {
        tokio::select! {
            status = child.wait() => break status?,
            _ = terminate.recv() => { pass_on("TERM"); }
            _ = hang_up.recv() => { pass_on("HUP"); }
            // A terminal sends Ctrl-C to the command as well.
            _ = interrupt.recv() => { if !std::io::stdin().is_terminal() { pass_on("INT"); } }
        }
    };
    let code = status.code().and_then(|code| u8::try_from(code).ok());
    Ok(code.map_or(ExitCode::FAILURE, ExitCode::from))
}

//! A real `charter serve` on a world's log, with an administrator and a service.

use super::{
    client::{Client, request},
    process::Process,
};
use crate::{
    logs,
    world::{World, copy_folder},
};
use anyhow::{Context, ensure};
use charter_testkit::workload::{OBJECT_TYPE, RbacW};
use serde_json::Value;
use std::{
    path::{Path, PathBuf},
    process::Command,
    time::{Duration, Instant},
};
use tempfile::TempDir;

const TABLES_TIMEOUT: Duration = Duration::from_secs(3_600);
const TABLES_POLL: Duration = Duration::from_millis(50);
/// The files of an installation's folder that hold the two tokens.
pub(super) const ADMINISTRATOR_TOKEN: &str = "administrator.token";
pub(super) const SERVICE_TOKEN: &str = "service.token";
/// The commands that create a service that may check every user's access.
pub(super) const DECIDING_SERVICE: [&str; 3] = [
    "user create application --kind service",
    "role create deciding --scope global --permission core.decision.read",
    "grant allow application --role deciding",
];
/// The defaults would refuse most requests of a load.
pub(super) const RAISED_RATE_LIMITS: [&str; 4] = ["--caller-rate", "1000000", "--credential-rate", "1000000"];

/// A server with its tables built.
pub(super) struct Server {
    process: Process,
    pub(super) administrator_token: String,
    pub(super) service_token: String,
    data: TempDir,
}

impl Server {
    /// Starts a server on a copy of the world's installation, with further options.
    pub(super) fn start(world: &World<'_>, options: &[&str]) -> anyhow::Result<Self> {
        Self::on(world.copy_of(&installation(world)?)?, options)
    }

    /// Starts a server on a new installation, whose service is that of the integration `application`.
    pub(super) fn with_integration(world: &World<'_>, catalog: &Value) -> anyhow::Result<Self> {
        let data = world.private_folder()?;
        // The first start creates the store.
        serve(data.path(), &[])?.stop()?;
        std::fs::write(data.path().join("catalog.json"), catalog.to_string())?;
        install(
            data.path(),
            &["application create application --folder application --catalog catalog.json"],
        )?;
        Self::on(data, &[])
    }

    /// Starts a server with the company of `charter demo --company`.
    pub(super) fn with_company(world: &World<'_>) -> anyhow::Result<Self> {
        let data = world.private_folder()?;
        // The first start creates the store.
        serve(data.path(), &[])?.stop()?;
        install(data.path(), &[["demo --company"].as_slice(), &DECIDING_SERVICE].concat())?;
        Self::on(data, &[])
    }

    fn on(data: TempDir, options: &[&str]) -> anyhow::Result<Self> {
        let token = |name: &str| std::fs::read_to_string(data.path().join(name));
        let server = Self {
            process: serve(data.path(), options)?,
            administrator_token: token(ADMINISTRATOR_TOKEN)?,
            service_token: token(SERVICE_TOKEN)?,
            data,
        };
        server.wait_for_tables()?;
        Ok(server)
    }

    /// Starts the server again without step-up, so that the administrator's token can invite people.
    pub(super) fn restart_without_step_up(self) -> anyhow::Result<Self> {
        self.process.stop()?;
        Self::on(self.data, &["--step-up", "none"])
    }

    /// Starts the server again as after an upgrade or a restore, and returns the nanoseconds of that replay too.
    pub(super) fn restart_without_snapshots(self) -> anyhow::Result<(Self, f64)> {
        let folder = self.data_folder().to_owned();
        self.process.stop()?;
        std::fs::remove_dir_all(folder.join("snapshots"))?;
        let process = serve(&folder, &[])?;
        let replay = process.ready_after;
        Ok((Self { process, ..self }, replay))
    }

    pub(super) fn data_folder(&self) -> &Path {
        self.data.path()
    }

    /// Returns the port on loopback.
    pub(super) const fn port(&self) -> u16 {
        self.process.port
    }

    /// Sends one request as the administrator.
    pub(super) fn ask(&self, path: &str, body: Option<&Value>) -> anyhow::Result<Value> {
        Client::connect(self.port())?.ask(&request(path, &self.administrator_token, body))
    }

    /// Returns the status of each projection.
    pub(super) fn projections(&self) -> anyhow::Result<Vec<Value>> {
        projections(self.port(), &self.administrator_token)
    }

    pub(super) fn resident_bytes(&self) -> anyhow::Result<f64> {
        self.process.resident_bytes()
    }

    pub(super) fn wait_until_idle(&self) -> anyhow::Result<()> {
        self.process.wait_until_idle()
    }

    /// Waits until no tables are behind or being built.
    pub(super) fn wait_for_tables(&self) -> anyhow::Result<()> {
        wait_for_tables(self.port(), &self.administrator_token)
    }
}

/// Returns a data folder with a world's log, its tables and the two tokens. Measurements work on a copy.
pub(super) fn installation(world: &World<'_>) -> anyhow::Result<PathBuf> {
    world.once("installation", |folder| {
        copy_folder(&logs::data_folder(world)?, folder)?;
        install(folder, &DECIDING_SERVICE)
    })
}

/// Returns how the API names an object of the workload.
pub(super) fn object_name(rbac: &RbacW, number: usize) -> String {
    let of = if number < rbac.folder_count() { "folder" } else { OBJECT_TYPE };
    format!("{of}:{}", RbacW::object_id(number))
}

/// Starts a server on a data folder, with its defaults except for backups and the given options.
pub(super) fn serve(data: &Path, options: &[&str]) -> anyhow::Result<Process> {
    serve_with(&built_program()?, data, options)
}

/// Does the same as [`serve`], with any build of `charter`.
pub(super) fn serve_with(program: &Path, data: &Path, options: &[&str]) -> anyhow::Result<Process> {
    let port = charter_test_services::free_port()?;
    let mut command = command_of(program, data)?;
    command.arg("serve").args(options).arg("--listen");
    Process::start(command.arg(format!("127.0.0.1:{port}")), port, &request("/readyz", "", None))
}

/// Returns the program `charter` beside this one.
pub(super) fn built_program() -> anyhow::Result<PathBuf> {
    let program: PathBuf = std::env::current_exe()?.with_file_name("charter");
    ensure!(program.is_file(), "{} is missing: `make bench` builds it", program.display());
    Ok(program)
}

/// Returns a command without the settings and sign-ins of the user who measures.
fn command_of(program: &Path, data: &Path) -> anyhow::Result<Command> {
    let data = std::path::absolute(data)?;
    let mut command = Command::new(program);
    command.env_clear().env("HOME", data.join("home")).env("CHARTER_DATA", data);
    // The peers take no backups either.
    command.env("CHARTER_BACKUPS", "none");
    Ok(command)
}

/// Turns a log into an installation, with the commands that an operator would use. `commands` follow the sign-in, run
/// in the folder, and create the service `application`.
fn install(folder: &Path, commands: &[&str]) -> anyhow::Result<()> {
    install_on(folder, &[], commands)
}

/// Does the same as [`install`], on the store that these options name.
pub(super) fn install_on(folder: &Path, store: &[&str], commands: &[&str]) -> anyhow::Result<()> {
    let program = built_program()?;
    let operator = Operator::recover(&program, folder, store)?;
    let process = serve(folder, store)?;
    let port = process.port;
    operator.sign_in(port)?;
    for command in commands {
        operator.run(port, command)?;
    }
    std::fs::write(folder.join(SERVICE_TOKEN), operator.create_token(port, " --for application")?)?;
    let token = operator.create_token(port, "")?;
    std::fs::write(folder.join(ADMINISTRATOR_TOKEN), &token)?;
    wait_for_tables(port, &token)?;
    process.stop()
}

/// The administrator `bench` at the command line.
pub(super) struct Operator<'a> {
    program: &'a Path,
    folder: &'a Path,
    password: String,
}

impl<'a> Operator<'a> {
    /// Creates the account while no server runs.
    pub(super) fn recover(program: &'a Path, folder: &'a Path, store: &[&str]) -> anyhow::Result<Self> {
        let operator = Self { program, folder, password: uuid::Uuid::new_v4().to_string() };
        operator.run(0, &[&["system recover-admin --username bench"], store].concat().join(" "))?;
        Ok(operator)
    }

    pub(super) fn sign_in(&self, port: u16) -> anyhow::Result<()> {
        self.run(port, "login bench").map(drop)
    }

    pub(super) fn create_token(&self, port: u16, options: &str) -> anyhow::Result<String> {
        let created: Value =
            serde_json::from_slice(&self.run(port, &format!("account token create load -o json{options}"))?)?;
        Ok(created["secret"].as_str().context("a new token has a secret")?.to_owned())
    }

    fn run(&self, port: u16, arguments: &str) -> anyhow::Result<Vec<u8>> {
        let mut command = command_of(self.program, self.folder)?;
        command
            .env("CHARTER_PASSWORD", &self.password)
            .env("CHARTER_SERVER", format!("http://127.0.0.1:{port}"));
        let output = command.current_dir(self.folder).args(arguments.split(' ')).output()?;
        let errors = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "`charter {arguments}` failed: {errors}");
        Ok(output.stdout)
    }
}

fn projections(port: u16, token: &str) -> anyhow::Result<Vec<Value>> {
    let mut page = Client::connect(port)?.ask(&request("/api/v1/projections", token, None))?;
    Ok(serde_json::from_value(page["items"].take())?)
}

pub(super) fn wait_for_tables(port: u16, token: &str) -> anyhow::Result<()> {
    let started = Instant::now();
    loop {
        let projections = projections(port, token)?;
        if projections.iter().all(|projection| projection["behind"] == 0 && projection["operation"].is_null())
        {
            return Ok(());
        }
        ensure!(started.elapsed() < TABLES_TIMEOUT, "the tables were not built: {projections:?}");
        std::thread::sleep(TABLES_POLL);
    }
}

//! An installation of Charter: a folder or a database that several servers share, and the configuration of their
//! processes.

use anyhow::{Context, ensure};
use std::{
    path::{Path, PathBuf},
    process::{Command, Output},
};

/// The kind of database that an installation uses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DatabaseKind {
    /// SQLite, in the data folder.
    Sqlite,
    /// PostgreSQL, on the server that the whole test run shares.
    Postgres,
}

/// An installation for one test, empty at first. Its folder is deleted when this is dropped.
pub struct Installation {
    folder: tempfile::TempDir,
    database: Option<charter_test_services::Database>,
    environment: Vec<(String, String)>,
    /// The address at which each server accepts agents, in the order of the servers.
    agent_addresses: Vec<String>,
    /// By server, how its clock differs, such as `+30m`.
    clock_offsets: Vec<String>,
    has_default_backups: bool,
}

impl Installation {
    /// Creates an installation. A PostgreSQL database is migrated.
    ///
    /// # Errors
    /// Fails if PostgreSQL can't be started, or the migration fails.
    pub fn new(database: DatabaseKind) -> anyhow::Result<Self> {
        match database {
            DatabaseKind::Sqlite => Self::unmigrated(None),
            DatabaseKind::Postgres => Self::in_database(charter_test_services::Database::fresh("e2e")?),
        }
    }

    /// Creates an installation in a given PostgreSQL database, and migrates it.
    ///
    /// # Errors
    /// Fails if the migration fails.
    pub fn in_database(database: charter_test_services::Database) -> anyhow::Result<Self> {
        let installation = Self::unmigrated(Some(database))?;
        installation.run_ok(&["system", "migrate"])?;
        Ok(installation)
    }

    /// Creates an installation without migrating its database.
    ///
    /// # Errors
    /// Fails if the folder can't be created.
    pub fn unmigrated(database: Option<charter_test_services::Database>) -> anyhow::Result<Self> {
        let folder = tempfile::Builder::new().prefix("charter-e2e-").tempdir()?;
        Ok(Self {
            folder,
            database,
            environment: Vec::new(),
            agent_addresses: Vec::new(),
            clock_offsets: Vec::new(),
            has_default_backups: false,
        })
    }

    /// Sets an environment variable for every process that is started on the installation.
    #[must_use]
    pub fn with_env(mut self, name: &str, value: impl Into<String>) -> Self {
        self.environment.push((name.to_owned(), value.into()));
        self
    }

    /// Leaves all settings of backups unset. Otherwise there is no schedule and no wrapping key, and no place with
    /// PostgreSQL, because a scheduled backup appends an event at a moment that a test can't foresee.
    #[must_use]
    pub fn with_default_backups(self) -> Self {
        Self { has_default_backups: true, ..self }
    }

    /// Lets each of the first servers accept agents on a port of its own.
    pub fn with_agents(mut self, servers: usize) -> anyhow::Result<Self> {
        for _ in 0..servers {
            self.agent_addresses.push(format!("127.0.0.1:{}", charter_test_services::free_port()?));
        }
        Ok(self)
    }

    /// Gives the first servers wrong clocks, such as `+30m`.
    #[must_use]
    pub fn with_clock_offsets(self, offsets: &[&str]) -> Self {
        Self { clock_offsets: offsets.iter().map(ToString::to_string).collect(), ..self }
    }

    /// Returns where the servers accept agents.
    pub fn agent_addresses(&self) -> &[String] {
        &self.agent_addresses
    }

    /// Writes a file into the installation's folder that only its owner may read. Returns the path.
    ///
    /// # Errors
    /// Fails if the file can't be written.
    pub fn secret_file(&self, name: &str, text: &str) -> anyhow::Result<PathBuf> {
        use std::{io::Write, os::unix::fs::OpenOptionsExt};
        let folder = self.folder.path().join("secrets");
        std::fs::create_dir_all(&folder)?;
        let path = folder.join(name);
        let mut options = std::fs::OpenOptions::new();
        options
            .write(true)
            .create(true)
            .truncate(true)
            .mode(0o600)
            .open(&path)?
            .write_all(text.as_bytes())?;
        Ok(path)
    }

    /// Configures the NATS server that events are published to.
    #[must_use]
    pub fn with_nats(self, url: impl Into<String>) -> Self {
        self.with_env("CHARTER_NATS_URL", url)
    }

    pub fn kind(&self) -> DatabaseKind {
        if self.database.is_some() { DatabaseKind::Postgres } else { DatabaseKind::Sqlite }
    }

    /// Its PostgreSQL database.
    ///
    /// # Errors
    /// Fails if the installation uses SQLite.
    pub fn database(&self) -> anyhow::Result<&charter_test_services::Database> {
        self.database.as_ref().context("the installation is not on PostgreSQL")
    }

    /// The data folder of a server. On PostgreSQL each server has a separate one, as if it ran on another machine.
    pub fn data_folder(&self, number: usize) -> PathBuf {
        match self.kind() {
            DatabaseKind::Sqlite => self.folder.path().to_path_buf(),
            DatabaseKind::Postgres => self.folder.path().join(number.to_string()),
        }
    }

    /// Prepares the `charter` program for this installation. The configuration of this machine has no effect on it.
    ///
    /// # Errors
    /// Fails if the program is not built.
    pub fn command(&self) -> anyhow::Result<Command> {
        self.command_for_server(0)
    }

    /// Prepares the program with the data folder of a given server.
    ///
    /// # Errors
    /// Fails if the program is not built.
    pub fn command_for_server(&self, number: usize) -> anyhow::Result<Command> {
        let mut command = Command::new(binary()?);
        for (name, _) in
            std::env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with("CHARTER_"))
        {
            command.env_remove(name);
        }
        let home = self.folder.path();
        command.env("CHARTER_DATA", self.data_folder(number)).env("NO_COLOR", "1").current_dir(home);
        command.env("HOME", home).env("XDG_CONFIG_HOME", home.join("config"));
        if let Some(database) = &self.database {
            command.env("CHARTER_DATABASE_URL", &database.server_url);
        }
        if !self.has_default_backups {
            command.env("CHARTER_BACKUP_EVERY", "none").env("CHARTER_WRAPPING_KEY_FILE", "none");
            command.envs(self.database.as_ref().map(|_| ("CHARTER_BACKUPS", "none")));
        }
        command.envs(self.agent_addresses.get(number).map(|address| ("CHARTER_AGENT_LISTEN", address)));
        if let Some(offset) = self.clock_offsets.get(number) {
            command.envs(crate::tools::wrong_clock(offset)?);
        }
        command.envs(self.environment.iter().map(|(name, value)| (name, value)));
        Ok(command)
    }

    /// Runs a command of the program to its end. `migrate` runs as the owner of the database.
    ///
    /// # Errors
    /// Fails if the program can't be started.
    pub fn run(&self, arguments: &[&str]) -> anyhow::Result<Output> {
        let mut command = self.command()?;
        if let (Some(database), Some(&"migrate")) = (&self.database, arguments.get(1)) {
            command.env("CHARTER_MIGRATION_URL", &database.owner_url);
        }
        command.args(arguments).output().context("the program can't be started")
    }

    /// Runs a command that must succeed, and returns its stdout.
    ///
    /// # Errors
    /// Fails if the command does. The error has its output.
    pub fn run_ok(&self, arguments: &[&str]) -> anyhow::Result<String> {
        let output = self.run(arguments)?;
        let stdout = String::from_utf8_lossy(&output.stdout);
        let stderr = String::from_utf8_lossy(&output.stderr);
        ensure!(
            output.status.success(),
            "`charter {}`: {}\n{stdout}{stderr}",
            arguments.join(" "),
            output.status
        );
        Ok(stdout.into_owned())
    }

    /// Verifies the hash of every event in the log. No server has to run.
    ///
    /// # Errors
    /// Fails with the output of `charter system verify`.
    pub fn verify(&self) -> anyhow::Result<()> {
        self.run_ok(&["system", "verify"]).map(drop)
    }
}

/// The path of a program that works with a server, such as `charter-agent`. It is that of this build, unless
/// `make compat` names the folder of the previous release's programs in `CHARTER_EARLIER`.
///
/// # Errors
/// Fails if it is not there.
pub fn companion(name: &str) -> anyhow::Result<PathBuf> {
    let path = match std::env::var_os("CHARTER_EARLIER") {
        Some(folder) => Path::new(&folder).join(name),
        None => {
            charter_test_services::require_program(name)?;
            binary()?.with_file_name(name)
        }
    };
    ensure!(path.exists(), "`{}` is not built: run this test's suite once", path.display());
    Ok(path)
}

/// The path of the `charter` binary of this build.
///
/// # Errors
/// Fails if it is not built. The error names the command that builds it.
pub fn binary() -> anyhow::Result<PathBuf> {
    let test = std::env::current_exe()?;
    let profile = test.ancestors().nth(2).unwrap_or(Path::new(""));
    let path = profile.join("charter");
    ensure!(path.exists(), "`charter` is not built: run `make programs` first");
    Ok(path)
}

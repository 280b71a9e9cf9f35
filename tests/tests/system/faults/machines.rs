//! What the servers run on: their clocks, the disk of the log, and PostgreSQL with a link for each server.

use crate::durability::{fsync_shim::FsyncShim, small_disk::SmallDisk};
use charter_control::failpoints::Bug;
use charter_test_services::{Postgres, PostgresSettings, Proxy, StopMode, Tool};
use charter_tests::{DatabaseKind, Installation, SettableClock, start_link};
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

const SERVERS_ON_POSTGRES: usize = 3;
/// PostgreSQL and its standby fit, each with its write-ahead log.
const POSTGRES_DISK_MEBIBYTES: usize = 768;
const SQLITE_DISK_MEBIBYTES: usize = 256;

type Variables = Vec<(String, String)>;

/// The fields are in the order in which they have to end.
pub(super) struct Machines {
    installation: Installation,
    /// By server. There is none on SQLite.
    pub(super) links: Vec<Proxy>,
    pub(super) postgres: Option<Postgres>,
    /// One clock for each server, in the order of the servers.
    pub(super) clocks: Vec<SettableClock>,
    pub(super) database_clock: SettableClock,
    pub(super) shim: FsyncShim,
    pub(super) small_disk: Option<SmallDisk>,
    /// Whether processes get the libraries that control their clocks and syncs.
    can_fail: bool,
    /// Servers that start from now on have it.
    pub(super) seeded_bug: Option<Bug>,
    /// Servers that start from now on write segments into this folder, and a restore reads it.
    pub(super) backups: Option<tempfile::TempDir>,
    failovers: usize,
}

impl Machines {
    pub(super) async fn with_faults(store: DatabaseKind) -> anyhow::Result<Self> {
        Self::start(store, true).await
    }

    /// Nothing is preloaded, so a process uses only what it does in production.
    pub(super) async fn plain(store: DatabaseKind) -> anyhow::Result<Self> {
        Self::start(store, false).await
    }

    pub(super) fn with_seeded_bug(self, bug: Bug) -> Self {
        Self { seeded_bug: Some(bug), ..self }
    }

    async fn start(store: DatabaseKind, can_fail: bool) -> anyhow::Result<Self> {
        let is_postgres = store == DatabaseKind::Postgres;
        let count = if is_postgres { SERVERS_ON_POSTGRES } else { 1 };
        let mebibytes = if is_postgres { POSTGRES_DISK_MEBIBYTES } else { SQLITE_DISK_MEBIBYTES };
        let mut machines = Self {
            installation: Installation::unmigrated(None)?,
            links: Vec::new(),
            postgres: None,
            clocks: (0..count).map(|_| SettableClock::new()).collect::<anyhow::Result<_>>()?,
            database_clock: SettableClock::new()?,
            shim: FsyncShim::build(),
            small_disk: (can_fail && !Tool::MOUNT.is_missing()).then(|| SmallDisk::mount(mebibytes)),
            can_fail,
            seeded_bug: None,
            backups: None,
            failovers: 0,
        };
        if is_postgres {
            let postgres = Postgres::start_with(&machines.postgres_settings(0)?)?;
            take_plain_passwords(&postgres)?;
            machines.installation = Installation::in_database(postgres.database("charter")?)?;
            for _ in 0..count {
                machines.links.push(start_link(postgres.port()).await?);
            }
            machines.postgres = Some(postgres);
        }
        Ok(machines)
    }

    pub(super) fn store(&self) -> DatabaseKind {
        self.installation.kind()
    }

    pub(super) fn count(&self) -> usize {
        self.clocks.len()
    }

    pub(super) fn postgres(&self) -> &Postgres {
        self.postgres.as_ref().unwrap()
    }

    pub(super) fn data_folder(&self, server: usize) -> PathBuf {
        match (&self.small_disk, self.store()) {
            (Some(disk), DatabaseKind::Sqlite) => disk.path().join("charter"),
            _ => self.installation.data_folder(server),
        }
    }

    /// Prepares the program as it runs on the machine of a server.
    pub(super) fn command(&self, server: usize) -> anyhow::Result<Command> {
        let mut command = self.installation.command_for_server(server)?;
        command.env("CHARTER_DATA", self.data_folder(server));
        command.envs(self.preloaded(&self.clocks[server], "/charter.db")?);
        command.envs(self.seeded_bug.map(|bug| (Bug::VARIABLE, format!("{bug:?}"))));
        if let Some(link) = self.links.get(server) {
            command.env("CHARTER_DATABASE_URL", through(link, &self.installation.database()?.server_url)?);
        }
        if let Some(folder) = &self.backups {
            command.env("CHARTER_BACKUPS", folder.path()).env("CHARTER_BACKUP_CHANGES_EVERY", "1s");
        }
        Ok(command)
    }

    /// Returns the address with which an operator's command may create the schema. There is none on SQLite.
    pub(super) fn owner_url(&self, server: usize) -> anyhow::Result<Option<String>> {
        let link = self.links.get(server);
        link.map(|link| through(link, &self.installation.database()?.owner_url)).transpose()
    }

    /// Empties the database and all data folders.
    pub(super) fn lose_all_data(&self) -> anyhow::Result<()> {
        for server in 0..self.count() {
            fs::remove_dir_all(self.data_folder(server))?;
            fs::create_dir(self.data_folder(server))?;
        }
        if let Some(postgres) = &self.postgres {
            postgres.sql("DROP DATABASE charter WITH (FORCE)")?;
            postgres.database("charter")?;
        }
        Ok(())
    }

    /// The variables that give a process a clock, and control its syncs of files whose path contains `files`.
    fn preloaded(&self, clock: &SettableClock, files: &str) -> anyhow::Result<Variables> {
        if !self.can_fail {
            return Ok(Vec::new());
        }
        let of_clock = clock.variables()?.into_iter().map(|(name, value)| (name.to_owned(), value));
        let all = self.shim.environment(files).into_iter().chain(of_clock);
        let (libraries, mut variables): (Variables, Variables) =
            all.partition(|(name, _)| name == "LD_PRELOAD");
        let libraries: Vec<_> = libraries.into_iter().map(|(_, library)| library).collect();
        variables.push(("LD_PRELOAD".to_owned(), libraries.join(":")));
        Ok(variables)
    }

    fn postgres_folder(&self, failovers: usize) -> Option<PathBuf> {
        Some(self.small_disk.as_ref()?.path().join(format!("postgres-{failovers}")))
    }

    fn postgres_settings(&self, failovers: usize) -> anyhow::Result<PostgresSettings> {
        let environment = self.preloaded(&self.database_clock, "/pg_wal/")?;
        let folder = self.postgres_folder(failovers);
        Ok(PostgresSettings { folder, durable: true, environment, ..PostgresSettings::default() })
    }

    /// Starts an asynchronous standby, with a link of its own to the primary.
    pub(super) async fn start_standby(&self) -> anyhow::Result<Standby> {
        let link = start_link(self.postgres().port()).await?;
        let postgres =
            self.postgres().start_standby(&self.postgres_settings(self.failovers + 1)?, link.port())?;
        Ok(Standby { postgres, link })
    }

    /// Lets the primary crash, promotes the standby, and leads the servers to it.
    pub(super) fn fail_over(&mut self, Standby { postgres, link }: Standby) -> anyhow::Result<()> {
        self.postgres().stop(StopMode::Immediate)?;
        drop(link);
        postgres.promote()?;
        self.links.iter().for_each(|link| link.redirect(&format!("127.0.0.1:{}", postgres.port())));
        self.postgres = Some(postgres);
        self.postgres_folder(self.failovers).map_or(Ok(()), fs::remove_dir_all)?;
        self.failovers += 1;
        Ok(())
    }
}

/// Returns the address of a database as it is reached through a link.
fn through(link: &Proxy, database_url: &str) -> anyhow::Result<String> {
    let mut url: reqwest::Url = database_url.parse()?;
    url.set_port(Some(link.port())).unwrap();
    Ok(url.into())
}

/// SCRAM takes so long in a build without optimisation that servers which connect again all at once miss their time
/// limits.
fn take_plain_passwords(postgres: &Postgres) -> anyhow::Result<()> {
    let file = postgres.sql("SHOW hba_file")?;
    fs::write(&file, fs::read_to_string(&file)?.replace("scram-sha-256", "password"))?;
    postgres.sql("SELECT pg_reload_conf()").map(drop)
}

pub(super) struct Standby {
    postgres: Postgres,
    pub(super) link: Proxy,
}

pub(super) fn copy_folder(from: &Path, to: &Path) -> std::io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let to = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy_folder(&entry.path(), &to)?;
        } else {
            fs::copy(entry.path(), to)?;
        }
    }
    Ok(())
}

//! Runs a PostgreSQL server on loopback with password authentication, in a temporary or a permanent folder.

use crate::{
    database::Database,
    find,
    folder::Folder,
    process::{self, PORT_TRIES_MAX, Watchdog},
};
use anyhow::{Context, bail, ensure};
use std::{
    os::unix::{
        fs::{MetadataExt, PermissionsExt},
        process::CommandExt,
    },
    path::{Path, PathBuf},
    process::{Child, Command},
    sync::{Mutex, MutexGuard, PoisonError},
};

/// The superuser's name.
const ADMIN: &str = "admin";
/// More connections than any test opens.
const CONNECTIONS_MAX: usize = 200;
/// The user and the group of PostgreSQL if this process is root, because PostgreSQL refuses to run as root. Every
/// system has this id.
const UNPRIVILEGED_ID: u32 = 65_534;

/// How a server is stopped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StopMode {
    /// Closes connections and writes all data, as for a normal restart.
    Fast,
    /// Stops at once. The next start recovers from the log, as after a crash.
    Immediate,
}

/// The settings of a server.
#[derive(Debug, Clone, Default)]
pub struct PostgresSettings {
    /// The data folder; a temporary one by default.
    pub folder: Option<PathBuf>,
    /// Whether a commit is on the disk before it is confirmed. Tests are much faster without that.
    pub durable: bool,
    /// Additional variables for the server process, but not for the commands that create its cluster.
    pub environment: Vec<(String, String)>,
    /// Parameters of the server, such as `shared_buffers=2GB`. They replace those for tests.
    pub parameters: Vec<String>,
}

/// A running server. It is stopped on drop, and its temporary folder is removed.
pub struct Postgres {
    bin: PathBuf,
    /// The user and group that the server runs as, if this process is root.
    owner: Option<(u32, u32)>,
    durable: bool,
    environment: Vec<(String, String)>,
    parameters: Vec<String>,
    password: String,
    port: u16,
    child: Mutex<Option<Child>>,
    watchdog: Watchdog,
    folder: Folder,
}

impl Postgres {
    /// Starts a new server that does not sync its data, for tests.
    ///
    /// # Errors
    /// Fails if PostgreSQL is not installed, or if it does not start. The error contains the end of its log.
    pub fn start() -> anyhow::Result<Self> {
        Self::start_with(&PostgresSettings::default())
    }

    /// Starts a new server that writes every commit to the disk.
    ///
    /// # Errors
    /// As [`Postgres::start`].
    pub fn start_durable() -> anyhow::Result<Self> {
        Self::start_with(&PostgresSettings { durable: true, ..PostgresSettings::default() })
    }

    /// Starts a server with these settings, and creates the cluster if the folder has none.
    ///
    /// # Errors
    /// As [`Postgres::start`].
    pub fn start_with(settings: &PostgresSettings) -> anyhow::Result<Self> {
        let mut server = Self::without_process(settings)?;
        server.password = server.prepare()?;
        server.first_start()?;
        Ok(server)
    }

    fn without_process(settings: &PostgresSettings) -> anyhow::Result<Self> {
        let bin = find::postgres_bin()?;
        let folder = Folder::open(settings.folder.as_deref(), "charter-postgres-")?;
        let owner = owner(folder.path())?;
        set_owner(folder.path(), owner, 0o700)?;
        let watchdog = Watchdog::start("QUIT", folder.to_remove())?;
        Ok(Self {
            bin,
            owner,
            durable: settings.durable,
            environment: settings.environment.clone(),
            parameters: settings.parameters.clone(),
            password: String::new(),
            port: 0,
            child: Mutex::default(),
            watchdog,
            folder,
        })
    }

    /// Starts a standby of this server, with the same roles and passwords. It replicates from `primary_port`, which is
    /// this server's port or that of a proxy. It is asynchronous until `synchronous_standby_names` is set here.
    ///
    /// # Errors
    /// Fails if the data can't be copied, and as [`Postgres::start`].
    pub fn start_standby(&self, settings: &PostgresSettings, primary_port: u16) -> anyhow::Result<Self> {
        let mut standby = Self::without_process(settings)?;
        standby.password.clone_from(&self.password);
        let primary = format!("postgres://{ADMIN}:{}@127.0.0.1:{primary_port}/postgres", self.password);
        let mut command = standby.program("pg_basebackup");
        command.arg("--pgdata").arg(standby.data()).args(["--dbname", &primary]);
        command.args(["--write-recovery-conf", "--checkpoint=fast", "--no-sync", "--no-manifest"]);
        let output = command.output().context("pg_basebackup could not be started")?;
        ensure!(output.status.success(), "pg_basebackup failed: {}", String::from_utf8_lossy(&output.stderr));
        standby.first_start()?;
        Ok(standby)
    }

    /// Makes a standby the primary, and waits until it is.
    ///
    /// # Errors
    /// Fails if it is no standby, or does not become the primary within a minute.
    pub fn promote(&self) -> anyhow::Result<()> {
        ensure!(self.sql("SELECT pg_promote()")? == "t", "the standby was not promoted in time");
        Ok(())
    }

    /// Returns the path of one of PostgreSQL's programs.
    pub fn program_path(&self, name: &str) -> PathBuf {
        self.bin.join(name)
    }

    fn data(&self) -> PathBuf {
        self.folder.path().join("data")
    }

    fn pid_file(&self) -> PathBuf {
        self.data().join("postmaster.pid")
    }

    fn log(&self) -> PathBuf {
        self.folder.path().join("log")
    }

    /// Returns a command for a PostgreSQL program, with the user it has to run as.
    fn program(&self, name: &str) -> Command {
        let mut command = Command::new(self.program_path(name));
        command.current_dir(self.folder.path()).env("LC_ALL", "C");
        if let Some((user, group)) = self.owner {
            command.uid(user).gid(group);
        }
        command
    }

    /// Creates the cluster if it does not exist. Returns the superuser's password.
    fn prepare(&self) -> anyhow::Result<String> {
        let password_file = self.folder.path().join("password");
        if self.data().join("PG_VERSION").exists() {
            let password = std::fs::read_to_string(&password_file);
            return password.with_context(|| format!("{} can't be read", password_file.display()));
        }
        let password = process::password()?;
        std::fs::write(&password_file, &password)?;
        set_owner(&password_file, self.owner, 0o600)?;
        let mut command = self.program("initdb");
        command.arg("--pgdata").arg(self.data()).arg("--pwfile").arg(&password_file);
        command.args(["--auth=scram-sha-256", "--encoding=UTF8", "--locale=C", "--username", ADMIN]);
        if !self.durable {
            command.arg("--no-sync");
        }
        let output = command.output().context("initdb could not be started")?;
        let folder = self.folder.path().display();
        let stderr = String::from_utf8_lossy(&output.stderr);
        let hint = if stderr.contains("ermission denied") && self.owner.is_some() {
            " (it runs as the user 65534, who has to reach that folder: choose another one, or set TMPDIR)"
        } else {
            ""
        };
        ensure!(output.status.success(), "initdb in {folder} failed{hint}: {}", stderr.trim());
        Ok(password)
    }

    /// Starts the server, on its previous port if possible, so that existing URLs remain valid.
    fn first_start(&mut self) -> anyhow::Result<()> {
        let port_file = self.folder.path().join("port");
        let mut last = std::fs::read_to_string(&port_file).ok().and_then(|text| text.trim().parse().ok());
        for _ in 0..PORT_TRIES_MAX {
            self.port = match last.take() {
                Some(port) => port,
                None => process::free_port()?,
            };
            if self.start_process()? {
                std::fs::write(&port_file, self.port.to_string())?;
                return Ok(());
            }
            if !process::log_tail(&self.log()).contains("Address already in use") {
                break;
            }
        }
        bail!("PostgreSQL did not start: {}", process::log_tail(&self.log()))
    }

    /// Starts the process. Returns whether the server became ready.
    fn start_process(&self) -> anyhow::Result<bool> {
        let mut command = self.program("postgres");
        command.arg("-D").arg(self.data());
        command.envs(self.environment.iter().map(|(name, value)| (name, value)));
        for setting in self.settings() {
            command.arg("-c").arg(setting);
        }
        let mut child = process::spawn(&mut command, &self.log())?;
        self.watchdog.watch(&child);
        let up = process::wait_ready(&mut child, || self.is_ready())?;
        if !up {
            self.watchdog.forget();
        }
        *self.child() = up.then_some(child);
        Ok(up)
    }

    fn settings(&self) -> Vec<String> {
        let mut settings = vec![
            "listen_addresses=127.0.0.1".to_owned(),
            format!("port={}", self.port),
            // A socket would need its own folder.
            "unix_socket_directories=".to_owned(),
            format!("max_connections={CONNECTIONS_MAX}"),
            "shared_buffers=64MB".to_owned(),
            "max_wal_size=256MB".to_owned(),
            "min_wal_size=32MB".to_owned(),
            "timezone=UTC".to_owned(),
        ];
        if !self.durable {
            settings.extend(["fsync=off", "full_page_writes=off"].map(str::to_owned));
        }
        settings.extend(self.parameters.iter().cloned());
        settings
    }

    /// Returns whether the server is ready. Like `pg_ctl`, it reads the eighth line of the pid file. The fourth line
    /// shows that the file is not an old one.
    fn is_ready(&self) -> bool {
        let text = std::fs::read_to_string(self.pid_file()).unwrap_or_default();
        let port = text.lines().nth(3).is_some_and(|port| port.trim() == self.port.to_string());
        port && text.lines().nth(7).is_some_and(|state| state.trim() == "ready")
    }

    fn child(&self) -> MutexGuard<'_, Option<Child>> {
        self.child.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the superuser's URL of database `postgres`.
    pub fn admin_url(&self) -> String {
        format!("postgres://{ADMIN}:{}@127.0.0.1:{}/postgres", self.password, self.port)
    }

    /// Returns the port, which remains the same after a restart.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// Returns a database with an owner and a role for the server. It is created if it does not exist.
    ///
    /// # Errors
    /// Fails if the server reports an error.
    pub fn database(&self, name: &str) -> anyhow::Result<Database> {
        Database::make(&self.admin_url(), name)
    }

    /// Runs statements as the superuser in database `postgres`. Returns their output without headings.
    ///
    /// # Errors
    /// The error that the server reports.
    pub fn sql(&self, statements: &str) -> anyhow::Result<String> {
        crate::database::psql(&self.admin_url(), statements)
    }

    /// Returns the server's process id, while it runs.
    pub fn pid(&self) -> Option<u32> {
        self.child().as_ref().map(Child::id)
    }

    /// Stops the server. Its data remains.
    ///
    /// # Errors
    /// Fails if the process can't be ended.
    pub fn stop(&self, how: StopMode) -> anyhow::Result<()> {
        let Some(mut child) = self.child().take() else { return Ok(()) };
        process::end(&mut child, if how == StopMode::Fast { "INT" } else { "QUIT" })?;
        self.watchdog.forget();
        Ok(())
    }

    /// Starts the server again with the same data and port. Stops it first if it runs.
    ///
    /// # Errors
    /// As [`Postgres::start`].
    pub fn restart(&self) -> anyhow::Result<()> {
        self.stop(StopMode::Fast)?;
        for _ in 0..PORT_TRIES_MAX {
            if self.start_process()? {
                return Ok(());
            }
            std::thread::sleep(std::time::Duration::from_millis(250));
        }
        bail!("PostgreSQL did not start again: {}", process::log_tail(&self.log()))
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        // Temporary data does not have to be written first.
        let how = if self.folder.to_remove().is_some() { StopMode::Immediate } else { StopMode::Fast };
        let stopped = self.stop(how);
        if stopped.is_err() {
            // The watchdog ends the server then.
            self.watchdog.detach();
        }
    }
}

/// Returns the user and group that PostgreSQL has to run as; `None` if this process is not root.
fn owner(folder: &Path) -> anyhow::Result<Option<(u32, u32)>> {
    if id(&["-u"])? != 0 {
        return Ok(None);
    }
    // A cluster keeps the owner that it has.
    let metadata = std::fs::metadata(folder)?;
    if metadata.uid() == 0 {
        Ok(Some((UNPRIVILEGED_ID, UNPRIVILEGED_ID)))
    } else {
        Ok(Some((metadata.uid(), metadata.gid())))
    }
}

fn id(arguments: &[&str]) -> anyhow::Result<u32> {
    let output = Command::new("id").args(arguments).output().context("`id` could not be started")?;
    ensure!(output.status.success(), "`id {}` failed", arguments.join(" "));
    Ok(String::from_utf8_lossy(&output.stdout).trim().parse()?)
}

fn set_owner(path: &Path, owner: Option<(u32, u32)>, mode: u32) -> anyhow::Result<()> {
    if let Some((user, group)) = owner {
        std::os::unix::fs::chown(path, Some(user), Some(group))?;
    }
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(mode))?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[ignore = "needs PostgreSQL: make test SUITE=databases"]
    fn committed_data_survives_an_immediate_stop() {
        let server = Postgres::start_durable().unwrap();
        let folder = server.folder.path().to_path_buf();
        let database = server.database("one").unwrap();
        crate::database::psql(&database.owner_url, "CREATE TABLE t (n int); INSERT INTO t VALUES (7);")
            .unwrap();

        server.stop(StopMode::Immediate).unwrap();
        assert!(crate::database::psql(&database.owner_url, "SELECT n FROM t").is_err());
        server.restart().unwrap();

        assert_eq!(crate::database::psql(&database.owner_url, "SELECT n FROM t").unwrap(), "7");
        drop(server);
        assert!(!folder.exists());
    }

    #[test]
    #[ignore = "needs PostgreSQL: make test SUITE=databases"]
    fn named_folder_keeps_its_data_and_urls() {
        let folder = tempfile::tempdir().unwrap();
        set_owner(folder.path(), None, 0o755).unwrap();
        let settings =
            PostgresSettings { folder: Some(folder.path().join("kept")), ..PostgresSettings::default() };
        let first = Postgres::start_with(&settings).unwrap();
        let before = first.database("charter").unwrap();
        crate::database::psql(&before.owner_url, "CREATE TABLE t (n int)").unwrap();
        drop(first);

        let second = Postgres::start_with(&settings).unwrap();

        let after = second.database("charter").unwrap();
        assert_eq!((&before.owner_url, &before.server_url), (&after.owner_url, &after.server_url));
        assert_eq!(crate::database::psql(&after.owner_url, "SELECT count(*) FROM t").unwrap(), "0");
    }

    #[test]
    #[ignore = "needs PostgreSQL: make test SUITE=databases"]
    fn wrong_password_is_rejected() {
        let server = Postgres::start().unwrap();
        let database = server.database("one").unwrap();
        let wrong = database.server_url.replace("one_server:", "one_server:x");
        assert!(crate::database::psql(&wrong, "SELECT 1").is_err());
        assert_eq!(crate::database::psql(&database.server_url, "SELECT current_user").unwrap(), "one_server");
    }
}

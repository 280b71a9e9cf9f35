//! Runs a server of MySQL or MariaDB on loopback, with one database.

use crate::{
    Tool,
    folder::Folder,
    installed,
    process::{self, PORT_TRIES_MAX, Watchdog},
};
use anyhow::{bail, ensure};
use std::{
    os::unix::fs::MetadataExt,
    path::PathBuf,
    process::{Child, Command},
};

const READY: &str = "ready for connections";

const SETUP: &str = "CREATE DATABASE IF NOT EXISTS application;
CREATE USER IF NOT EXISTS application IDENTIFIED BY 'secret';
GRANT ALL ON application.* TO application;
";

/// The program that serves.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Product {
    MySql,
    MariaDb,
}

/// A running server. It is stopped on drop.
pub struct MySql {
    product: Product,
    child: Child,
    port: u16,
    options: &'static [&'static str],
    watchdog: Watchdog,
    folder: Folder,
}

impl MySql {
    /// Starts a server with the database `application` and a user of the same name, who has a password.
    ///
    /// # Errors
    /// Fails if it is not installed, or if it does not start. The error contains the end of its log.
    pub fn start() -> anyhow::Result<Self> {
        Self::start_with(&[])
    }

    /// Starts a server with further options of `mysqld`.
    ///
    /// # Errors
    /// As [`Self::start`].
    pub fn start_with(options: &'static [&'static str]) -> anyhow::Result<Self> {
        Tool::MYSQL.require()?;
        Self::start_product(Product::MySql, options)
    }

    /// Like [`Self::start_with`], with MariaDB.
    ///
    /// # Errors
    /// As [`Self::start`].
    pub fn start_mariadb(options: &'static [&'static str]) -> anyhow::Result<Self> {
        Tool::MARIADB.require()?;
        Self::start_product(Product::MariaDb, options)
    }

    fn start_product(product: Product, options: &'static [&'static str]) -> anyhow::Result<Self> {
        let folder = Folder::open(None, "charter-mysql-")?;
        let watchdog = Watchdog::start("KILL", folder.to_remove())?;
        std::fs::write(folder.path().join("setup.sql"), SETUP)?;
        let initialised = match product {
            Product::MySql => command("mysqld", &folder)?.arg("--initialize-insecure").output()?,
            Product::MariaDb => command("mariadb-install-db", &folder)?
                .args(["--skip-test-db", "--skip-name-resolve"])
                .output()?,
        };
        ensure!(initialised.status.success(), "MySQL: {}", String::from_utf8_lossy(&initialised.stderr));
        for _ in 0..PORT_TRIES_MAX {
            let port = process::free_port()?;
            if let Some(child) = serve(product, &folder, port, options, &watchdog)? {
                return Ok(Self { product, child, port, options, watchdog, folder });
            }
        }
        bail!("MySQL did not start: {}", process::log_tail(&log_of(&folder)))
    }

    /// Returns the address of the database.
    pub fn url(&self) -> String {
        format!("mysql://application:secret@127.0.0.1:{}/application", self.port)
    }

    /// Kills the server, and starts it again on the same port.
    ///
    /// # Errors
    /// Fails if it does not start again.
    pub fn crash_and_restart(&mut self) -> anyhow::Result<()> {
        process::end(&mut self.child, "KILL")?;
        self.watchdog.forget();
        match serve(self.product, &self.folder, self.port, self.options, &self.watchdog)? {
            Some(child) => self.child = child,
            None => bail!("MySQL did not start again: {}", process::log_tail(&log_of(&self.folder))),
        }
        Ok(())
    }
}

impl Drop for MySql {
    fn drop(&mut self) {
        if process::end(&mut self.child, "KILL").is_ok() {
            self.watchdog.forget();
        } else {
            // The watchdog ends the server then.
            self.watchdog.detach();
        }
    }
}

fn command(program: &str, folder: &Folder) -> anyhow::Result<Command> {
    let mut command = Command::new(installed(program)?);
    command.args([
        "--no-defaults",
        "--innodb-flush-method=nosync",
        "--skip-log-bin",
        "--performance-schema=OFF",
    ]);
    command.arg(format!("--datadir={}", folder.path().join("data").display()));
    if folder.path().metadata()?.uid() == 0 {
        command.arg("--user=root");
    }
    Ok(command)
}

/// Returns `None` if the server ends instead of becoming ready.
fn serve(
    product: Product,
    folder: &Folder,
    port: u16,
    options: &[&str],
    watchdog: &Watchdog,
) -> anyhow::Result<Option<Child>> {
    let log = log_of(folder);
    std::fs::write(&log, "")?;
    let mut command = command(if product == Product::MySql { "mysqld" } else { "mariadbd" }, folder)?;
    command.args(["--bind-address=127.0.0.1", "--loose-mysqlx=OFF", &format!("--port={port}")]).args(options);
    command.arg("--init-file").arg(folder.path().join("setup.sql"));
    let mut child = process::spawn(command.arg("--socket").arg(folder.path().join("socket")), &log)?;
    watchdog.watch(&child);
    if process::wait_ready(&mut child, || process::log_tail(&log).contains(READY))? {
        return Ok(Some(child));
    }
    watchdog.forget();
    Ok(None)
}

fn log_of(folder: &Folder) -> PathBuf {
    folder.path().join("log")
}

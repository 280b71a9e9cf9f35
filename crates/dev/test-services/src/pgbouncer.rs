//! Runs the connection pooler `PgBouncer` on loopback, in front of one database.

use crate::{
    Tool,
    folder::Folder,
    installed,
    process::{self, PORT_TRIES_MAX, Watchdog},
};
use anyhow::{Context, bail};
use std::{
    os::unix::fs::MetadataExt,
    process::{Child, Command},
};

/// A running pooler with default settings. It is stopped on drop.
pub struct PgBouncer {
    child: Child,
    port: u16,
    watchdog: Watchdog,
    _folder: Folder,
}

impl PgBouncer {
    /// Starts a pooler that signs in with the role and the password in this URL.
    ///
    /// # Errors
    /// Fails if it is not installed, or if it does not start. The error contains the end of its log.
    pub fn start(database_url: &str) -> anyhow::Result<Self> {
        Tool::PGBOUNCER.require()?;
        let target = connection_string(database_url).context("not the URL of a database with a password")?;
        let folder = Folder::open(None, "charter-pgbouncer-")?;
        let watchdog = Watchdog::start("TERM", folder.to_remove())?;
        let config = folder.path().join("pgbouncer.ini");
        let log = folder.path().join("log");
        // It refuses to stay root.
        let user = if folder.path().metadata()?.uid() == 0 { "user = nobody" } else { "" };
        for _ in 0..PORT_TRIES_MAX {
            let port = process::free_port()?;
            let text = format!(
                "[databases]\n\
                 session = {target} pool_mode=session\n\
                 transaction = {target} pool_mode=transaction\n\
                 statement = {target} pool_mode=statement\n\
                 [pgbouncer]\n\
                 listen_addr = 127.0.0.1\nlisten_port = {port}\nunix_socket_dir =\nauth_type = any\n{user}\n"
            );
            std::fs::write(&config, text)?;
            let mut child = process::spawn(Command::new(installed("pgbouncer")?).arg(&config), &log)?;
            watchdog.watch(&child);
            if process::wait_ready(&mut child, || process::log_tail(&log).contains("process up"))? {
                return Ok(Self { child, port, watchdog, _folder: folder });
            }
            watchdog.forget();
        }
        bail!("PgBouncer did not start: {}", process::log_tail(&log))
    }

    /// Returns the URL of the database with a pool mode: `session`, `transaction` or `statement`.
    pub fn url(&self, pool_mode: &str) -> String {
        format!("postgres://charter@127.0.0.1:{}/{pool_mode}", self.port)
    }
}

impl Drop for PgBouncer {
    fn drop(&mut self) {
        if process::end(&mut self.child, "KILL").is_ok() {
            self.watchdog.forget();
        } else {
            // The watchdog ends the pooler then.
            self.watchdog.detach();
        }
    }
}

fn connection_string(url: &str) -> Option<String> {
    let (credentials, place) = url.strip_prefix("postgres://")?.rsplit_once('@')?;
    let (user, password) = credentials.split_once(':')?;
    let (server, database) = place.split_once('/')?;
    let (host, port) = server.split_once(':')?;
    Some(format!("host={host} port={port} dbname={database} user={user} password={password}"))
}

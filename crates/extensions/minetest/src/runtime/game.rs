//! A running game: its start, its console, its lease and its end.

use super::{files::write_atomically, process::Process};
use crate::settings::{HostSettings, ServerSettings, if_found};
use charter_module_sdk::{Error, Result};
use rustix::process::Signal;
use std::{
    fs::{self, File},
    io::{self, Write},
    net::SocketAddr,
    path::{Path, PathBuf},
    time::Duration,
};
use tokio::time::{Instant, sleep};
use uuid::Uuid;

/// A restart takes at most both, which is less than a request may.
const REPLY_TIMEOUT: Duration = Duration::from_secs(15);
const STOP_TIMEOUT: Duration = Duration::from_secs(8);
const POLL_EVERY: Duration = Duration::from_millis(25);
/// The folder through which `console.lua` gets commands, and `lease.lua` its lease.
const CONSOLE: &str = "world/charter";
const LEASE: &str = "lease";
/// A shorter lease could run out between two renewals on a busy host.
const LEASE_SECONDS_MIN: u32 = 10;
const OWN_MOD: &str = concat!(include_str!("console.lua"), include_str!("lease.lua"));

pub(crate) struct Game {
    process: Process,
    pub(crate) address: SocketAddr,
    console: PathBuf,
}

impl Game {
    /// Starts the game in a server's folder, and waits until it answers.
    pub(crate) async fn start(
        folder: &Path,
        host: &HostSettings,
        port: u16,
        settings: &ServerSettings,
    ) -> Result<Self> {
        let world = folder.join("world");
        let config = folder.join("minetest.conf");
        let address = host.address;
        let console = folder.join(CONSOLE);
        if_found(fs::remove_dir_all(&console))?;
        write_atomically(&console.join(LEASE), b"")?;
        write_atomically(&world.join("worldmods/charter/init.lua"), OWN_MOD.as_bytes())?;
        write_atomically(&world.join("worldmods/charter/mod.conf"), b"name = charter\n")?;
        let network =
            format!("bind_address = {address}\nport = {port}\nipv6_server = {}\n", address.is_ipv6());
        let lease =
            format!("charter_unsupervised_seconds = {}\n", host.unsupervised_seconds.max(LEASE_SECONDS_MIN));
        fs::write(
            &config,
            network + &lease + "name = charter\nserver_announce = false\n" + &settings.lines(),
        )?;
        if_found(fs::rename(folder.join("log"), folder.join("log.1")))?;
        if host.program.is_absolute() && !host.program.exists() {
            return Err(failed("the game is not on this host: install the package `minetest-server`"));
        }
        let address = SocketAddr::new(address, port);
        let mut game = Self { process: Process::spawn(folder, host, address)?, address, console };
        if let Err(error) = game.command("status").await {
            game.kill().await?;
            return Err(error);
        }
        Ok(game)
    }

    /// Takes over the game that an earlier supervisor has left running.
    pub(crate) fn find(folder: &Path) -> io::Result<Option<Self>> {
        let Some(process) = Process::find(folder)? else { return Ok(None) };
        // That supervisor may have died during a backup.
        process.signal(Signal::CONT)?;
        Ok(Some(Self { address: process.address()?, process, console: folder.join(CONSOLE) }))
    }

    /// It writes in place, which needs no room on the disk.
    pub(crate) fn renew_lease(folder: &Path) -> io::Result<()> {
        let lease = if_found(File::options().write(true).open(folder.join(CONSOLE).join(LEASE)))?;
        lease.map_or(Ok(()), |mut lease| lease.write_all(Uuid::new_v4().as_bytes()))
    }

    pub(crate) fn is_running(&mut self) -> bool {
        self.process.is_running()
    }

    /// Runs a chat command, and returns its result as JSON.
    pub(crate) async fn command(&mut self, line: &str) -> Result<Vec<u8>> {
        // A counter could meet the reply to a command of an earlier supervisor.
        let number = Uuid::new_v4();
        write_atomically(&self.console.join("command"), format!("{number}\n{line}").as_bytes())?;
        let reply = self.console.join(format!("reply{number}"));
        let began = Instant::now();
        while self.is_running() && began.elapsed() < REPLY_TIMEOUT {
            if let Some(result) = if_found(fs::read(&reply))? {
                fs::remove_file(reply)?;
                return Ok(result);
            }
            sleep(POLL_EVERY).await;
        }
        Err(failed("the game does not answer; its console may show why"))
    }

    pub(crate) fn pause(&mut self) -> Result {
        if !self.process.signal(Signal::STOP)? && self.is_running() {
            return Err(failed("the game can't be paused from this machine: restart it first"));
        }
        Ok(())
    }

    pub(crate) fn resume(&self) -> io::Result<()> {
        self.process.signal(Signal::CONT).map(drop)
    }

    /// Lets the game save its world and exit. One that takes too long is killed.
    pub(crate) async fn stop(&mut self) -> io::Result<()> {
        if !self.process.signal(Signal::TERM)? {
            if_found(fs::remove_file(self.console.join(LEASE)))?;
        }
        if self.ends_in_time().await { Ok(()) } else { self.kill().await }
    }

    async fn kill(&mut self) -> io::Result<()> {
        self.process.signal(Signal::KILL)?;
        if self.ends_in_time().await { Ok(()) } else { Err(io::Error::other("the game does not end")) }
    }

    async fn ends_in_time(&mut self) -> bool {
        let began = Instant::now();
        while began.elapsed() < STOP_TIMEOUT {
            let has_ended = !self.is_running();
            // Also after the end: a killed process may release its lock just before its port.
            sleep(POLL_EVERY).await;
            if has_ended {
                return true;
            }
        }
        false
    }
}

fn failed(detail: &str) -> Error {
    Error::refused(502, "game_failed", detail)
}

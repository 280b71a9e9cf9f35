//! One process of the game.

use super::files::write_atomically;
use crate::settings::{HostSettings, ServerSettings, if_found};
use charter_module_sdk::{Error, Result};
use rustix::process::{Pid, Signal, kill_process};
use std::{
    fs::{self, File},
    io,
    net::SocketAddr,
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};
use tokio::{
    process::{Child, Command},
    time::{Instant, sleep, timeout},
};

/// A restart takes at most both, which is less than a request may.
const REPLY_TIMEOUT: Duration = Duration::from_secs(15);
const STOP_TIMEOUT: Duration = Duration::from_secs(8);
const POLL_EVERY: Duration = Duration::from_millis(25);

pub(crate) struct Game {
    child: Child,
    pub(crate) address: SocketAddr,
    /// The folder through which `console.lua` gets commands.
    console: PathBuf,
    sent_commands: u64,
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
        let console = world.join("charter");
        if_found(fs::remove_dir_all(&console))?;
        write_atomically(&world.join("worldmods/charter/init.lua"), include_bytes!("console.lua"))?;
        write_atomically(&world.join("worldmods/charter/mod.conf"), b"name = charter\n")?;
        let network =
            format!("bind_address = {address}\nport = {port}\nipv6_server = {}\n", address.is_ipv6());
        fs::write(&config, network + "name = charter\nserver_announce = false\n" + &settings.lines())?;
        if_found(fs::rename(folder.join("log"), folder.join("log.1")))?;
        let log = File::options().create(true).append(true).open(folder.join("log"))?;
        if host.program.is_absolute() && !host.program.exists() {
            return Err(failed("the game is not on this host: install the package `minetest-server`"));
        }
        // The shell counts memory in KiB, and files in blocks of 512 bytes.
        let memory = u64::from(host.memory_mib) * 1_024;
        let file = u64::from(host.file_mib) * 2_048;
        let child = Command::new("/bin/sh")
            .args([
                "-c",
                &format!(r#"ulimit -c 0 && ulimit -d {memory} && ulimit -f {file} && exec "$0" "$@""#),
            ])
            .arg(&host.program)
            .args([Path::new("--config"), &config, Path::new("--world"), &world])
            .args(["--gameid", &host.game, "--logfile", ""])
            .env_clear()
            .env("HOME", folder)
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .kill_on_drop(true)
            .spawn()?;
        let mut game = Self { child, address: (address, port).into(), console, sent_commands: 0 };
        game.command("status").await?;
        Ok(game)
    }

    pub(crate) fn is_running(&mut self) -> bool {
        matches!(self.child.try_wait(), Ok(None))
    }

    /// Runs a chat command, and returns its result as JSON.
    pub(crate) async fn command(&mut self, line: &str) -> Result<Vec<u8>> {
        self.sent_commands += 1;
        write_atomically(
            &self.console.join("command"),
            format!("{}\n{line}", self.sent_commands).as_bytes(),
        )?;
        let reply = self.console.join(format!("reply{}", self.sent_commands));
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

    /// A child that was reaped has no id, so no other process can get the signal.
    pub(crate) fn signal(&self, signal: Signal) -> io::Result<()> {
        let id = self.child.id().and_then(|id| Pid::from_raw(id.try_into().ok()?));
        Ok(id.map_or(Ok(()), |id| kill_process(id, signal))?)
    }

    /// Lets the game save its world and exit. One that takes too long is killed.
    pub(crate) async fn stop(mut self) -> io::Result<()> {
        self.signal(Signal::TERM)?;
        match timeout(STOP_TIMEOUT, self.child.wait()).await {
            Ok(exited) => exited.map(drop),
            Err(_) => self.child.kill().await,
        }
    }
}

fn failed(detail: &str) -> Error {
    Error::refused(502, "game_failed", detail)
}

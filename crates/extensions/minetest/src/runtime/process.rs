//! The process of a game. It outlives its supervisor, and the next one finds it again.
//!
//! It inherits a lock on a file in its server's folder. So it runs exactly as long as the file is locked, whatever has
//! crashed, and no second game opens the same world. The file has two lines: its address, and its process id.

use crate::settings::{HostSettings, if_found};
use rustix::process::{Pid, Signal, kill_process_group};
use std::{
    fs::{self, File},
    io::{self, Write},
    net::SocketAddr,
    os::unix::fs::{FileExt, MetadataExt},
    path::Path,
};
use tokio::process::{Child, Command};

const LOCK: &str = "game.lock";
const LOCK_BYTES_MAX: usize = 128;
/// Not stdin, which a wrapper of the game may replace.
const LOCK_DESCRIPTOR: u8 = 9;

pub(crate) struct Process {
    /// A descriptor of the file that does not hold its lock.
    lock: File,
    /// Only the supervisor that started it has this.
    child: Option<Child>,
}

impl Process {
    pub(crate) fn spawn(folder: &Path, host: &HostSettings, address: SocketAddr) -> io::Result<Self> {
        let mut held = File::options().create(true).append(true).open(folder.join(LOCK))?;
        held.try_lock()?;
        held.set_len(0)?;
        writeln!(held, "{address}")?;
        let lock = File::open(folder.join(LOCK))?;
        let log = File::options().create(true).append(true).open(folder.join("log"))?;
        // The shell counts memory in KiB, and files in blocks of 512 bytes.
        let memory = u64::from(host.memory_mib) * 1_024;
        let file = u64::from(host.file_mib) * 2_048;
        let script = [
            // A game that is paused for a backup gets SIGHUP if its supervisor dies.
            "trap '' HUP",
            &format!("exec {LOCK_DESCRIPTOR}>&0 </dev/null && echo $$ >&{LOCK_DESCRIPTOR}"),
            &format!("ulimit -c 0 && ulimit -d {memory} && ulimit -f {file}"),
            r#"exec "$0" "$@""#,
        ];
        let child = Command::new("/bin/sh")
            .args(["-c", &script.join(" && ")])
            .arg(&host.program)
            .args([Path::new("--config"), &folder.join("minetest.conf")])
            .args([Path::new("--world"), &folder.join("world")])
            .args(["--gameid", &host.game, "--logfile", ""])
            .env_clear()
            .env("HOME", folder)
            .stdin(held)
            .stdout(log.try_clone()?)
            .stderr(log)
            // The supervisor's own group ends with it.
            .process_group(0)
            .spawn()?;
        Ok(Self { lock, child: Some(child) })
    }

    /// Returns the game that an earlier supervisor has left running in a server's folder.
    pub(crate) fn find(folder: &Path) -> io::Result<Option<Self>> {
        let Some(lock) = if_found(File::open(folder.join(LOCK)))? else { return Ok(None) };
        let mut process = Self { lock, child: None };
        Ok(process.is_running().then_some(process))
    }

    pub(crate) fn address(&self) -> io::Result<SocketAddr> {
        self.line(0)?.parse().map_err(io::Error::other)
    }

    /// In doubt it runs, so that no second game is started.
    pub(crate) fn is_running(&mut self) -> bool {
        self.child.as_mut().is_some_and(|child| matches!(child.try_wait(), Ok(None)))
            || self.lock.try_lock_shared().is_err()
            || self.lock.unlock().is_err()
    }

    /// Returns whether the signal was sent. It is not if the game has ended, or runs on another machine.
    pub(crate) fn signal(&self, signal: Signal) -> io::Result<bool> {
        let Some(id) = self.id()?.and_then(|id| Pid::from_raw(id.try_into().ok()?)) else { return Ok(false) };
        match kill_process_group(id, signal) {
            Ok(()) => Ok(true),
            Err(rustix::io::Errno::SRCH) => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    /// A recorded id counts only while its process has the lock file open, because ids are used again.
    fn id(&self) -> io::Result<Option<u32>> {
        if let Some(id) = self.child.as_ref().and_then(Child::id) {
            return Ok(Some(id));
        }
        let Ok(id) = self.line(1)?.parse::<u32>() else { return Ok(None) };
        let lock = self.lock.metadata()?;
        let open = fs::metadata(format!("/proc/{id}/fd/{LOCK_DESCRIPTOR}"));
        Ok(open.is_ok_and(|open| open.dev() == lock.dev() && open.ino() == lock.ino()).then_some(id))
    }

    fn line(&self, index: usize) -> io::Result<String> {
        let mut bytes = vec![0; LOCK_BYTES_MAX];
        let count = self.lock.read_at(&mut bytes, 0)?;
        bytes.truncate(count);
        Ok(String::from_utf8_lossy(&bytes).lines().nth(index).unwrap_or_default().to_owned())
    }
}

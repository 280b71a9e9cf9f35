//! A child process that leaves nothing behind: no descendant and no socket, even if this process is killed.
//!
//! The child joins the process group of a shell that waits on a pipe from this process. When the pipe closes, the shell
//! kills the group. The shell is reaped only after the last signal to the group, so its id can't be another group's.

use rustix::process::{Pid, Signal, kill_process_group};
use std::{fs::Permissions, io, os::unix::fs::PermissionsExt, path::Path, process::Stdio, time::Duration};
use tempfile::TempDir;
use tokio::process::{Child, Command};

const WATCHDOG: &str = r#"trap '' HUP INT TERM; read -r _; command -p rm -rf -- "$1"; kill -s KILL 0"#;
/// A program that was just written counts as busy while a child of another thread still has the descriptor.
const BUSY_RETRIES: u32 = 20;
const BUSY_PAUSE: Duration = Duration::from_millis(25);

/// A process group, with a private temporary folder. Dropping it kills all its processes.
pub(crate) struct ProcessGroup {
    watchdog: Child,
    folder: TempDir,
}

impl ProcessGroup {
    pub(crate) fn new() -> io::Result<Self> {
        let folder = tempfile::Builder::new()
            .prefix("plugin-")
            .permissions(Permissions::from_mode(0o700))
            .tempdir()?;
        let watchdog = Command::new("/bin/sh")
            .args(["-c", WATCHDOG, "plugin-watchdog"])
            .arg(folder.path())
            .env_clear()
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .process_group(0)
            .spawn()?;
        Ok(Self { watchdog, folder })
    }

    pub(crate) fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Returns `None` once the watchdog is reaped.
    fn id(&self) -> Option<i32> {
        self.watchdog.id()?.try_into().ok()
    }

    pub(crate) async fn spawn(&self, command: &mut Command) -> io::Result<Child> {
        command.process_group(self.id().ok_or(io::ErrorKind::NotFound)?).kill_on_drop(true);
        for _ in 0..BUSY_RETRIES {
            match command.spawn() {
                Err(error) if error.kind() == io::ErrorKind::ExecutableFileBusy => {
                    tokio::time::sleep(BUSY_PAUSE).await
                }
                result => return result,
            }
        }
        command.spawn()
    }

    fn kill(&self) {
        if let Some(group) = self.id().and_then(Pid::from_raw)
            && let Err(error) = kill_process_group(group, Signal::KILL)
        {
            tracing::warn!(%error, "the processes of a plugin can't be ended");
        }
    }

    /// Kills the group, and reaps the watchdog and the child. The child may have left the group.
    pub(crate) async fn end(mut self, child: &mut Child) {
        self.kill();
        if let Err(error) = child.kill().await.and(self.watchdog.wait().await) {
            tracing::warn!(%error, "the process of a plugin can't be reaped");
        }
    }
}

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        self.kill();
    }
}

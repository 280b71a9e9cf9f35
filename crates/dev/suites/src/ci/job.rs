//! A command that can be ended together with all processes that it has started.

use anyhow::Context;
use std::{
    os::unix::process::CommandExt,
    process::{Child, Command, Stdio},
    thread,
    time::{Duration, Instant},
};

/// Runs its arguments, and ends its whole process group when its input is closed. That also happens if this program is
/// interrupted or killed, so no suite outlives it.
const WATCHED: &str = r#"exec 3<&0 </dev/null; (read -r _ <&3; kill -s TERM 0) & exec "$@" 3<&-"#;

pub(super) struct Job(Child);

impl Job {
    pub(super) fn start(command: &Command) -> anyhow::Result<Self> {
        let mut watched = Command::new("sh");
        watched.args(["-c", WATCHED, "sh"]).arg(command.get_program()).args(command.get_args());
        let child = watched.process_group(0).stdin(Stdio::piped()).spawn();
        Ok(Self(child.with_context(|| format!("start {command:?}"))?))
    }

    /// Returns whether the command was done before the deadline.
    pub(super) fn wait_until(&mut self, deadline: Instant) -> anyhow::Result<bool> {
        while self.0.try_wait()?.is_none() {
            if Instant::now() >= deadline {
                return Ok(false);
            }
            thread::sleep(Duration::from_millis(200));
        }
        Ok(true)
    }

    /// Ends the processes that are still running.
    pub(super) fn end(mut self) -> anyhow::Result<()> {
        drop(self.0.stdin.take());
        if !self.wait_until(Instant::now() + Duration::from_secs(30))? {
            self.0.kill()?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;

    fn wait_for(file: &Path) {
        let deadline = Instant::now() + Duration::from_secs(60);
        while !file.exists() {
            assert!(Instant::now() < deadline, "{} does not appear", file.display());
            thread::sleep(Duration::from_millis(20));
        }
    }

    #[test]
    fn command_that_is_done_in_time_is_not_ended() {
        let mut job = Job::start(&Command::new("true")).unwrap();
        assert!(job.wait_until(Instant::now() + Duration::from_secs(60)).unwrap());
        job.end().unwrap();
    }

    #[test]
    fn late_command_is_ended_with_the_processes_that_it_started() {
        let folder = tempfile::tempdir().unwrap();
        let script = r#"cd "$0"; (trap ': >ended; exit' TERM; : >started; sleep 100 & wait) & wait"#;
        let mut job = Job::start(Command::new("sh").args(["-c", script]).arg(folder.path())).unwrap();
        wait_for(&folder.path().join("started"));
        assert!(!job.wait_until(Instant::now()).unwrap());
        job.end().unwrap();
        wait_for(&folder.path().join("ended"));
    }
}

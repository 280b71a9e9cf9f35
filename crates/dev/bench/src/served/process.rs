//! A server in a child process, which ends with the measurement.

use super::client::Client;
use anyhow::{Context, bail, ensure};
use std::{
    process::{Child, Command, Stdio},
    time::{Duration, Instant},
};
use tempfile::NamedTempFile;

const READY_TIMEOUT: Duration = Duration::from_secs(600);
const READY_POLL: Duration = Duration::from_millis(5);
/// A server is idle if it uses at most so many hundredths of a processor second in this time.
const IDLE_TICKS_MAX: u64 = 3;
const IDLE_TIME: Duration = Duration::from_secs(1);

/// A running server on loopback. It is killed when this is dropped.
pub(super) struct Process {
    child: Child,
    output: NamedTempFile,
    pub(super) port: u16,
    /// The nanoseconds from its start to its first successful response.
    pub(super) ready_after: f64,
}

impl Process {
    /// Starts a server, and waits until a request to its port succeeds.
    pub(super) fn start(command: &mut Command, port: u16, probe: &[u8]) -> anyhow::Result<Self> {
        let output = NamedTempFile::new()?;
        let file = output.as_file();
        command.stdin(Stdio::null()).stdout(file.try_clone()?).stderr(file.try_clone()?);
        let started = Instant::now();
        let child = command.spawn().with_context(|| format!("start {}", command.get_program().display()))?;
        let mut process = Self { child, output, port, ready_after: 0.0 };
        while let Err(error) = Client::connect(port).and_then(|mut client| client.ask(probe)) {
            if process.child.try_wait()?.is_some() || started.elapsed() > READY_TIMEOUT {
                bail!("a server did not become ready ({error:#}):\n{}", process.output()?);
            }
            std::thread::sleep(READY_POLL);
        }
        process.ready_after = started.elapsed().as_nanos() as f64;
        Ok(process)
    }

    /// Waits for the end of what a server does after its start: it verifies its whole log.
    pub(super) fn wait_until_idle(&self) -> anyhow::Result<()> {
        let started = Instant::now();
        loop {
            let before = self.processor_ticks()?;
            std::thread::sleep(IDLE_TIME);
            if self.processor_ticks()? - before <= IDLE_TICKS_MAX {
                return Ok(());
            }
            ensure!(started.elapsed() < READY_TIMEOUT, "a server did not become idle");
        }
    }

    /// Returns the processor time that it has used, in nanoseconds. A tick is a hundredth of a second.
    pub(super) fn processor_nanos(&self) -> anyhow::Result<f64> {
        Ok(self.processor_ticks()? as f64 * 1e7)
    }

    /// Returns the memory that it occupies now without its mapped files, in bytes.
    pub(super) fn anonymous_bytes(&self) -> anyhow::Result<f64> {
        Ok(crate::child::memory_bytes(self.child.id(), "RssAnon:")? as f64)
    }

    fn processor_ticks(&self) -> anyhow::Result<u64> {
        let status = std::fs::read_to_string(format!("/proc/{}/stat", self.child.id()))?;
        let (_, after_name) = status.rsplit_once(") ").context("a process has a name")?;
        // `utime` and `stime` of proc_pid_stat(5).
        let in_program_and_kernel = after_name.split(' ').skip(11).take(2);
        Ok(in_program_and_kernel.map(str::parse::<u64>).sum::<Result<u64, _>>()?)
    }

    /// Returns the most memory that it has occupied, in bytes.
    pub(super) fn peak_bytes(&self) -> anyhow::Result<f64> {
        Ok(crate::child::memory_bytes(self.child.id(), "VmHWM:")? as f64)
    }

    /// Returns the memory that it occupies now, in bytes.
    pub(super) fn resident_bytes(&self) -> anyhow::Result<f64> {
        Ok(crate::child::memory_bytes(self.child.id(), "VmRSS:")? as f64)
    }

    /// Returns what it has written.
    pub(super) fn output(&self) -> anyhow::Result<String> {
        Ok(std::fs::read_to_string(self.output.path())?)
    }

    /// Asks it to end, and waits for that.
    pub(super) fn stop(mut self) -> anyhow::Result<()> {
        charter_test_services::signal(self.child.id(), "TERM")?;
        ensure!(self.child.wait()?.success(), "a server ended with an error:\n{}", self.output()?);
        Ok(())
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // Both fail only if it has ended already.
        drop(self.child.kill());
        drop(self.child.wait());
    }
}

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

    /// Returns the most memory that it has occupied, in bytes.
    pub(super) fn peak_bytes(&self) -> anyhow::Result<f64> {
        Ok(crate::child::memory_bytes(self.child.id(), "VmHWM:")? as f64)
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

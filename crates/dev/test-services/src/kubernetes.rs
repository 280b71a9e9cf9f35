//! A Kubernetes control plane without nodes: etcd, the API server and the controller manager.

use crate::{
    process::free_port,
    tool::{Tool, checkout, path_with_tools},
};
use anyhow::{Context, ensure};
use std::{
    io::{BufRead, BufReader, Write},
    path::{Path, PathBuf},
    process::{Child, ChildStdout, Command, Stdio},
};

/// A cluster for one test. It stops when this is dropped, or when this process ends.
pub struct Kubernetes {
    script: Child,
    answers: BufReader<ChildStdout>,
    folder: tempfile::TempDir,
}

impl Kubernetes {
    /// Starts a cluster and waits until it is ready.
    ///
    /// # Errors
    /// Fails if it does not start.
    pub fn start() -> anyhow::Result<Self> {
        Tool::KUBERNETES.require()?;
        let folder = tempfile::Builder::new().prefix("charter-kubernetes-").tempdir()?;
        let mut script = Command::new(checkout().join("tests/tools/kube-up.sh"))
            .arg(folder.path())
            .arg(free_port()?.to_string())
            .env("PATH", path_with_tools())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let answers = BufReader::new(script.stdout.take().context("the script has no stdout")?);
        let mut cluster = Self { script, answers, folder };
        cluster.wait_until_ready()?;
        Ok(cluster)
    }

    /// The folder with its certificates. The API server uses an `authorization.yaml` there from its next start.
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// The kubeconfig of `admin`, `alice` or `bob`.
    pub fn kubeconfig(&self, user: &str) -> PathBuf {
        self.folder().join(format!("{user}.kubeconfig"))
    }

    /// Kills or starts a part, and waits for that: `stop api`, `start api`, `stop controllers`, `start controllers`.
    ///
    /// # Errors
    /// Fails if the part does not start.
    pub fn control(&mut self, command: &str) -> anyhow::Result<()> {
        writeln!(self.script.stdin.as_mut().context("the script has no stdin")?, "{command}")?;
        self.wait_until_ready()
    }

    fn wait_until_ready(&mut self) -> anyhow::Result<()> {
        let mut line = String::new();
        self.answers.read_line(&mut line)?;
        ensure!(line == "ready\n", "the cluster did not start: its log is above");
        Ok(())
    }
}

impl Drop for Kubernetes {
    fn drop(&mut self) {
        // Waiting closes stdin, which ends the script. It fails only if the script has been waited for already.
        drop(self.script.wait());
    }
}

//! A Kubernetes control plane without nodes: etcd, the API server and the controller manager.

use crate::{find::checkout, process::free_port};
use anyhow::{Context, ensure};
use std::{
    ffi::OsString,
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

/// Returns a `PATH` that also has what `make kubernetes-tools` installs, and the programs of administrators.
pub fn path_with_tools() -> OsString {
    let mut path = checkout().join("target/tools/kubernetes/bin:").into_os_string();
    path.push(std::env::var_os("PATH").unwrap_or_default());
    path.push(":/usr/sbin");
    path
}

/// Returns whether programs are installed. If one is not, it says that the test is skipped.
///
/// # Errors
/// Fails instead in CI, where nothing may be skipped.
#[expect(clippy::print_stderr, reason = "a skipped test has to say so")]
pub fn are_installed(programs: &[&str], how_to_install: &str) -> anyhow::Result<bool> {
    let exists =
        |name: &&str| std::env::split_paths(&path_with_tools()).any(|folder| folder.join(name).is_file());
    let Some(missing) = programs.iter().find(|name| !exists(name)) else { return Ok(true) };
    let message = format!("`{missing}` is missing: install it with `{how_to_install}`");
    ensure!(std::env::var("CI").as_deref() != Ok("true"), message);
    eprintln!("NOT TESTED: {message}");
    Ok(false)
}

impl Kubernetes {
    /// Starts a cluster and waits until it is ready. Returns `None` if the programs are not installed.
    ///
    /// # Errors
    /// Fails if it does not start.
    pub fn start() -> anyhow::Result<Option<Self>> {
        let programs = ["etcd", "kube-apiserver", "kube-controller-manager", "kubectl"];
        if !are_installed(&programs, "make kubernetes-tools")? {
            return Ok(None);
        }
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
        Ok(Some(cluster))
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

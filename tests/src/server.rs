//! A server process: how tests start, pause and stop it, and sign in.

use crate::{Caller, Installation, Response, caller::client, eventually};
use anyhow::{Context, bail, ensure};
use charter_test_services::signal;
use reqwest::Method;
use serde_json::json;
use std::{
    io::{BufRead, BufReader},
    process::{Child, Command, ExitStatus, Stdio},
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

/// How long a server may take to start.
const READY_SECONDS_MAX: u64 = 60;
/// How long a line may take to appear in the output.
const OUTPUT_SECONDS_MAX: u64 = 60;
/// The username of the first administrator.
pub const ADMIN: &str = "ada";
/// The password of the first administrator.
pub const PASSWORD: &str = "correct horse battery staple";

/// A server process. It is killed when this is dropped.
pub struct Server {
    child: Child,
    /// The URL it listens on, `http://127.0.0.1:PORT`.
    pub url: String,
    /// The setup code it printed, if the installation has no administrator yet.
    pub setup_code: Option<String>,
    output: Arc<Mutex<String>>,
    is_output_read: Arc<AtomicBool>,
}

impl Server {
    /// Starts a server on an installation and waits until it is ready.
    ///
    /// # Errors
    /// Fails if the server exits, or is not ready in time. The error has its output.
    pub async fn start(installation: &Installation) -> anyhow::Result<Self> {
        Self::start_nth(installation, 0, 0).await
    }

    /// Starts one of several servers and waits until it is ready. Each has a separate number, data folder and port.
    /// Port 0 takes a free one.
    ///
    /// # Errors
    /// Fails if the server exits, or is not ready in time. The error has its output.
    pub async fn start_nth(installation: &Installation, number: usize, port: u16) -> anyhow::Result<Self> {
        let mut server = Self::spawn(installation.command_for_server(number)?, port)?;
        server.wait_for_probe("/readyz").await?;
        Ok(server)
    }

    /// Starts a server that may not become ready, and waits until it answers.
    ///
    /// # Errors
    /// Fails if the server exits, or does not answer in time. The error has its output.
    pub async fn start_unready(installation: &Installation) -> anyhow::Result<Self> {
        Self::start_command(installation.command()?, 0).await
    }

    /// Starts a prepared program as a server that may not become ready, and waits until it answers.
    ///
    /// # Errors
    /// Fails if the server exits, or does not answer in time. The error has its output.
    pub async fn start_command(command: Command, port: u16) -> anyhow::Result<Self> {
        let mut server = Self::spawn(command, port)?;
        server.wait_for_probe("/healthz").await?;
        Ok(server)
    }

    /// Waits until a probe succeeds.
    async fn wait_for_probe(&mut self, probe: &str) -> anyhow::Result<()> {
        let deadline = Instant::now() + Duration::from_secs(READY_SECONDS_MAX);
        let http = client();
        while self.url.is_empty() || !probe_succeeds(&http, &self.url, probe).await {
            if let Some(status) = self.child.try_wait()? {
                bail!("the server exited with {status}:\n{}", self.output());
            }
            ensure!(Instant::now() < deadline, "the server does not answer {probe}:\n{}", self.output());
            tokio::time::sleep(Duration::from_millis(5)).await;
            self.read_banner();
        }
        Ok(())
    }

    fn spawn(mut command: Command, port: u16) -> anyhow::Result<Self> {
        let mut child = command
            .args(["serve", "--listen", &format!("127.0.0.1:{port}")])
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()?;
        let output = Arc::new(Mutex::new(String::new()));
        let is_output_read = Arc::new(AtomicBool::new(true));
        let pipes: [Option<Box<dyn std::io::Read + Send>>; 2] = [
            child.stdout.take().map(|pipe| Box::new(pipe) as _),
            child.stderr.take().map(|pipe| Box::new(pipe) as _),
        ];
        for pipe in pipes.into_iter().flatten() {
            let output = Arc::clone(&output);
            let is_read = Arc::clone(&is_output_read);
            std::thread::spawn(move || {
                for line in BufReader::new(pipe).lines().map_while(Result::ok) {
                    while !is_read.load(Ordering::Relaxed) {
                        std::thread::sleep(Duration::from_millis(20));
                    }
                    let mut output = output.lock().unwrap_or_else(PoisonError::into_inner);
                    output.push_str(&line);
                    output.push('\n');
                }
            });
        }
        Ok(Self { child, url: String::new(), setup_code: None, output, is_output_read })
    }

    fn read_banner(&mut self) {
        let printed = self.output();
        let after = |marker: &str| {
            let rest = printed.split_once(marker)?.1;
            rest.split_whitespace().next().map(str::to_owned)
        };
        if let Some(address) = after("http://127.0.0.1:") {
            self.url =
                format!("http://127.0.0.1:{}", address.trim_end_matches(|c: char| !c.is_ascii_digit()));
        }
        self.setup_code = after("setup code:");
    }

    /// The output of the server so far, on stdout and stderr.
    pub fn output(&self) -> String {
        self.output.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Waits until the server has printed a text, and returns its output so far. The server writes its log in the
    /// background, so a line can arrive after the response that it describes.
    ///
    /// # Errors
    /// Fails if the text does not appear in time. The error has the output of the server.
    pub async fn wait_for_output(&self, text: &str) -> anyhow::Result<String> {
        let what = format!("the server prints `{text}`");
        eventually(&what, OUTPUT_SECONDS_MAX, async || self.output().contains(text))
            .await
            .with_context(|| self.output())?;
        Ok(self.output())
    }

    /// Stops reading the server's output, as a log collector that hangs, or continues.
    pub fn set_output_read(&self, is_read: bool) {
        self.is_output_read.store(is_read, Ordering::Relaxed);
    }

    /// How the process has exited, or `None` while it runs.
    ///
    /// # Errors
    /// Fails if the system does not say.
    pub fn exit_status(&mut self) -> anyhow::Result<Option<ExitStatus>> {
        Ok(self.child.try_wait()?)
    }

    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Kills the process (SIGKILL). As in a crash, it can't finish anything.
    ///
    /// # Errors
    /// Fails if the process can't be killed.
    pub fn kill(mut self) -> anyhow::Result<()> {
        self.child.kill()?;
        self.child.wait()?;
        Ok(())
    }

    /// Stops the server gracefully (SIGTERM) and waits until it has exited.
    ///
    /// # Errors
    /// Fails if the server exits with an error.
    pub fn stop(mut self) -> anyhow::Result<()> {
        signal(self.pid(), "TERM")?;
        let status = self.child.wait()?;
        ensure!(status.success(), "the server exited with {status}:\n{}", self.output());
        Ok(())
    }

    /// Pauses the process (SIGSTOP), whatever it is doing.
    ///
    /// # Errors
    /// Fails if the process has exited.
    pub fn pause(&self) -> anyhow::Result<()> {
        signal(self.pid(), "STOP")
    }

    /// Resumes the process (SIGCONT).
    ///
    /// # Errors
    /// Fails if the process has exited.
    pub fn resume(&self) -> anyhow::Result<()> {
        signal(self.pid(), "CONT")
    }

    /// Waits until the server reports that it is ready, or that it is not.
    ///
    /// # Errors
    /// Fails if it does not within `seconds_max`. The error has the output of the server.
    pub async fn wait_for_readiness(&self, ready: bool, seconds_max: u64) -> anyhow::Result<()> {
        let http = client();
        let what = if ready { "the server is ready" } else { "the server is not ready" };
        eventually(what, seconds_max, async || probe_succeeds(&http, &self.url, "/readyz").await == ready)
            .await
            .with_context(|| self.output())
    }

    /// Creates the first administrator and signs them in.
    ///
    /// # Errors
    /// Fails if the server refuses.
    pub async fn set_up(&self) -> anyhow::Result<Caller> {
        let code = self.setup_code.clone().with_context(|| format!("no setup code:\n{}", self.output()))?;
        let anonymous = Caller::new(&self.url, None);
        let body = json!({"code": code, "username": ADMIN, "password": PASSWORD});
        anonymous.post("/api/v1/setup", &body).await?.expect(201).with_context(|| self.output())?;
        self.sign_in(ADMIN, PASSWORD).await
    }

    /// Signs a user in. A password that another user set must be changed first: it is changed to a temporary one and
    /// back.
    ///
    /// # Errors
    /// Fails if the server refuses.
    pub async fn sign_in(&self, username: &str, password: &str) -> anyhow::Result<Caller> {
        let caller = |response: &Response| {
            let secret = response.text("secret").context("no secret in the response")?;
            anyhow::Ok(Caller::new(&self.url, Some(secret.to_owned())))
        };
        let anonymous = Caller::new(&self.url, None);
        let body = json!({"username": username, "password": password});
        let response =
            anonymous.post("/api/v1/session", &body).await?.expect(201).with_context(|| self.output())?;
        let mut signed_in = caller(&response)?;
        if response.body.get("must_change_password").is_some_and(|must| must == true) {
            let temporary = format!("{password}, temporarily");
            for (current, new) in [(password, temporary.as_str()), (&temporary, password)] {
                let change = signed_in.request(Method::PUT, "/api/v1/user/me/password");
                let change = change.json(&json!({"current": current, "new": new}));
                let change = change.header("prefer", "return=representation");
                signed_in = caller(&signed_in.send(change).await?.expect(200)?)?;
            }
        }
        Ok(signed_in)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // This fails if the process has exited already.
        let _ = self.child.kill();
        let _ = self.child.wait();
        self.set_output_read(true);
        // A killed process leaves these behind if it had libfaketime. Otherwise they don't exist.
        for name in ["faketime_shm", "sem.faketime_sem"] {
            let _ = std::fs::remove_file(format!("/dev/shm/{name}_{}", self.pid()));
        }
    }
}

async fn probe_succeeds(http: &reqwest::Client, url: &str, probe: &str) -> bool {
    http.get(format!("{url}{probe}")).send().await.is_ok_and(|response| response.status().is_success())
}

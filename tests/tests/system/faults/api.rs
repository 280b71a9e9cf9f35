//! The requests of the run. Each response is entered in the record, or compared with it.

use super::{invariant::Invariant, record::Record};
use anyhow::{Context, anyhow, ensure};
use charter_control::{Clock, SystemClock};
use charter_events::Timestamp;
use charter_tests::{Caller, Response};
use reqwest::Method;
use serde_json::{Value, json};
use std::{
    sync::{
        Mutex, MutexGuard,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

/// The names of all commands begin with this.
pub(super) const COMMAND_PREFIX: &str = "command-";
/// The permission that is given, revoked and checked.
pub(super) const PERMISSION: &str = "core.user.read";
/// A group that has the permission.
pub(super) const GROUP: &str = "readers";
/// How long anything may take that has to happen. It is no promise: the machine may be busy.
pub(super) const TIMEOUT: Duration = Duration::from_secs(90);
/// How long a client waits for one server.
const RESPONSE_WAIT: Duration = Duration::from_secs(3);
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// Repeats an attempt until it succeeds. After [`TIMEOUT`], returns its last error.
pub(super) async fn patiently<T>(
    what: &str,
    mut attempt: impl AsyncFnMut() -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        match attempt().await {
            Ok(value) => return Ok(value),
            Err(error) if Instant::now() >= deadline => {
                return Err(error.context(format!("not within {TIMEOUT:?}: {what}")));
            }
            Err(_) => tokio::time::sleep(RETRY_PAUSE).await,
        }
    }
}

/// The time of this process, whose clock no fault touches.
pub(super) fn true_time() -> Timestamp {
    SystemClock.now()
}

/// A request that changes something. Its name is its idempotency key, and identifies it in the log as its reason.
pub(super) struct Command {
    pub(super) name: String,
    method: Method,
    path: String,
    body: Option<Value>,
    /// What was acknowledged before the command was made.
    version_min: u64,
}

/// A server's answer to a check.
#[derive(Debug)]
pub(super) struct Decision {
    pub(super) allowed: bool,
    pub(super) version: u64,
    pub(super) at: Timestamp,
}

/// The administrator at each server, and the record of what they were told.
pub(super) struct Api {
    pub(super) admins: Vec<Caller>,
    record: Mutex<Record>,
    commands: AtomicU64,
}

impl Api {
    pub(super) fn new(admins: Vec<Caller>) -> Self {
        Self { admins, record: Mutex::default(), commands: AtomicU64::new(0) }
    }

    pub(super) fn record(&self) -> MutexGuard<'_, Record> {
        self.record.lock().unwrap()
    }

    /// Prepares a command. The path begins after `/api/v1`.
    pub(super) fn command(&self, method: Method, path: &str, body: Option<Value>) -> Command {
        let name = format!("{COMMAND_PREFIX}{}", self.commands.fetch_add(1, Ordering::Relaxed));
        Command { name, method, path: format!("/api/v1{path}"), body, version_min: self.record().version() }
    }

    /// Prepares a grant of the permission.
    pub(super) fn grant(&self, subject: &str) -> Command {
        let body = json!({"subject": subject, "permissions": [PERMISSION], "scope": "global"});
        self.command(Method::POST, "/grants", Some(body))
    }

    /// Prepares the start (`PUT`) or the end (`DELETE`) of a membership in the group.
    pub(super) fn membership(&self, method: Method, user: &str) -> Command {
        self.command(method, &format!("/groups/{GROUP}/members/{user}"), None)
    }

    /// Sends a command once.
    pub(super) async fn attempt(&self, command: &Command, server: usize, wait: Duration) -> Option<Response> {
        let admin = &self.admins[server % self.admins.len()];
        let mut request = admin
            .request(command.method.clone(), &command.path)
            .timeout(wait)
            .header("idempotency-key", &command.name)
            .header("x-reason", &command.name)
            .header("policy-version-min", command.version_min);
        if let Some(body) = &command.body {
            request = request.json(body);
        }
        let response = admin.send(request).await.ok();
        match &response {
            None => self.record().unanswered += 1,
            Some(response) => self.record().unavailable += usize::from(response.status == 503),
        }
        response
    }

    /// Sends a command to one server after the other, until one says whether it is carried out.
    pub(super) async fn outcome(&self, command: &Command, first_server: usize) -> anyhow::Result<Response> {
        let deadline = Instant::now() + 2 * TIMEOUT;
        let mut server = first_server;
        loop {
            match self.attempt(command, server, RESPONSE_WAIT).await {
                Some(response) if !matches!(response.status, 429 | 503) => return Ok(response),
                last if Instant::now() >= deadline => {
                    let error = anyhow!("no server takes {}: {last:?}", command.name);
                    return Err(error.context(Invariant::ServiceContinues));
                }
                _ => tokio::time::sleep(RETRY_PAUSE).await,
            }
            server += 1;
        }
    }

    /// Sends a command until it is acknowledged. What it builds on was acknowledged too, so it can't be refused.
    pub(super) async fn carry_out(&self, command: &Command, first_server: usize) -> anyhow::Result<Response> {
        let response = self.outcome(command, first_server).await?;
        self.enter(command, &response).context(Invariant::ChangeHolds)?;
        Ok(response)
    }

    /// Enters an acknowledgement in the record.
    pub(super) fn enter(&self, command: &Command, response: &Response) -> anyhow::Result<()> {
        let Command { name, method, path, .. } = command;
        ensure!(response.status < 300, "{name} ({method} {path}) is refused: {response:?}");
        self.record().acknowledge(name, response.version.context("the response has no version")?);
        Ok(())
    }

    /// Sends an acknowledged command again, as a proxy may. It has to get its first response.
    pub(super) async fn repeat(&self, command: &Command, first_server: usize) -> anyhow::Result<()> {
        let again = self.outcome(command, first_server).await?;
        self.check_repeated(command, &again)
    }

    pub(super) fn check_repeated(&self, command: &Command, again: &Response) -> anyhow::Result<()> {
        let Command { name, method, path, .. } = command;
        let first = self.record().acknowledged[name];
        if again.status < 300 && again.version == Some(first) {
            return Ok(());
        }
        let error = anyhow!("{name} ({method} {path}) was acknowledged at {first}, and then got {again:?}");
        Err(error.context(Invariant::EachCommandOnce))
    }

    /// Checks the permission of a user. Returns `None` if the server does not answer, or says that it can't.
    pub(super) async fn decision(
        &self,
        server: usize,
        user: &str,
        version_min: u64,
    ) -> anyhow::Result<Option<Decision>> {
        let admin = &self.admins[server];
        let request = admin
            .request(Method::POST, "/api/v1/check")
            .timeout(RESPONSE_WAIT)
            .header("policy-version-min", version_min)
            .json(&json!({"user": user, "permission": PERMISSION}));
        let response = match admin.send(request).await {
            Ok(response) if response.status != 503 => response,
            _ => return Ok(None),
        };
        let response = response.expect(200).context(Invariant::ServiceContinues)?;
        self.record().decisions += 1;
        Ok(Some(Decision {
            allowed: response.body["allowed"].as_bool().context("the decision has no result")?,
            version: response.version.context("the decision has no version")?,
            at: response.text("at").context("the decision has no time")?.parse()?,
        }))
    }

    /// Asks a server for the effect of everything that is acknowledged. Returns whether it answered.
    pub(super) async fn check_if_answered(
        &self,
        server: usize,
        user: &str,
        allowed: bool,
    ) -> anyhow::Result<bool> {
        let version = self.record().version();
        match self.decision(server, user, version).await? {
            Some(decision) if decision.allowed != allowed || decision.version < version => {
                let error =
                    anyhow!("at {version}, allowed is {allowed} for {user}. Server {server}: {decision:?}");
                Err(error.context(Invariant::ChangeHolds))
            }
            decision => Ok(decision.is_some()),
        }
    }

    /// Does the same at each server, until it answers.
    pub(super) async fn check_everywhere(&self, user: &str, allowed: bool) -> anyhow::Result<()> {
        for server in 0..self.admins.len() {
            // A wrong answer is final, so it is the value of the attempt.
            let answer = patiently("the server decides", async || {
                match self.check_if_answered(server, user, allowed).await {
                    Ok(false) => Err(anyhow!("server {server} does not")),
                    answer => Ok(answer),
                }
            });
            answer.await.context(Invariant::ServiceContinues)??;
        }
        Ok(())
    }

    /// Reads from a server that has everything that is acknowledged.
    pub(super) async fn read(&self, server: usize, path: &str) -> anyhow::Result<Response> {
        let version = self.record().version();
        self.admins[server].get_with_version_min(path, version).await?.expect(200)
    }
}

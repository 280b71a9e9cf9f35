//! Everything that a run starts: servers, their database with its disk, NATS and the load.

use super::{
    api::{Api, GROUP, patiently, true_time},
    invariant::Invariant,
    load::{Load, STALE_DECISIONS, USERS},
    machines::Machines,
};
use anyhow::{Context, anyhow, bail, ensure};
use charter_events::LogId;
use charter_test_services::{Nats, free_port, signal};
use charter_tests::{Caller, Metrics, Server, Stream};
use futures_util::future::try_join_all;
use reqwest::Method;
use serde_json::json;
use std::{collections::BTreeMap, process::Output, sync::Arc};

/// A user who is to be erased in 30 days.
pub(super) const LEAVING_USER: &str = "leaving";
/// A user who gets only grants that end soon.
pub(super) const TIMED_USER: &str = "timed";
pub(super) const DAY_SECONDS: u32 = 24 * 3_600;
/// The administrator's token outlasts every jump of a clock.
const TOKEN_DAYS: u32 = 200;
const SHUTDOWN_DELAY_SECONDS: &str = "3";
/// How many of a server's last lines a failure shows.
const SHOWN_LINES_MAX: usize = 20;

/// The fields are in the order in which they have to end.
pub(super) struct Fixture {
    pub(super) load: Load,
    pub(super) api: Arc<Api>,
    pub(super) log_id: LogId,
    /// The metrics before the fault of this round.
    pub(super) healthy_scrape: BTreeMap<String, String>,
    servers: Vec<Option<Server>>,
    ports: Vec<u16>,
    pub(super) nats: Nats,
    pub(super) machines: Machines,
}

impl Fixture {
    /// Starts the servers, and creates what the load needs. The load is paused.
    pub(super) async fn start(mut machines: Machines) -> anyhow::Result<Self> {
        // The set-up relies on what a seeded bug breaks, so a server without the bug does it.
        let seeded_bug = machines.seeded_bug.take();
        let nats = Nats::start()?;
        let ports = (0..machines.count()).map(|_| free_port()).collect::<anyhow::Result<Vec<_>>>()?;
        let first = Server::start_command(command(&machines, &nats, 0)?, ports[0]).await?;
        first.wait_for_readiness(true, 60).await?;
        let session = first.set_up().await?;
        let body =
            json!({"name": "faults", "expires_at": true_time().plus_seconds(TOKEN_DAYS * DAY_SECONDS)});
        let token = session.post("/api/v1/user/me/tokens", &body).await?.expect(201)?;
        let admin = Caller::new(&first.url, token.text("secret").map(str::to_owned));
        let log_id = admin.get("/api/v1/log").await?.text("log_id").context("no log id")?.parse()?;

        let admins = ports.iter().map(|port| admin.with_url(&format!("http://127.0.0.1:{port}")));
        let api = Arc::new(Api::new(admins.collect()));
        let mut servers = vec![Some(first)];
        servers.resize_with(ports.len(), || None);
        let mut fixture = Self {
            load: Load::new(Arc::clone(&api)),
            api,
            log_id,
            healthy_scrape: BTreeMap::new(),
            servers,
            ports,
            nats,
            machines,
        };
        fixture.create_policy().await?;
        if seeded_bug.is_some() {
            fixture.kill(0)?;
            fixture.machines.seeded_bug = seeded_bug;
        }
        fixture.start_all().await?;
        fixture.wait_until_ready().await?;
        Ok(fixture)
    }

    async fn create_policy(&self) -> anyhow::Result<()> {
        let post = async |path: &str, body| {
            self.api.carry_out(&self.api.command(Method::POST, path, Some(body)), 0).await
        };
        for user in USERS.into_iter().chain([LEAVING_USER, TIMED_USER]) {
            post("/users", json!({"username": user})).await?;
        }
        post(&format!("/users/{LEAVING_USER}/schedule-deletion"), json!({})).await?;
        post("/groups", json!({"slug": GROUP})).await?;
        self.api.carry_out(&self.api.grant(&format!("group:{GROUP}")), 0).await?;
        Ok(())
    }

    pub(super) fn count(&self) -> usize {
        self.servers.len()
    }

    pub(super) fn server(&self, number: usize) -> &Server {
        self.servers[number].as_ref().unwrap()
    }

    /// Starts the servers that are down. They answer afterwards, but need not be ready.
    pub(super) async fn start_all(&mut self) -> anyhow::Result<()> {
        let down = self.servers.iter_mut().enumerate().filter(|(_, slot)| slot.is_none());
        let starts = down.map(async |(number, slot)| {
            let command = command(&self.machines, &self.nats, number)?;
            *slot = Some(Server::start_command(command, self.ports[number]).await?);
            anyhow::Ok(())
        });
        try_join_all(starts).await.context(Invariant::ServiceContinues)?;
        Ok(())
    }

    pub(super) fn kill(&mut self, number: usize) -> anyhow::Result<()> {
        self.check_running(number)?;
        self.servers[number].take().unwrap().kill()
    }

    pub(super) fn kill_all(&mut self) -> anyhow::Result<()> {
        (0..self.count()).try_for_each(|number| self.kill(number))
    }

    fn check_running(&mut self, number: usize) -> anyhow::Result<()> {
        match self.servers[number].as_mut().unwrap().exit_status()? {
            None => Ok(()),
            Some(status) => {
                Err(anyhow!("server {number} has ended: {status}").context(Invariant::ServiceContinues))
            }
        }
    }

    /// Waits until a server that got SIGTERM has exited without an error.
    pub(super) async fn wait_for_exit(&mut self, number: usize) -> anyhow::Result<()> {
        let server = self.servers[number].as_mut().unwrap();
        let status = patiently("the server exits", async || server.exit_status()?.context("it runs")).await?;
        ensure!(status.success(), "server {number} has exited with {status}");
        self.servers[number] = None;
        Ok(())
    }

    /// Stops all servers in order, and verifies the log that they leave.
    pub(super) async fn stop(&mut self) -> anyhow::Result<()> {
        for number in 0..self.count() {
            signal(self.server(number).pid(), "TERM")?;
        }
        for number in 0..self.count() {
            self.wait_for_exit(number).await.context(Invariant::ServiceContinues)?;
        }
        self.run(0, &["system", "verify"]).await.context(Invariant::ChainVerifies)?;
        Ok(())
    }

    /// Waits until each server is ready, with nothing degraded.
    pub(super) async fn wait_until_ready(&mut self) -> anyhow::Result<()> {
        for number in 0..self.count() {
            self.check_running(number)?;
            let ready = patiently("the server is ready", async || {
                let ready = self.api.admins[number].get("/readyz").await?.expect(200)?;
                ensure!(ready.body["degraded"].as_array().is_none_or(Vec::is_empty), "{ready:?}");
                Ok(())
            });
            ready.await.with_context(|| format!("server {number}")).context(Invariant::ServiceContinues)?;
        }
        Ok(())
    }

    /// Lets the load run until so many more commands are acknowledged.
    pub(super) async fn commands(&mut self, count: usize) -> anyhow::Result<()> {
        self.load.resume();
        let goal = self.api.record().acknowledged.len() + count;
        let done = patiently("commands are acknowledged", async || {
            let missing = goal.saturating_sub(self.api.record().acknowledged.len());
            ensure!(missing == 0, "{missing} of {count} are missing");
            Ok(())
        });
        done.await.context(Invariant::ServiceContinues)
    }

    /// Lets the load run until a command gets 503, which shows that a fault has hit.
    pub(super) async fn refusal(&mut self) -> anyhow::Result<()> {
        let before = self.api.record().unavailable;
        patiently("a command is refused", async || {
            self.load.resume();
            ensure!(self.api.record().unavailable > before, "none was, so nothing was tested");
            Ok(())
        })
        .await
    }

    /// The server whose gauge says that it leads some work.
    pub(super) async fn leader(&self, gauge: &str) -> anyhow::Result<usize> {
        let found = patiently("a server leads", async || {
            for (number, admin) in self.api.admins.iter().enumerate() {
                if Metrics::fetch(admin).await?.value(gauge) == Some(1.0) {
                    return Ok(number);
                }
            }
            bail!("no server has `{gauge}` 1")
        });
        found.await.context(Invariant::ServiceContinues)
    }

    pub(super) async fn stream(&self) -> anyhow::Result<Stream> {
        Stream::connect(&self.nats.url(), self.log_id).await
    }

    /// Runs a command of the program on the machine of a server.
    pub(super) async fn output_of(&self, number: usize, arguments: &[&str]) -> anyhow::Result<Output> {
        let mut command = tokio::process::Command::from(command(&self.machines, &self.nats, number)?);
        command.env("CHARTER_SERVER", self.api.admins[number].url());
        command.env("CHARTER_TOKEN", self.api.admins[number].secret()?);
        command.envs(self.machines.owner_url(number)?.map(|url| ("CHARTER_MIGRATION_URL", url)));
        Ok(command.args(arguments).kill_on_drop(true).output().await?)
    }

    /// Runs a command that has to succeed.
    pub(super) async fn run(&self, number: usize, arguments: &[&str]) -> anyhow::Result<()> {
        let output = self.output_of(number, arguments).await?;
        ensure!(output.status.success(), "`charter {}`: {output:?}", arguments.join(" "));
        Ok(())
    }

    /// Prints the end of each server's output, without the access log.
    pub(super) fn print_logs(&self) {
        for (number, server) in self.servers.iter().enumerate() {
            let output = server.as_ref().map_or_else(|| "(is down)".to_owned(), Server::output);
            let lines: Vec<_> = output.lines().filter(|line| !line.contains("charter::access")).collect();
            println!("server {number}:\n{}", lines[lines.len().saturating_sub(SHOWN_LINES_MAX)..].join("\n"));
        }
    }
}

fn command(machines: &Machines, nats: &Nats, number: usize) -> anyhow::Result<std::process::Command> {
    let mut command = machines.command(number)?;
    command.env("CHARTER_NATS_URL", nats.url());
    command.env("CHARTER_STALE_DECISIONS", STALE_DECISIONS.as_secs().to_string());
    command.env("CHARTER_SHUTDOWN_DELAY", SHUTDOWN_DELAY_SECONDS);
    Ok(command)
}

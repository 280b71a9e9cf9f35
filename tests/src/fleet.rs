//! Several servers on one installation, and checks that their state, the log and the stream are consistent.

use crate::{Caller, Installation, Load, Log, Metrics, Server, Stream, Urls, server_state_digest};
use anyhow::{Context, ensure};
use charter_test_services::free_port;

/// How long the rest of the log may take to be published, once nothing more is appended.
const DRAIN_SECONDS_MAX: u64 = 60;

/// Servers on one installation. Each keeps its number and its port when it is restarted. Some may be down.
pub struct Fleet {
    installation: Installation,
    servers: Vec<Option<Server>>,
    ports: Vec<u16>,
    urls: Urls,
    admin: Caller,
}

impl Fleet {
    /// Starts `count` servers and creates the administrator at the first.
    ///
    /// # Errors
    /// Fails if a server does not start.
    pub async fn start(installation: Installation, count: usize) -> anyhow::Result<Self> {
        let ports = (0..count).map(|_| free_port()).collect::<anyhow::Result<Vec<_>>>()?;
        let mut servers = Vec::new();
        let mut admin = None;
        for (number, port) in ports.iter().enumerate() {
            let server = Server::start_nth(&installation, number, *port).await?;
            if admin.is_none() {
                admin = Some(server.set_up().await?);
            }
            servers.push(Some(server));
        }
        let urls = Urls::new(servers.iter().flatten().map(|server| server.url.clone()));
        let admin = admin.context("a fleet has servers")?;
        Ok(Self { installation, servers, ports, urls, admin })
    }

    pub fn installation(&self) -> &Installation {
        &self.installation
    }

    /// A running server, by its number.
    ///
    /// # Errors
    /// Fails if the server is down.
    pub fn server(&self, number: usize) -> anyhow::Result<&Server> {
        self.servers.get(number).and_then(Option::as_ref).with_context(|| format!("server {number} is down"))
    }

    /// The administrator, as a caller of one of the servers.
    ///
    /// # Errors
    /// Fails if the server is down.
    pub fn admin(&self, number: usize) -> anyhow::Result<Caller> {
        Ok(self.admin.with_url(&self.server(number)?.url))
    }

    /// Waits until each running server has all that any of them has acknowledged. Only a command catches up by itself:
    /// a read that names no version may miss what another server has just written.
    ///
    /// # Errors
    /// Fails if a server does not answer.
    pub async fn catch_up(&self) -> anyhow::Result<()> {
        let admins: Vec<_> =
            self.servers.iter().flatten().map(|server| self.admin.with_url(&server.url)).collect();
        let mut newest = 0;
        for admin in &admins {
            let response = admin.get("/api/v1/user/me").await?.expect(200)?;
            newest = newest.max(response.version.context("the response has no version")?);
        }
        for admin in &admins {
            admin.get_with_version_min("/api/v1/user/me", newest).await?.expect(200)?;
        }
        Ok(())
    }

    /// Creates a load on all servers.
    pub fn load(&self, name: &str) -> Load {
        Load::new(name, self.urls.clone(), &self.admin)
    }

    /// Kills a server (SIGKILL).
    ///
    /// # Errors
    /// Fails if the server is down.
    pub fn kill(&mut self, number: usize) -> anyhow::Result<()> {
        self.take(number)?.kill()
    }

    /// Stops a server gracefully (SIGTERM).
    ///
    /// # Errors
    /// Fails if the server is down, or exits with an error.
    pub fn stop(&mut self, number: usize) -> anyhow::Result<()> {
        self.take(number)?.stop()
    }

    fn take(&mut self, number: usize) -> anyhow::Result<Server> {
        let server = self.servers.get_mut(number).and_then(Option::take);
        server.with_context(|| format!("server {number} is down"))
    }

    /// Starts a server that is down, on the port it had.
    ///
    /// # Errors
    /// Fails if the server does not start.
    pub async fn restart(&mut self, number: usize) -> anyhow::Result<()> {
        let slot = self.servers.get_mut(number).zip(self.ports.get(number));
        let (slot, port) = slot.with_context(|| format!("there is no server {number}"))?;
        *slot = Some(Server::start_nth(&self.installation, number, *port).await?);
        Ok(())
    }

    /// The number of the server that currently publishes the log, by its metric `charter_publisher_leads`.
    pub async fn publisher(&self) -> Option<usize> {
        for number in 0..self.servers.len() {
            let Ok(admin) = self.admin(number) else { continue };
            let Ok(metrics) = Metrics::fetch(&admin).await else { continue };
            if metrics.value("charter_publisher_leads") == Some(1.0) {
                return Some(number);
            }
        }
        None
    }

    /// Checks the log and the servers after a load has ended. The log must contain each acknowledged command once, at
    /// the version that its response carried, and no other command of the load. All running servers must have the state
    /// that results from the log.
    ///
    /// # Errors
    /// Fails with the first difference.
    pub async fn check_consistency(&self, load: &Load) -> anyhow::Result<Log> {
        let acknowledged = load.acknowledged();
        let last = acknowledged.values().copied().max().unwrap_or(0);
        let running = self.servers.iter().flatten().next().context("all servers are down")?;
        let log = Log::read(&self.admin.with_url(&running.url), last).await?;
        log.check_commands(&acknowledged, load.name())?;
        let head = log.head();
        let digest = log.state_digest()?;
        for server in self.servers.iter().flatten() {
            let state = server_state_digest(&self.admin.with_url(&server.url), head).await?;
            ensure!(
                state == digest,
                "at {head} the log results in state {digest}, but {} has {state}",
                server.url
            );
        }
        Ok(log)
    }

    /// Checks the same, and that the stream on the NATS server equals the log, event for event.
    ///
    /// # Errors
    /// Fails with the first difference.
    pub async fn check_consistency_with_stream(&self, load: &Load, nats: &str) -> anyhow::Result<Log> {
        let log = self.check_consistency(load).await?;
        let stream = Stream::connect(nats, log.id).await?;
        stream.wait_for_sequence(log.head(), DRAIN_SECONDS_MAX).await?;
        stream.check_equals(&log).await?;
        Ok(log)
    }

    /// Stops all servers gracefully and verifies the hash of every event in the log.
    ///
    /// # Errors
    /// Fails if a server exits with an error, or the log is damaged.
    pub fn stop_and_verify(mut self) -> anyhow::Result<()> {
        for server in self.servers.iter_mut().filter_map(Option::take) {
            server.stop()?;
        }
        self.installation.verify()
    }
}

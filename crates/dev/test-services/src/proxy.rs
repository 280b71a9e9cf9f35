//! A TCP proxy on loopback that can fail: as a whole, or at a commit. Its caller says which requests are commits, so it
//! knows no protocol.

use anyhow::Context;
use std::{
    io,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    sync::watch,
    task::{JoinHandle, JoinSet},
};

const BUFFER_BYTES: usize = 16 * 1024;
const COMMIT_WAIT: Duration = Duration::from_secs(60);

/// What a proxy does with its connections.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProxyMode {
    Pass,
    /// Connections stay open, and their data waits until the mode changes.
    Silent,
    /// Connections are closed, new ones too.
    Cut,
    /// Everything passes until the next commit.
    AtNextCommit(CommitFault),
    /// The commit that met [`CommitFault::Hold`] waits until the mode changes. Everything else passes.
    HoldingCommit,
    /// Every commit waits until the mode changes. Everything else passes.
    HoldAllCommits,
}

/// What happens to a commit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CommitFault {
    /// It waits, so its locks stay taken.
    Hold,
    /// The connection ends before the server has it.
    LoseRequest,
    /// The server commits, and the connection ends in place of the response.
    LoseResponse,
    /// The server commits, and the connection stays open without a response.
    WithholdResponse,
}

/// A proxy in front of a server. Its connections end when it is dropped.
pub struct Proxy {
    port: u16,
    routing: Arc<Mutex<Routing>>,
    mode: watch::Sender<ProxyMode>,
    task: JoinHandle<()>,
}

struct Routing {
    /// `HOST:PORT`, for new connections.
    server: String,
    connections: JoinSet<()>,
}

impl Proxy {
    /// Starts a proxy to `HOST:PORT` that passes everything. Each connection calls its own clone of `is_commit` with
    /// every piece that its client sends.
    ///
    /// # Errors
    /// Fails if no port is free.
    pub async fn start(
        server: &str,
        is_commit: impl FnMut(&[u8]) -> bool + Clone + Send + 'static,
    ) -> anyhow::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let port = listener.local_addr()?.port();
        let routing =
            Arc::new(Mutex::new(Routing { server: server.to_owned(), connections: JoinSet::new() }));
        let mode = watch::Sender::new(ProxyMode::Pass);
        let task = tokio::spawn(accept(listener, Arc::clone(&routing), mode.clone(), is_commit));
        Ok(Self { port, routing, mode, task })
    }

    /// The port that clients connect to.
    pub fn port(&self) -> u16 {
        self.port
    }

    pub fn set(&self, mode: ProxyMode) {
        self.mode.send_replace(mode);
    }

    /// Leads new connections to another `HOST:PORT`, as an address does after a failover.
    pub fn redirect(&self, server: &str) {
        lock(&self.routing).server = server.to_owned();
    }

    /// Closes the connections that are open now.
    pub fn disconnect(&self) {
        lock(&self.routing).connections.abort_all();
    }

    /// Lets the fault happen to the next commit, and waits until it has.
    ///
    /// # Errors
    /// Fails if nothing is committed for a minute.
    pub async fn fail_next_commit(&self, fault: CommitFault) -> anyhow::Result<()> {
        let armed = ProxyMode::AtNextCommit(fault);
        self.set(armed);
        let mut modes = self.mode.subscribe();
        let happened = tokio::time::timeout(COMMIT_WAIT, modes.wait_for(|mode| *mode != armed)).await;
        happened.context("no commit passed the proxy")??;
        Ok(())
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.task.abort();
        self.disconnect();
    }
}

fn lock(routing: &Mutex<Routing>) -> MutexGuard<'_, Routing> {
    routing.lock().unwrap_or_else(PoisonError::into_inner)
}

async fn accept(
    listener: TcpListener,
    routing: Arc<Mutex<Routing>>,
    mode: watch::Sender<ProxyMode>,
    is_commit: impl FnMut(&[u8]) -> bool + Clone + Send + 'static,
) {
    while let Ok((client, _)) = listener.accept().await {
        let mut routing = lock(&routing);
        while routing.connections.try_join_next().is_some() {}
        let server = routing.server.clone();
        let mode = mode.clone();
        let is_commit = is_commit.clone();
        routing.connections.spawn(async move {
            tokio::select! {
                biased;
                () = wait_until(&mode, |mode| mode == ProxyMode::Cut) => {}
                // An error closes both sides, which is how the client learns of it.
                _ = relay(client, &server, &mode, is_commit) => {}
            }
        });
    }
}

async fn wait_until(mode: &watch::Sender<ProxyMode>, condition: impl Fn(ProxyMode) -> bool) {
    // This fails only without a sender.
    let _ = mode.subscribe().wait_for(|mode| condition(*mode)).await;
}

async fn relay(
    mut client: TcpStream,
    server: &str,
    mode: &watch::Sender<ProxyMode>,
    mut is_commit: impl FnMut(&[u8]) -> bool,
) -> io::Result<()> {
    let mut server = TcpStream::connect(server).await?;
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    let mut request = Vec::with_capacity(BUFFER_BYTES);
    let mut response = Vec::with_capacity(BUFFER_BYTES);
    let mut withholds_responses = false;
    loop {
        request.clear();
        response.clear();
        let read = tokio::select! {
            read = client.read_buf(&mut request) => read,
            read = server.read_buf(&mut response), if !withholds_responses => read,
        };
        if *mode.borrow() == ProxyMode::Silent {
            wait_until(mode, |mode| mode != ProxyMode::Silent).await;
        }
        if read? == 0 {
            return Ok(());
        }
        let commits = !request.is_empty() && is_commit(&request);
        if commits {
            wait_until(mode, |mode| mode != ProxyMode::HoldAllCommits).await;
        }
        match commits.then(|| take_commit_fault(mode)).flatten() {
            None => {}
            Some(CommitFault::Hold) => wait_until(mode, |mode| mode != ProxyMode::HoldingCommit).await,
            Some(CommitFault::LoseRequest) => return Ok(()),
            Some(CommitFault::WithholdResponse) => withholds_responses = true,
            Some(CommitFault::LoseResponse) => {
                server.write_all(&request).await?;
                return server.read_u8().await.map(drop);
            }
        }
        server.write_all(&request).await?;
        client.write_all(&response).await?;
    }
}

/// Returns the fault that waits for a commit, to one connection only.
fn take_commit_fault(mode: &watch::Sender<ProxyMode>) -> Option<CommitFault> {
    let mut taken = None;
    mode.send_if_modified(|mode| {
        let ProxyMode::AtNextCommit(fault) = *mode else { return false };
        taken = Some(fault);
        *mode = if fault == CommitFault::Hold { ProxyMode::HoldingCommit } else { ProxyMode::Pass };
        true
    });
    taken
}

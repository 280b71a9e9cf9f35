//! A network link to PostgreSQL that can fail: a TCP proxy on loopback.

use anyhow::Context;
use std::{
    io,
    sync::{
        Arc,
        atomic::{AtomicU16, Ordering},
    },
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
/// Only the connection that appends to the log sends this.
const LOCKS_THE_HEAD: &[u8] = b"log.log_head WHERE one FOR";
const COMMIT: &[u8] = b"COMMIT\0";

/// What a link does with its connections.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LinkMode {
    Pass,
    /// Connections stay open, and their data waits until the mode changes.
    Silent,
    /// Connections are closed, new ones too.
    Cut,
    /// Everything passes until the next commit of an append.
    AtNextCommit(CommitFault),
    /// The commit of an append waits until the mode changes. Everything else passes.
    HoldingCommit,
}

/// What happens to the commit of an append.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CommitFault {
    /// It waits, so the head of the log stays locked.
    Hold,
    /// The connection ends before the database has it.
    LoseRequest,
    /// The database commits, and the connection ends in place of the response.
    LoseResponse,
}

/// A proxy in front of a port on loopback. Its connections end when it is dropped.
pub struct Link {
    port: u16,
    target: Arc<AtomicU16>,
    mode: watch::Sender<LinkMode>,
    task: JoinHandle<()>,
}

impl Link {
    /// Starts a link that passes everything.
    ///
    /// # Errors
    /// Fails if no port is free.
    pub async fn start(target: u16) -> anyhow::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let port = listener.local_addr()?.port();
        let target = Arc::new(AtomicU16::new(target));
        let mode = watch::Sender::new(LinkMode::Pass);
        let task = tokio::spawn(accept(listener, Arc::clone(&target), mode.clone()));
        Ok(Self { port, target, mode, task })
    }

    /// The port that clients connect to.
    pub fn port(&self) -> u16 {
        self.port
    }

    pub fn set(&self, mode: LinkMode) {
        self.mode.send_replace(mode);
    }

    /// Leads new connections to another port, as an address does after a failover.
    pub fn redirect(&self, target: u16) {
        self.target.store(target, Ordering::Relaxed);
    }

    /// Lets the fault happen to the next commit, and waits until it has.
    ///
    /// # Errors
    /// Fails if nothing is committed for a minute.
    pub async fn fail_next_commit(&self, fault: CommitFault) -> anyhow::Result<()> {
        let armed = LinkMode::AtNextCommit(fault);
        self.set(armed);
        let mut modes = self.mode.subscribe();
        let happened = tokio::time::timeout(COMMIT_WAIT, modes.wait_for(|mode| *mode != armed)).await;
        happened.context("no commit passed the link")??;
        Ok(())
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn accept(listener: TcpListener, target: Arc<AtomicU16>, mode: watch::Sender<LinkMode>) {
    let mut connections = JoinSet::new();
    while let Ok((client, _)) = listener.accept().await {
        while connections.try_join_next().is_some() {}
        let target = target.load(Ordering::Relaxed);
        let mode = mode.clone();
        connections.spawn(async move {
            tokio::select! {
                biased;
                () = wait_until(&mode, |mode| mode == LinkMode::Cut) => {}
                // An error closes both sides, which is how the client learns of it.
                _ = relay(client, target, &mode) => {}
            }
        });
    }
}

async fn wait_until(mode: &watch::Sender<LinkMode>, condition: impl Fn(LinkMode) -> bool) {
    // This fails only without a sender.
    let _ = mode.subscribe().wait_for(|mode| condition(*mode)).await;
}

async fn relay(mut client: TcpStream, target: u16, mode: &watch::Sender<LinkMode>) -> io::Result<()> {
    let mut database = TcpStream::connect(("127.0.0.1", target)).await?;
    client.set_nodelay(true)?;
    database.set_nodelay(true)?;
    let mut request = Vec::with_capacity(BUFFER_BYTES);
    let mut response = Vec::with_capacity(BUFFER_BYTES);
    let mut appends = false;
    loop {
        request.clear();
        response.clear();
        let read = tokio::select! {
            read = client.read_buf(&mut request) => read,
            read = database.read_buf(&mut response) => read,
        };
        if *mode.borrow() == LinkMode::Silent {
            wait_until(mode, |mode| mode != LinkMode::Silent).await;
        }
        if read? == 0 {
            return Ok(());
        }
        appends = appends || (request.starts_with(b"Q") && contains(&request, LOCKS_THE_HEAD));
        match (appends && request.ends_with(COMMIT)).then(|| take_commit_fault(mode)).flatten() {
            None => {}
            Some(CommitFault::Hold) => wait_until(mode, |mode| mode != LinkMode::HoldingCommit).await,
            Some(CommitFault::LoseRequest) => return Ok(()),
            Some(CommitFault::LoseResponse) => {
                database.write_all(&request).await?;
                return database.read_u8().await.map(drop);
            }
        }
        database.write_all(&request).await?;
        client.write_all(&response).await?;
    }
}

/// Returns the fault that waits for a commit, to one connection only.
fn take_commit_fault(mode: &watch::Sender<LinkMode>) -> Option<CommitFault> {
    let mut taken = None;
    mode.send_if_modified(|mode| {
        let LinkMode::AtNextCommit(fault) = *mode else { return false };
        taken = Some(fault);
        *mode = if fault == CommitFault::Hold { LinkMode::HoldingCommit } else { LinkMode::Pass };
        true
    });
    taken
}

fn contains(bytes: &[u8], part: &[u8]) -> bool {
    bytes.windows(part.len()).any(|window| window == part)
}

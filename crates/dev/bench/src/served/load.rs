//! The load: a closed loop in a process of its own, in which each connection sends a request when it has the response
//! to its last one. A response that is not a success ends the benchmark.

use super::client::body_of;
use anyhow::{Context, ensure};
use serde::{Deserialize, Serialize};
use std::{
    cell::Cell,
    io::Write,
    net::Ipv4Addr,
    path::{Path, PathBuf},
    process::Command,
    time::{Duration, Instant},
};
use tempfile::NamedTempFile;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};

/// Responses that arrive this early are not counted.
const WARM_UP: Duration = Duration::from_millis(100);
/// What separates the requests in a file. Neither headers nor JSON contain it.
const SEPARATOR: u8 = 0;

/// What to send.
#[derive(Debug, clap::Args)]
pub(crate) struct Plan {
    requests: PathBuf,
    /// The connections are divided among these ports
    #[arg(long = "port", required = true)]
    ports: Vec<u16>,
    connections: usize,
    seconds: f64,
    /// End after the last request, instead of starting again with the first
    #[arg(long)]
    once: bool,
}

/// What a load measured. Latencies are nanoseconds.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Measured {
    pub(super) per_second: f64,
    pub(super) median: f64,
    pub(super) p99: f64,
}

pub(super) fn rates(loads: &[Measured]) -> Vec<f64> {
    loads.iter().map(|load| load.per_second).collect()
}

/// Requests in a file, from which the process of the load reads them.
pub(super) struct Requests {
    file: NamedTempFile,
    once: bool,
}

impl Requests {
    /// Stores requests that can be sent any number of times.
    pub(super) fn repeatable(folder: &Path, requests: &[Vec<u8>]) -> anyhow::Result<Self> {
        let mut file = NamedTempFile::new_in(folder)?;
        file.write_all(&requests.join(&SEPARATOR))?;
        file.as_file().sync_all()?;
        Ok(Self { file, once: false })
    }

    /// Stores requests of which a load sends each at most once.
    pub(super) fn single_use(folder: &Path, requests: &[Vec<u8>]) -> anyhow::Result<Self> {
        Ok(Self { once: true, ..Self::repeatable(folder, requests)? })
    }

    /// Sends them to a port for a time.
    pub(super) fn load(&self, port: u16, connections: usize, seconds: f64) -> anyhow::Result<Measured> {
        self.load_all(&[port], connections, seconds)
    }

    /// Sends them for a time, on connections that are divided among several ports.
    pub(super) fn load_all(
        &self,
        ports: &[u16],
        connections: usize,
        seconds: f64,
    ) -> anyhow::Result<Measured> {
        let output = Command::new(std::env::current_exe()?)
            .arg("load")
            .arg(self.file.path())
            .args(ports.iter().map(|port| format!("--port={port}")))
            .args([connections.to_string(), seconds.to_string()])
            .args(self.once.then_some("--once"))
            .output()?;
        ensure!(output.status.success(), "the load failed: {}", String::from_utf8_lossy(&output.stderr));
        Ok(serde_json::from_slice(&output.stdout)?)
    }
}

/// Sends the load from this process, on one thread.
pub(crate) fn send(plan: &Plan) -> anyhow::Result<Measured> {
    let file = std::fs::read(&plan.requests)?;
    let requests: Vec<&[u8]> = file.split(|byte| *byte == SEPARATOR).collect();
    let sent = Cell::new(0);
    let next = || {
        let number = sent.replace(sent.get() + 1);
        requests.get(if plan.once { number } else { number % requests.len() }).copied()
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let begin = Instant::now() + WARM_UP;
    let end = begin + Duration::from_secs_f64(plan.seconds);
    let ports = plan.ports.iter().cycle().take(plan.connections);
    let connections = ports.map(|port| connection(*port, &next, begin, end));
    let connections: futures_util::stream::FuturesUnordered<_> = connections.collect();
    let mut latencies: Vec<Duration> =
        runtime.block_on(futures_util::TryStreamExt::try_concat(connections))?;
    let seconds = begin.elapsed().as_secs_f64();
    latencies.sort_unstable();
    let percentile = |percent: usize| {
        let latency = latencies.get(latencies.len() * percent / 100).context("no request was answered")?;
        anyhow::Ok(latency.as_nanos() as f64)
    };
    Ok(Measured {
        per_second: latencies.len() as f64 / seconds,
        median: percentile(50)?,
        p99: percentile(99)?,
    })
}

/// Sends requests until the end, and returns the latencies of those that were answered after the beginning.
async fn connection<'a>(
    port: u16,
    next: &impl Fn() -> Option<&'a [u8]>,
    begin: Instant,
    end: Instant,
) -> anyhow::Result<Vec<Duration>> {
    let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
    stream.set_nodelay(true)?;
    let mut latencies = Vec::new();
    let mut received = Vec::with_capacity(64 * 1024);
    let mut sent_at = Instant::now();
    while sent_at < end
        && let Some(request) = next()
    {
        stream.write_all(request).await?;
        received.clear();
        while body_of(&received)?.is_none() {
            ensure!(stream.read_buf(&mut received).await? > 0, "the server closed the connection");
        }
        let now = Instant::now();
        if now >= begin {
            latencies.push(now - sent_at);
        }
        sent_at = now;
    }
    Ok(latencies)
}

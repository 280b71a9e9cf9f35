//! A TCP proxy on loopback that delays all data, like the network between two regions. It does not limit the bandwidth.

use std::{io, time::Duration};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{
        TcpListener, TcpStream,
        tcp::{ReadHalf, WriteHalf},
    },
    sync::mpsc,
    task::JoinSet,
    time::{Instant, sleep_until},
};

const PIECE_BYTES_MAX: usize = 64 * 1024;
const PIECES_UNDER_WAY_MAX: usize = 1_024;

/// A slow way to a server. Its connections end when it is dropped.
pub struct LongLink {
    port: u16,
    _task: JoinSet<()>,
}

impl LongLink {
    /// Starts a link to `HOST:PORT`. Each direction takes half of the round trip.
    ///
    /// # Errors
    /// Fails if no port is free.
    pub async fn start(server: &str, round_trip: Duration) -> anyhow::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let port = listener.local_addr()?.port();
        let mut task = JoinSet::new();
        task.spawn(accept(listener, server.to_owned(), round_trip / 2));
        Ok(Self { port, _task: task })
    }

    /// The port that clients connect to.
    pub fn port(&self) -> u16 {
        self.port
    }
}

async fn accept(listener: TcpListener, server: String, delay: Duration) {
    let mut connections = JoinSet::new();
    while let Ok((client, _)) = listener.accept().await {
        // An error closes both sides, which is how the client learns of it.
        while connections.try_join_next().is_some() {}
        connections.spawn(relay(client, server.clone(), delay));
    }
}

async fn relay(mut client: TcpStream, server: String, delay: Duration) -> io::Result<()> {
    let mut server = TcpStream::connect(server).await?;
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    let (from_client, to_client) = client.split();
    let (from_server, to_server) = server.split();
    tokio::try_join!(pass_on(from_client, to_server, delay), pass_on(from_server, to_client, delay)).map(drop)
}

async fn pass_on(mut from: ReadHalf<'_>, mut to: WriteHalf<'_>, delay: Duration) -> io::Result<()> {
    let (sender, mut under_way) = mpsc::channel(PIECES_UNDER_WAY_MAX);
    let receiving = async move {
        let mut piece = Vec::with_capacity(PIECE_BYTES_MAX);
        while from.read_buf(&mut piece).await? > 0 {
            sender.send((Instant::now() + delay, piece.clone())).await.map_err(io::Error::other)?;
            piece.clear();
        }
        Ok(())
    };
    let delivering = async {
        while let Some((due, piece)) = under_way.recv().await {
            sleep_until(due).await;
            to.write_all(&piece).await?;
        }
        to.shutdown().await
    };
    tokio::try_join!(receiving, delivering).map(drop)
}

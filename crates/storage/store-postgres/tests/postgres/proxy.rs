//! A proxy between a store and its database, which can interrupt the connection at a certain point.

use std::sync::{Arc, Mutex};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{
        TcpListener, TcpStream,
        tcp::{OwnedReadHalf, OwnedWriteHalf},
    },
    sync::watch,
    task::AbortHandle,
};

/// How the proxy handles data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mode {
    /// Forwards everything.
    Pass,
    /// Forwards nothing in either direction and closes nothing, as if the database had vanished.
    Hang,
    /// Closes the connection instead of forwarding a commit.
    CutBeforeCommit,
    /// Forwards a commit, and closes the connection instead of forwarding the response.
    CutAfterCommit,
}

/// A proxy to a database.
pub(crate) struct Proxy {
    port: u16,
    mode: watch::Sender<Mode>,
    server: Arc<Mutex<String>>,
    connections: Arc<Mutex<Vec<AbortHandle>>>,
    listening: AbortHandle,
}

impl Proxy {
    /// Starts a proxy to the server in this address.
    pub(crate) async fn to(url: &str) -> Self {
        let server = Arc::new(Mutex::new(host_and_port(url).to_owned()));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let (mode, _) = watch::channel(Mode::Pass);
        let connections = Arc::new(Mutex::new(Vec::new()));
        let modes = mode.clone();
        let all = connections.clone();
        let to = server.clone();
        let listening = tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                let server = to.lock().unwrap().clone();
                let connection = tokio::spawn(forward(client, server, modes.clone()));
                all.lock().unwrap().push(connection.abort_handle());
            }
        });
        Self { port, mode, server, connections, listening: listening.abort_handle() }
    }

    /// Returns the address with the proxy in place of the server.
    pub(crate) fn url(&self, url: &str) -> String {
        url.replace(host_and_port(url), &format!("127.0.0.1:{}", self.port))
    }

    /// Switches to the server in this address and closes all connections.
    pub(crate) fn switch_to(&self, url: &str) {
        *self.server.lock().unwrap() = host_and_port(url).to_owned();
        self.disconnect();
    }

    fn disconnect(&self) {
        self.connections.lock().unwrap().drain(..).for_each(|connection| connection.abort());
    }

    pub(crate) fn set(&self, mode: Mode) {
        self.mode.send_replace(mode);
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.listening.abort();
        self.disconnect();
    }
}

fn host_and_port(url: &str) -> &str {
    url.rsplit_once('@').unwrap().1.split('/').next().unwrap()
}

async fn forward(client: TcpStream, server: String, mode: watch::Sender<Mode>) {
    let Ok(server) = TcpStream::connect(server).await else { return };
    let (from_client, to_client) = client.into_split();
    let (from_server, to_server) = server.into_split();
    let committed = Arc::new(Mutex::new(false));
    tokio::select! {
        () = client_to_server(from_client, to_server, mode.subscribe(), committed.clone()) => {}
        () = server_to_client(from_server, to_client, mode.subscribe(), committed) => {}
    }
}

async fn client_to_server(
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    mut mode: watch::Receiver<Mode>,
    committed: Arc<Mutex<bool>>,
) {
    let mut buffer = vec![0; 64 * 1024];
    while let Ok(size @ 1..) = from.read(&mut buffer).await {
        if mode.wait_for(|mode| *mode != Mode::Hang).await.is_err() {
            return;
        }
        let commits = buffer[..size].windows(6).any(|bytes| bytes == b"COMMIT");
        let now = *mode.borrow();
        if commits && now == Mode::CutBeforeCommit {
            return;
        }
        *committed.lock().unwrap() = commits;
        if to.write_all(&buffer[..size]).await.is_err() {
            return;
        }
    }
}

async fn server_to_client(
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    mut mode: watch::Receiver<Mode>,
    committed: Arc<Mutex<bool>>,
) {
    let mut buffer = vec![0; 64 * 1024];
    while let Ok(size @ 1..) = from.read(&mut buffer).await {
        if mode.wait_for(|mode| *mode != Mode::Hang).await.is_err() {
            return;
        }
        let now = *mode.borrow();
        if now == Mode::CutAfterCommit && *committed.lock().unwrap() {
            return;
        }
        if to.write_all(&buffer[..size]).await.is_err() {
            return;
        }
    }
}

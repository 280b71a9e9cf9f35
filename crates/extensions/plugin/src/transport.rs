//! gRPC over mutual TLS, on a Unix socket or on TCP.

use crate::tls::{MutualTls, SERVER_NAME};
use hyper_util::{
    rt::{TokioExecutor, TokioIo},
    server::conn::auto,
    service::TowerToHyperService,
};
use rustls::pki_types::ServerName;
use std::{
    collections::VecDeque, convert::Infallible, future::ready, io, net::SocketAddr, path::PathBuf,
    time::Duration,
};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::{TcpListener, TcpStream, UnixListener, UnixStream},
    task::{AbortHandle, JoinSet},
    time::{sleep, timeout},
};
use tokio_rustls::TlsConnector;
use tokio_util::either::Either;
use tonic::{
    service::Routes,
    transport::{Channel, Endpoint},
};

const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// Beyond this number the oldest unfinished handshake is cut, so that silent connections can't keep others out.
const HANDSHAKES_MAX: usize = 128;
const ACCEPT_RETRY: Duration = Duration::from_millis(100);

type Stream = Either<UnixStream, TcpStream>;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Address {
    Unix(PathBuf),
    Tcp(SocketAddr),
}

#[derive(Debug)]
pub enum Listener {
    Unix(UnixListener),
    Tcp(TcpListener),
}

impl Listener {
    async fn accept(&self) -> io::Result<Stream> {
        match self {
            Self::Unix(listener) => Ok(Either::Left(listener.accept().await?.0)),
            Self::Tcp(listener) => without_delay(listener.accept().await?.0),
        }
    }
}

fn without_delay(stream: TcpStream) -> io::Result<Stream> {
    stream.set_nodelay(true)?;
    Ok(Either::Right(stream))
}

/// Opens one connection. Once it is lost, every call on the channel fails: a plugin has one connection in its life.
pub async fn connect(address: &Address, tls: &MutualTls) -> io::Result<Channel> {
    let stream = match address {
        Address::Unix(path) => Either::Left(UnixStream::connect(path).await?),
        Address::Tcp(address) => without_delay(TcpStream::connect(address).await?)?,
    };
    connect_over(stream, &tls.connector).await
}

/// Speaks TLS and gRPC on an open connection, to a server whose certificate has the name [`SERVER_NAME`].
pub async fn connect_over(
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
    connector: &TlsConnector,
) -> io::Result<Channel> {
    let name = ServerName::try_from(SERVER_NAME).map_err(io::Error::other)?;
    let mut stream = Some(TokioIo::new(connector.connect(name, stream).await?));
    let once = tower::service_fn(move |_| ready(stream.take().ok_or("the connection was lost")));
    // The scheme is `http` because the stream is encrypted already.
    Endpoint::from_static("http://localhost").connect_with_connector(once).await.map_err(io::Error::other)
}

/// Serves the holder of the trusted key. Dropping the future closes all connections.
pub async fn serve(listener: Listener, tls: MutualTls, routes: Routes) -> Infallible {
    let service = TowerToHyperService::new(routes.prepare());
    let mut handshakes = JoinSet::new();
    let mut connections = JoinSet::new();
    let mut unfinished = VecDeque::<AbortHandle>::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Ok(stream) => {
                    unfinished.retain(|handshake| !handshake.is_finished());
                    if unfinished.len() >= HANDSHAKES_MAX && let Some(oldest) = unfinished.pop_front() {
                        oldest.abort();
                    }
                    let handshake = timeout(HANDSHAKE_TIMEOUT, tls.acceptor.accept(stream));
                    unfinished.push_back(handshakes.spawn(handshake));
                }
                Err(error) => {
                    tracing::warn!(%error, "a connection can't be accepted");
                    sleep(ACCEPT_RETRY).await;
                }
            },
            Some(handshake) = handshakes.join_next() => {
                let Ok(Ok(Ok(stream))) = handshake else {
                    tracing::debug!("a connection without the trusted key was closed");
                    continue;
                };
                let server = auto::Builder::new(TokioExecutor::new()).http2_only();
                let service = service.clone();
                connections.spawn(server.serve_connection(TokioIo::new(stream), service).into_owned());
            }
            Some(result) = connections.join_next() => tracing::debug!(?result, "a connection ended"),
        }
    }
}

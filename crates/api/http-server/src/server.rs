//! Serves a router on a listener, with HTTP/1.1 and HTTP/2. Limits connections, headers and time, and lets running
//! requests finish at a shutdown. Only this module knows the HTTP implementation.

use crate::{
    client_ip::Peer,
    connection_limit::ConnectionLimiter,
    head_timeout::{HeadTimeout, RequestCounter},
    idle_timer::IdleTimer,
    routes::Routes,
    shutdown::ShutdownSignal,
    tls::Tls,
    unread_body::UnreadBody,
    write_timeout::WriteTimeout,
};
use axum::http::Request;
use hyper::{body::Incoming, service::service_fn};
use hyper_util::{
    rt::{TokioExecutor, TokioIo, TokioTimer},
    server::{
        conn::auto,
        graceful::{GracefulShutdown, Watcher},
    },
};
use ipnet::IpNet;
use std::{future::Future, net::SocketAddr, num::NonZeroUsize, pin::Pin, sync::Arc, time::Duration};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::{TcpListener, TcpStream},
    sync::{Semaphore, watch},
};

pub const CONNECTIONS_MAX: usize = 4_096;
/// How long a request's head may take to arrive, in seconds.
const HEAD_SECONDS_MAX: u64 = 10;
/// How long an idle HTTP/1.1 connection stays open, in seconds. Load balancers commonly reuse one for up to two
/// minutes, and answer 502 if the server closes it first.
const IDLE_SECONDS_MAX: u64 = 130;
/// The largest request head, in bytes.
const HEAD_BYTES_MAX: usize = 32 * 1024;
const HEADERS_MAX: usize = 100;
/// The most requests at once on one HTTP/2 connection.
const STREAMS_MAX: u32 = 128;
/// How long a client may read nothing of what is sent to it, in seconds.
const STALL_SECONDS_MAX: u64 = 30;
/// How long running requests may take to finish when the server stops, in seconds.
const DRAIN_SECONDS_MAX: u64 = 30;
/// How long to wait after the system refused to accept a connection, in milliseconds.
const ACCEPT_PAUSE_MILLISECONDS: u64 = 100;

#[derive(Debug, Clone, Default)]
pub struct ServerOptions {
    /// The certificate and its key. Without them, connections are not encrypted.
    pub tls: Option<Tls>,
    /// The most connections of one address, or of one /64 network of IPv6. Further ones are closed at once.
    pub connections_of_address_max: Option<NonZeroUsize>,
    /// The proxies whose connections are not counted, because many clients share them.
    pub trusted_proxies: Vec<IpNet>,
}

/// Serves until `shutdown` resolves. Then it ends the event streams and lets all other responses finish.
///
/// # Errors
/// None today: if a connection can't be accepted, that is logged and the next one is tried.
pub async fn serve(
    listener: TcpListener,
    routes: impl Into<Routes>,
    shutdown: impl Future<Output = ()> + Send,
) -> std::io::Result<()> {
    serve_with(listener, ServerOptions::default(), routes, shutdown).await
}

/// Serves like [`serve`], with options.
///
/// # Errors
/// As [`serve`].
pub async fn serve_with(
    listener: TcpListener,
    options: ServerOptions,
    routes: impl Into<Routes>,
    shutdown: impl Future<Output = ()> + Send,
) -> std::io::Result<()> {
    let head_time_max = Duration::from_secs(HEAD_SECONDS_MAX);
    serve_with_timeout(listener, options, routes.into(), head_time_max, shutdown).await
}

/// Serves like [`serve_with`], with another time limit for the TLS handshake and for request heads.
async fn serve_with_timeout(
    listener: TcpListener,
    options: ServerOptions,
    routes: Routes,
    handshake_time_max: Duration,
    shutdown: impl Future<Output = ()> + Send,
) -> std::io::Result<()> {
    let ServerOptions { tls, connections_of_address_max, trusted_proxies } = options;
    let connections = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    let limiter = ConnectionLimiter::new(connections_of_address_max, trusted_proxies);
    let refused = metrics::counter!("charter_http_connections_refused_total");
    // Creates the metric.
    refused.increment(0);
    let graceful = GracefulShutdown::new();
    let (shutdown_sender, stopping) = watch::channel(false);
    let handler = ConnectionHandler { routes: Arc::new(routes), stopping, handshake_time_max, tls };
    tokio::pin!(shutdown);
    loop {
        let accepted = tokio::select! {
            () = &mut shutdown => break,
            accepted = accept(&listener, &connections) => accepted,
        };
        let (stream, address, permit) = match accepted {
            Ok(accepted) => accepted,
            Err(error) => {
                tracing::warn!(%error, "a connection could not be accepted");
                tokio::time::sleep(Duration::from_millis(ACCEPT_PAUSE_MILLISECONDS)).await;
                continue;
            }
        };
        let Some(address_permit) = limiter.acquire(address.ip()) else {
            refused.increment(1);
            tracing::debug!(address = %address.ip(), "a connection was refused: its address has too many");
            continue;
        };
        let serving = handler.clone().open(stream, address, graceful.watcher());
        tokio::spawn(async move {
            serving.await;
            drop((address_permit, permit));
        });
    }
    drop(listener);
    shutdown_sender.send_replace(true);
    if tokio::time::timeout(Duration::from_secs(DRAIN_SECONDS_MAX), graceful.shutdown()).await.is_err() {
        tracing::warn!("the server stopped before all requests were finished");
    }
    Ok(())
}

/// Serves one connection. It is cloned for each.
#[derive(Clone)]
struct ConnectionHandler {
    routes: Arc<Routes>,
    tls: Option<Tls>,
    stopping: watch::Receiver<bool>,
    handshake_time_max: Duration,
}

impl ConnectionHandler {
    /// The future is boxed here, so that the HTTP implementation is compiled once, and not in each crate that serves.
    fn open(
        self,
        stream: TcpStream,
        address: SocketAddr,
        watcher: Watcher,
    ) -> Pin<Box<dyn Future<Output = ()> + Send>> {
        let stream = WriteTimeout::new(stream, Duration::from_secs(STALL_SECONDS_MAX));
        let peer = Peer { address, encrypted: self.tls.is_some() };
        Box::pin(async move {
            let Some(tls) = &self.tls else { return self.serve(stream, peer, watcher).await };
            let handshake = tls.acceptor().accept(stream);
            match tokio::time::timeout(self.handshake_time_max, handshake).await {
                Ok(Ok(stream)) => self.serve(stream, peer, watcher).await,
                Ok(Err(error)) => tracing::debug!(%error, "a TLS handshake failed"),
                Err(_) => tracing::debug!("a TLS handshake took too long"),
            }
        })
    }

    async fn serve<S>(self, stream: S, peer: Peer, watcher: Watcher)
    where
        S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        let requests = RequestCounter::default();
        let stream = TokioIo::new(HeadTimeout::new(stream, self.handshake_time_max, requests.clone()));
        let shutdown = ShutdownSignal::new(self.stopping);
        let service = service_fn(move |request: Request<Incoming>| {
            let (request, unread_body) = UnreadBody::watch(request);
            let responding = self.routes.respond(request, peer, &shutdown);
            requests.clone().count(async move {
                let response = responding.await;
                unread_body.settle(response).await
            })
        });
        let server = builder();
        let connection = server.serve_connection_with_upgrades(stream, service);
        if let Err(error) = watcher.watch(connection).await {
            tracing::debug!(error = %error, "a connection was interrupted");
        }
    }
}

type Accepted = std::io::Result<(TcpStream, SocketAddr, tokio::sync::OwnedSemaphorePermit)>;

/// Accepts the next connection, once fewer than [`CONNECTIONS_MAX`] are open.
async fn accept(listener: &TcpListener, connections: &Arc<Semaphore>) -> Accepted {
    let permit = Arc::clone(connections).acquire_owned().await.map_err(std::io::Error::other)?;
    let (stream, address) = listener.accept().await?;
    stream.set_nodelay(true)?;
    Ok((stream, address, permit))
}

/// Returns the settings of one connection.
fn builder() -> auto::Builder<TokioExecutor> {
    let mut server = auto::Builder::new(TokioExecutor::new());
    server
        .http1()
        .timer(IdleTimer::new())
        .header_read_timeout(Duration::from_secs(IDLE_SECONDS_MAX))
        .max_buf_size(HEAD_BYTES_MAX)
        .max_headers(HEADERS_MAX);
    server
        .http2()
        .timer(TokioTimer::new())
        .max_concurrent_streams(STREAMS_MAX)
        .max_header_list_size(HEAD_BYTES_MAX as u32)
        .keep_alive_interval(Some(Duration::from_secs(HEAD_SECONDS_MAX)))
        .keep_alive_timeout(Duration::from_secs(HEAD_SECONDS_MAX));
    server
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::{Router, routing::get};
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    const HANDSHAKE_TIME_MAX: Duration = Duration::from_millis(50);

    async fn start_server() -> SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let at = listener.local_addr().unwrap();
        let router = Router::new().route("/", get(|| async { "fine" }));
        tokio::spawn(serve_with_timeout(
            listener,
            ServerOptions::default(),
            router.into(),
            HANDSHAKE_TIME_MAX,
            std::future::pending(),
        ));
        at
    }

    #[tokio::test]
    async fn client_without_known_protocol_is_disconnected() {
        let at = start_server().await;
        for sent in ["", "P", "PRI * HTTP/2.0\r\n\r\n"] {
            let mut stream = TcpStream::connect(at).await.unwrap();
            stream.write_all(sent.as_bytes()).await.unwrap();
            let mut received = Vec::new();
            let reading = stream.read_to_end(&mut received);
            let closed = tokio::time::timeout(Duration::from_secs(5), reading).await;
            assert!(closed.is_ok(), "{sent:?} keeps its connection");
        }
    }

    #[tokio::test]
    async fn client_with_known_protocol_may_be_idle() {
        let mut stream = TcpStream::connect(start_server().await).await.unwrap();
        for _ in 0..2 {
            stream.write_all(b"GET / HTTP/1.1\r\nhost: x\r\n\r\n").await.unwrap();
            let mut received = Vec::new();
            while !received.ends_with(b"fine") {
                assert_ne!(stream.read_buf(&mut received).await.unwrap(), 0, "closed");
            }
            assert!(received.starts_with(b"HTTP/1.1 200 OK"));
            tokio::time::sleep(HANDSHAKE_TIME_MAX * 3).await;
        }
    }

    /// Sends one request and then `more`. Returns after how many seconds of a simulated clock the connection is closed.
    async fn seconds_until_closed(more: &str) -> u64 {
        let (mut client, server) = tokio::io::duplex(4_096);
        let handler = ConnectionHandler {
            routes: Arc::new(Router::new().route("/", get(|| async { "fine" })).into()),
            tls: None,
            stopping: watch::channel(false).1,
            handshake_time_max: Duration::from_secs(HEAD_SECONDS_MAX),
        };
        let graceful = GracefulShutdown::new();
        let peer = Peer { address: ([127, 0, 0, 1], 1).into(), encrypted: false };
        tokio::spawn(handler.serve(server, peer, graceful.watcher()));
        client.write_all(b"GET / HTTP/1.1\r\nhost: x\r\n\r\n").await.unwrap();
        let mut received = Vec::new();
        while !received.ends_with(b"fine") {
            assert_ne!(client.read_buf(&mut received).await.unwrap(), 0, "closed");
        }
        let began = tokio::time::Instant::now();
        client.write_all(more.as_bytes()).await.unwrap();
        client.read_to_end(&mut received).await.unwrap();
        began.elapsed().as_secs()
    }

    #[tokio::test(start_paused = true)]
    async fn idle_connection_outlasts_a_load_balancer_but_a_begun_head_does_not() {
        assert_eq!(seconds_until_closed("").await, 130);
        assert_eq!(seconds_until_closed("GET / HTTP/1.1\r\n").await, 10);
    }
}

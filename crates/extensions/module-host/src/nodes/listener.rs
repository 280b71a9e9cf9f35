//! Accepts the TLS connections of agents, limits anonymous ones, and cuts those whose certificate has ended.

use crate::nodes::{
    certificates::identify,
    service::Service,
    shared::{NodesState, count_refusal, sha256},
};
use charter_agent_protocol::{HEARTBEAT_EVERY, SILENCE_MAX, control_server::ControlServer};
use charter_control::client_network;
use charter_events::AgentId;
use charter_module_protocol::MESSAGE_BYTES_MAX;
use hyper_util::{
    rt::{TokioExecutor, TokioIo, TokioTimer},
    server::conn::auto,
    service::TowerToHyperService,
};
use std::{
    collections::{HashMap, VecDeque},
    convert::Infallible,
    hash::Hash,
    io,
    sync::Arc,
    time::Duration,
};
use tokio::{
    net::{TcpListener, TcpStream},
    task::{AbortHandle, JoinSet},
    time::{sleep, timeout},
};
use tokio_rustls::server::TlsStream;

/// An anonymous client has shown no valid certificate yet. This is its time for the handshake and an enrollment.
const ANONYMOUS_TIMEOUT: Duration = Duration::from_secs(10);
const ANONYMOUS_PER_ADDRESS_MAX: usize = 256;
const ANONYMOUS_MAX: usize = 1_024;
const ANONYMOUS_MESSAGE_BYTES_MAX: usize = 1_024;
const CONNECTIONS_PER_AGENT_MAX: usize = 4;
const STREAMS_MAX: u32 = 8;
const CHECK_EVERY: Duration = Duration::from_millis(200);
const ACCEPT_RETRY: Duration = Duration::from_millis(100);

/// Connections by their origin. A new one is never refused: an old one is cut, so stalled ones keep no agent out.
struct Connections<K> {
    by_origin: HashMap<K, VecDeque<AbortHandle>>,
    per_origin_max: usize,
    total_max: usize,
}

impl<K: Eq + Hash> Connections<K> {
    fn new(per_origin_max: usize, total_max: usize) -> Self {
        Self { by_origin: HashMap::new(), per_origin_max, total_max }
    }

    fn add(&mut self, origin: K, task: AbortHandle) {
        self.by_origin.retain(|_, tasks| {
            tasks.retain(|task| !task.is_finished());
            !tasks.is_empty()
        });
        let is_full = self.by_origin.values().map(VecDeque::len).sum::<usize>() >= self.total_max;
        let crowded = match self.by_origin.get_mut(&origin) {
            Some(own) if own.len() >= self.per_origin_max => Some(own),
            _ => self.by_origin.values_mut().max_by_key(|tasks| tasks.len()).filter(|_| is_full),
        };
        if let Some(oldest) = crowded.and_then(VecDeque::pop_front) {
            count_refusal("connections");
            oldest.abort();
        }
        self.by_origin.entry(origin).or_default().push_back(task);
    }
}

/// Dropping the future closes all connections.
pub(crate) async fn run(shared: Arc<NodesState>, listener: TcpListener) -> Infallible {
    let mut admissions = JoinSet::new();
    let mut anonymous = Connections::new(ANONYMOUS_PER_ADDRESS_MAX, ANONYMOUS_MAX);
    let mut served = JoinSet::new();
    let mut agents = Connections::new(CONNECTIONS_PER_AGENT_MAX, usize::MAX);
    loop {
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Ok((stream, address)) => {
                    let admission = timeout(ANONYMOUS_TIMEOUT, admit(Arc::clone(&shared), stream));
                    anonymous.add(client_network(address.ip()), admissions.spawn(admission));
                }
                Err(error) => {
                    tracing::warn!(%error, "the connection of an agent can't be accepted");
                    sleep(ACCEPT_RETRY).await;
                }
            },
            Some(admitted) = admissions.join_next() => match admitted {
                Ok(Ok(Ok(Some((agent, stream, service))))) => {
                    agents.add(agent, served.spawn(serve_agent(stream, service)));
                }
                Ok(Ok(Err(error))) => tracing::debug!(%error, "a connection without a valid certificate failed"),
                _ => {}
            },
            Some(result) = served.join_next() => tracing::debug!(?result, "a connection of an agent was closed"),
        }
    }
}

/// Returns the connection of an agent. An anonymous one is served here.
async fn admit(
    shared: Arc<NodesState>,
    stream: TcpStream,
) -> io::Result<Option<(AgentId, TlsStream<TcpStream>, Service)>> {
    stream.set_nodelay(true)?;
    let stream = shared.authorities().await?.tls.accept(stream).await?;
    let fingerprint = stream.get_ref().1.peer_certificates().and_then(<[_]>::first).map(|der| sha256(der));
    let service = Service { identity: identify(&shared, fingerprint).await, shared };
    match service.valid_agent() {
        Some(agent) => Ok(Some((agent, stream, service))),
        None => serve(stream, Arc::new(service), ANONYMOUS_MESSAGE_BYTES_MAX).await.map(|()| None),
    }
}

async fn serve_agent(stream: TlsStream<TcpStream>, service: Service) -> io::Result<()> {
    let service = Arc::new(service);
    let ended = async {
        while service.valid_agent().is_some() {
            sleep(CHECK_EVERY).await;
        }
    };
    tokio::select! {
        result = serve(stream, Arc::clone(&service), MESSAGE_BYTES_MAX) => result,
        () = ended => Ok(()),
    }
}

async fn serve(
    stream: TlsStream<TcpStream>,
    service: Arc<Service>,
    message_bytes_max: usize,
) -> io::Result<()> {
    let service = TowerToHyperService::new(
        ControlServer::from_arc(service).max_decoding_message_size(message_bytes_max),
    );
    let mut server = auto::Builder::new(TokioExecutor::new()).http2_only();
    server
        .http2()
        .timer(TokioTimer::new())
        .max_concurrent_streams(STREAMS_MAX)
        .keep_alive_interval(2 * HEARTBEAT_EVERY)
        .keep_alive_timeout(SILENCE_MAX);
    server.serve_connection(TokioIo::new(stream), service).into_owned().await.map_err(io::Error::other)
}

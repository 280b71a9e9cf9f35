//! Starts a node's listeners and its periodic work, and stops them in order.

use crate::{
    alarm_markers::{self, Marker},
    cluster::{lease::Lease, members::Members, protocol::Identity},
    event::{Event, Kind, now},
    faults::Faults,
    ingress, metrics_listener,
    node_metrics::Metrics,
    node_state::{NodeState, RUNS_MAX},
    open_sockets::OpenSockets,
    options::Options,
    peer_listener,
    permissions::Permissions,
    router::Router,
    sync::within,
    version_watcher::VersionWatcher,
};
use anyhow::{Context, Result};
use charter_deploy_bucket::Error;
use charter_http_server::{ServerOptions, Tls, raise_open_files_limit, serve_with};
use futures_util::{StreamExt, future::OptionFuture, stream};
use std::{net::SocketAddr, sync::Arc, time::Duration};
use tokio::{
    net::TcpListener,
    sync::Semaphore,
    task::JoinSet,
    time::{sleep, timeout},
};
use tokio_util::{
    sync::{CancellationToken, DropGuard},
    task::TaskTracker,
};

/// The connections of both listeners, the sockets, and those to the bucket and to other nodes.
const OPEN_FILES: u64 = 32_768;
const ALARMS_AT_ONCE_MAX: usize = 32;
/// Bounds how often events can make the node read `current`.
const HEARTBEAT_PAUSE_MIN: Duration = Duration::from_millis(10);
/// How long clients, and then other nodes, have to finish at a stop.
const DRAIN_TIME_MAX: Duration = Duration::from_secs(8);

/// A running node. Dropping it ends its work as a crash would; [`Node::stop`] hands its actors over.
pub struct Node {
    /// The URL for clients.
    pub url: String,
    pub(crate) router: Arc<Router>,
    clients: Listener,
    peers: Listener,
    metrics: Option<Listener>,
    sockets: TaskTracker,
    periodic: JoinSet<()>,
    stop_actors: DropGuard,
}

struct Listener {
    stop: DropGuard,
    task: TaskTracker,
}

impl Listener {
    fn start(listener: TcpListener, tls: Option<Tls>, routes: axum::Router, stop: CancellationToken) -> Self {
        let task = TaskTracker::new();
        let options = ServerOptions { tls, ..ServerOptions::default() };
        task.spawn(serve_with(listener, options, routes, stop.clone().cancelled_owned()));
        task.close();
        Self { stop: stop.drop_guard(), task }
    }

    async fn drain(self) {
        drop(self.stop);
        self.task.wait().await;
    }
}

impl Node {
    /// Starts a node. It listens at once, and is ready when it has applied a version.
    ///
    /// # Errors
    /// Fails if the options are wrong, or if the bucket can't be read and written or ignores conditions.
    pub async fn start(options: Options) -> Result<Self> {
        options.check()?;
        raise_open_files_limit(OPEN_FILES);
        // It fails only if the program has installed one already.
        drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
        let files = options.tls_certificate.as_deref().zip(options.tls_key.as_deref());
        let tls = files.map(|(certificate, key)| Tls::from_files(certificate, key)).transpose()?;
        let clients = bind(options.listen).await?;
        let peers = bind(options.peer_listen).await?;
        let metrics = match options.metrics_listen {
            Some(address) => Some(bind(address).await?),
            None => None,
        };
        let address = clients.local_addr()?;
        let url = format!("{}://{address}", if tls.is_some() { "https" } else { "http" });
        let node_state = Arc::new(share(options, address, peers.local_addr()?).await?);
        node_state.lease.renew(&node_state.version_watcher.status()).await?;

        let [stop_clients, stop_peers, stop_actors] = std::array::from_fn(|_| CancellationToken::new());
        let router = Router::new(Arc::clone(&node_state), stop_actors.clone());
        let sockets = TaskTracker::new();
        let ingress = ingress::routes(Arc::clone(&router), stop_clients.clone(), sockets.clone());
        let peer_routes = peer_listener::routes(Arc::clone(&router));
        let metrics_routes = metrics_listener::routes(Arc::clone(&router));
        Ok(Self {
            url,
            clients: Listener::start(clients, tls, ingress, stop_clients),
            peers: Listener::start(peers, Some(node_state.identity.tls.clone()), peer_routes, stop_peers),
            metrics: metrics
                .map(|listener| Listener::start(listener, None, metrics_routes, CancellationToken::new())),
            periodic: periodic_work(&router),
            router,
            sockets,
            stop_actors: stop_actors.drop_guard(),
        })
    }

    /// Lets running requests finish, closes the sockets, and gives up the lease.
    pub async fn stop(mut self) {
        self.sockets.close();
        let metrics = OptionFuture::from(self.metrics.map(Listener::drain));
        let clients = async { tokio::join!(self.clients.drain(), self.sockets.wait(), metrics) };
        if timeout(DRAIN_TIME_MAX, clients)
            .await
            .and(timeout(DRAIN_TIME_MAX, self.peers.drain()).await)
            .is_err()
        {
            tracing::warn!("the node stops before all requests have finished");
        }
        drop(self.stop_actors);
        let lease = &self.router.node_state.lease;
        // A bucket that hangs must not keep the node from stopping.
        let _paused = timeout(DRAIN_TIME_MAX, lease.pause()).await;
        self.periodic.shutdown().await;
        if let Err(error) = lease.end().await {
            tracing::warn!("other nodes take the actors only when the lease is over: {error}");
        }
    }
}

async fn bind(address: SocketAddr) -> Result<TcpListener> {
    TcpListener::bind(address).await.with_context(|| format!("the node can't listen on {address}"))
}

async fn share(options: Options, clients: SocketAddr, peers: SocketAddr) -> Result<NodeState> {
    let app = options.open_app()?;
    // Among the heartbeats, a node may write and delete in any case.
    app.bucket().probe_conditional_writes(&format!("nodes/{}", app.name())).await?;
    let identity = Identity::new(options.peer_address.clone().unwrap_or_else(|| peers.to_string()))?;
    let name = options.name.clone().unwrap_or_else(|| {
        let host =
            std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_else(|_| clients.ip().to_string());
        format!("{}:{}", host.trim(), clients.port())
    });
    Ok(NodeState {
        permissions: Permissions::new(&options)?,
        version_watcher: VersionWatcher::new(&app, &options).await?,
        lease: Lease::new(app.clone(), name, identity.peer.clone(), options.lease),
        members: Members::new(app.clone()),
        sockets: OpenSockets::new(),
        runs: RUNS_MAX.map(Semaphore::new),
        metrics: Metrics::new()?,
        faults: Faults::default(),
        identity,
        app,
        options,
    })
}

fn periodic_work(router: &Arc<Router>) -> JoinSet<()> {
    let mut tasks = JoinSet::new();
    let Options { heartbeat, lease, .. } = &router.node_state.options;
    let heartbeat = *heartbeat;
    let lease = *lease;
    let node_state = Arc::clone(&router.node_state);
    tasks.spawn(async move { node_state.version_watcher.run(heartbeat, &node_state.faults).await });
    let node_state = Arc::clone(&router.node_state);
    tasks.spawn(async move {
        let mut failures = Failures::new("renew its lease");
        loop {
            sleep(HEARTBEAT_PAUSE_MIN).await;
            drop(timeout(heartbeat, node_state.version_watcher.hurry.notified()).await);
            // A node that can't see deploys loses its lease, so it does not decide under old rules for long.
            failures.note(match within(lease / 3, node_state.version_watcher.look()).await {
                Ok(()) => node_state.lease.renew(&node_state.version_watcher.status()).await,
                outage => outage,
            });
            node_state.sockets.close_all_but(node_state.lease.id().as_ref());
            node_state.metrics.compact();
        }
    });
    let node_state = Arc::clone(&router.node_state);
    tasks.spawn(async move {
        let mut failures = Failures::new("read the other nodes' heartbeats");
        loop {
            failures.note(within(lease, node_state.members.review(&node_state.lease)).await);
            sleep(heartbeat).await;
        }
    });
    let router = Arc::clone(router);
    tasks.spawn(async move {
        let mut failures = Failures::new("look for alarms");
        loop {
            sleep(heartbeat).await;
            failures.note(ring_due_alarms(&router).await);
        }
    });
    tasks
}

/// Every node does this, and the alarm runs on the one that owns the actor or claims it.
async fn ring_due_alarms(router: &Router) -> Result<(), Error> {
    let NodeState { app, version_watcher, options, .. } = &*router.node_state;
    let mut due = within(options.lease, alarm_markers::due(app, now())).await?;
    let version = version_watcher.take();
    due.retain(|marker| version.as_ref().is_some_and(|version| version.classes.contains_key(&marker.class)));
    let ring = |marker: Marker| async move {
        if let Some(actor) = within(options.lease, marker.actor(app)).await? {
            // Whatever comes of it, the marker stays until the alarm has run.
            router.post(Arc::new(Event::of_node(actor, Kind::Alarm(marker.alarm))), None).await;
        }
        Ok(())
    };
    stream::iter(due)
        .map(ring)
        .buffer_unordered(ALARMS_AT_ONCE_MAX)
        .collect::<Vec<_>>()
        .await
        .into_iter()
        .collect()
}

/// Logs when repeated work begins to fail, and when it works again.
struct Failures {
    work: &'static str,
    is_failing: bool,
}

impl Failures {
    fn new(work: &'static str) -> Self {
        Self { work, is_failing: false }
    }

    fn note(&mut self, result: Result<(), Error>) {
        match (std::mem::replace(&mut self.is_failing, result.is_err()), result) {
            (false, Err(error)) => tracing::warn!("the node can't {}: {error}", self.work),
            (true, Ok(())) => tracing::info!("the node can {} again", self.work),
            _ => {}
        }
    }
}

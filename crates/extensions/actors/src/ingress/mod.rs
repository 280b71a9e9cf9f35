//! Where clients connect. It may refuse a request early, but it never admits one: the event does that.

mod handshake;
mod known_callers;
mod messages;
mod sockets;

use crate::{
    event::{Address, BODY_BYTES_MAX, Event, Kind, Refusal, Reply, Source},
    router::Router,
};
use axum::{
    Json,
    body::Body,
    extract::{Request, State},
    http::StatusCode,
    response::{IntoResponse, Response},
    routing::{any, get},
};
use charter_deploy_bucket::Admission;
use futures_util::StreamExt;
use handshake::Handshake;
use known_callers::KnownCallers;
use messages::{Problem, Target};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

/// The most bytes of all bodies that the node holds at once.
const ALL_BODIES_BYTES_MAX: usize = 512 << 20;
const BODY_TIMEOUT: Duration = Duration::from_secs(30);

pub(crate) struct Ingress {
    router: Arc<Router>,
    bodies: Arc<Semaphore>,
    known_callers: KnownCallers,
    stopping: CancellationToken,
    sockets: TaskTracker,
}

pub(crate) fn routes(router: Arc<Router>, stopping: CancellationToken, sockets: TaskTracker) -> axum::Router {
    let ingress = Ingress {
        router,
        bodies: Arc::new(Semaphore::new(ALL_BODIES_BYTES_MAX)),
        known_callers: KnownCallers::default(),
        stopping,
        sockets,
    };
    axum::Router::new()
        .route("/healthz", get(|| async { "ok\n" }))
        .route("/readyz", get(readiness))
        .route("/actors/{*rest}", any(to_actor))
        .fallback(|| async { Problem::no_route() })
        .with_state(Arc::new(ingress))
}

async fn readiness(State(ingress): State<Arc<Ingress>>) -> impl IntoResponse {
    let status = ingress.router.node_state.version_watcher.status();
    let current = status.running.as_ref().map(|running| &running.current);
    let is_ready = status.is_ready();
    let body = serde_json::json!({
        "ready": is_ready,
        "version": current.map(|current| &current.version),
        "sequence": current.map(|current| current.sequence),
        "problem": status.problem,
    });
    (if is_ready { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE }, Json(body))
}

async fn to_actor(State(ingress): State<Arc<Ingress>>, request: Request) -> Response {
    let began = Instant::now();
    let response = respond(&ingress, request).await.into_response();
    ingress.router.node_state.metrics.count_request(response.status().as_u16(), began.elapsed());
    response
}

async fn respond(ingress: &Arc<Ingress>, request: Request) -> Result<Response, Problem> {
    let (mut head, body) = request.into_parts();
    let Target { to, credential, mut request } = Target::of(&head)?;
    if let Some(refused) = ingress.refuse_early(&to, credential.as_deref()).await {
        return Ok(messages::response(refused));
    }
    let source = Source::Outside { credential };
    if let Some(handshake) = Handshake::of(&mut head).await {
        return sockets::open(ingress, handshake, to, source, request).await;
    }
    let read = tokio::time::timeout(BODY_TIMEOUT, ingress.read(body, &mut request.body)).await;
    let space =
        read.map_err(|_| Problem::new(408, "timeout", "the body did not arrive within 30 seconds"))??;
    Ok(messages::response(
        ingress.dispatch(Event { to, source, kind: Kind::Request(request), _space: Some(space) }).await,
    ))
}

impl Ingress {
    async fn dispatch(&self, event: Event) -> Reply {
        let caller = match &event.source {
            Source::Outside { credential: Some(credential) } => {
                Some(KnownCallers::key(credential, &event.to))
            }
            _ => None,
        };
        let reply = self.router.dispatch(event).await;
        if let (Some(caller), Err(Refusal::Unauthenticated | Refusal::Forbidden)) = (caller, &reply.outcome) {
            self.known_callers.forget(&caller);
        }
        reply
    }

    fn reserve(&self, bytes: usize) -> Result<OwnedSemaphorePermit, Refusal> {
        let bytes = bytes.try_into().map_err(|_| Refusal::Busy)?;
        Arc::clone(&self.bodies).try_acquire_many_owned(bytes).map_err(|_| Refusal::Busy)
    }

    async fn refuse_early(&self, to: &Address, credential: Option<&str>) -> Option<Reply> {
        let version = self.router.node_state.version_watcher.take()?;
        let refusal = match version.classes.get(&to.class).map(|class| class.access.admission(&to.name)) {
            None => Refusal::NoSuchClass,
            Some(Admission::Never) => Refusal::InternalClass,
            Some(Admission::IfPermitted(permission)) => {
                let caller = KnownCallers::key(credential.unwrap_or_default(), to);
                if self.known_callers.contains(&caller) {
                    return None;
                }
                let asked = self.router.node_state.permissions.require(permission, to, credential).await;
                asked.map(|_| self.known_callers.add(caller)).err()?
            }
            Some(_) => return None,
        };
        Some(Reply {
            outcome: Err(refusal),
            decided_by: Some((version.current.version.clone(), version.current.sequence)),
        })
    }

    /// Bytes count against the node's limit as they arrive, so a client can't reserve what they never send.
    async fn read(&self, body: Body, bytes: &mut Vec<u8>) -> Result<OwnedSemaphorePermit, Problem> {
        let too_large = || Problem::new(413, "too_large", "a body has at most 4 MiB");
        if axum::body::HttpBody::size_hint(&body).lower() > BODY_BYTES_MAX as u64 {
            return Err(too_large());
        }

        let mut chunks = body.into_data_stream();
        let mut space = self.reserve(0)?;
        while let Some(chunk) = chunks.next().await {
            let chunk = chunk.map_err(|_| Problem::new(400, "invalid_request", "the body was cut short"))?;
            if bytes.len() + chunk.len() > BODY_BYTES_MAX {
                return Err(too_large());
            }
            space.merge(self.reserve(chunk.len())?);
            bytes.extend_from_slice(&chunk);
        }
        Ok(space)
    }
}

//! Writes snapshots of the policy, regularly and at shutdown. Without a snapshot, the next start is slower, and nothing
//! else.

use crate::{engine_state::EngineState, published_policy::State};
use charter_policy::{CODE_VERSION, Policy};
use charter_store::{Snapshot, SnapshotHeader, background::Priority, causes};
use std::{
    sync::{Arc, atomic::Ordering},
    time::Instant,
};

/// Checks regularly whether enough events or enough time have passed since the last snapshot.
pub(crate) async fn run(inner: Arc<EngineState>) {
    let config = &inner.config;
    let mut last_written = Instant::now();
    while inner.stop.run_until_cancelled(tokio::time::sleep(config.snapshot_check_every)).await.is_some() {
        let version = inner.published.version().get();
        let since = version.saturating_sub(inner.last_snapshot.load(Ordering::Relaxed));
        if since >= config.snapshot_every_events || last_written.elapsed() >= config.snapshot_every {
            write_if_newer(&inner).await;
            last_written = Instant::now();
        }
    }
}

/// Writes a snapshot of the published policy, unless the last one has the same version.
pub(crate) async fn write_if_newer(inner: &Arc<EngineState>) {
    let state = inner.published.load();
    let version = state.head.offset;
    if version.get() <= inner.last_snapshot.load(Ordering::Relaxed) {
        return;
    }
    let started_at = Instant::now();
    // Encode at low priority, because a large policy takes seconds of processor time and must not delay requests.
    let Some(body) = encode(&state, Priority::Low).await else { return };
    let bytes = body.len();
    match inner.store.save(snapshot_of(&state, body)).await {
        Ok(()) => {
            inner.last_snapshot.fetch_max(version.get(), Ordering::Relaxed);
            tracing::info!(%version, bytes, took = ?started_at.elapsed(), "snapshot written");
        }
        Err(error) => tracing::error!(error = %causes(&error), "a snapshot can't be stored"),
    }
}

/// Writes a snapshot of an earlier state, for historical questions.
pub(crate) async fn write_earlier(inner: &EngineState, state: &State, priority: Priority) {
    let Some(body) = encode(state, priority).await else { return };
    match inner.store.save_earlier(snapshot_of(state, body)).await {
        Ok(()) => tracing::info!(version = %state.head.offset, "snapshot of an earlier version written"),
        Err(error) => tracing::error!(error = %causes(&error), "a snapshot can't be stored"),
    }
}

fn snapshot_of(state: &State, body: Vec<u8>) -> Snapshot {
    let header = SnapshotHeader {
        format: Policy::SNAPSHOT_FORMAT,
        code_version: CODE_VERSION.to_owned(),
        log_id: state.head.log_id,
        offset: state.head.offset,
        hash: state.head.hash,
    };
    Snapshot { header, body: body.into() }
}

/// Logs why, if it returns nothing.
async fn encode(state: &State, priority: Priority) -> Option<Vec<u8>> {
    let policy = Arc::clone(&state.policy);
    match priority.spawn(move || policy.to_snapshot()).await {
        Ok(Ok(body)) => return Some(body),
        Ok(Err(error)) => tracing::error!(error = %causes(&error), "a snapshot can't be created"),
        Err(error) => tracing::error!(error = %causes(&error), "a snapshot can't be created"),
    }
    None
}

//! A follower's snapshots, so that a start does not read the whole log. A snapshot is used only if the server's log
//! still contains its last event. An invalid or missing snapshot only makes the start slower.

use crate::{api::Api, error::FollowerError, replica::Replica};
use async_trait::async_trait;
use charter_events::{Head, Offset, StoredEvent, Timestamp};
use charter_policy::{CODE_VERSION, Policy};
use charter_store::{
    Append, BoxError, IdempotencyKey, IdempotencyRecord, LogStore, SkippedSnapshot, Snapshot, SnapshotFilter,
    SnapshotHeader, SnapshotSearch, StoreError, chain, snapshot_files::SnapshotFiles,
};
use std::{
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};
use tokio_util::sync::CancellationToken;

/// Returns the newest snapshot that belongs to the server's log, and the log's head at its version.
pub(crate) async fn newest(
    folder: &Path,
    api: &Api,
    head: Head,
) -> Result<Option<(Policy, Head)>, FollowerError> {
    let wanted = SnapshotFilter {
        format: Policy::SNAPSHOT_FORMAT,
        code_version: CODE_VERSION.to_owned(),
        at_most: Some(head.offset),
    };
    let log = ServerLog { api: api.clone(), head };
    let SnapshotSearch { snapshot, skipped: ignored } =
        match SnapshotFiles::new(folder).latest(&log, &wanted).await {
            Ok(loaded) => loaded,
            Err(error) => return Err(unreachable(api, &error)),
        };
    for SkippedSnapshot { name, why } in ignored {
        tracing::info!(name, why, "a snapshot was skipped");
    }
    let Some(Snapshot { header, body }) = snapshot else { return Ok(None) };
    let Some(at) = anchor(api, head, &header).await? else {
        tracing::warn!(offset = %header.offset, "a snapshot that does not belong to this log was skipped");
        return Ok(None);
    };
    let read = tokio::task::spawn_blocking(move || Policy::read_snapshot(body)).await;
    match read.ok().and_then(Result::ok) {
        Some(policy) if policy.version() == at.offset => Ok(Some((policy, at))),
        _ => {
            tracing::warn!(offset = %at.offset, "an unreadable snapshot was skipped");
            Ok(None)
        }
    }
}

/// Returns the log's head at the version of a snapshot, if a command ends there and the hash is equal.
async fn anchor(api: &Api, head: Head, header: &SnapshotHeader) -> Result<Option<Head>, FollowerError> {
    let Some(before) = header.offset.get().checked_sub(1).and_then(Offset::new) else { return Ok(None) };
    let page = api.page(before, 1).await?;
    let fits = |event: &&StoredEvent| {
        event.offset == header.offset && event.hash == header.hash && event.ends_command()
    };
    let Some(event) = page.first().filter(fits) else { return Ok(None) };
    let previous =
        Head { log_id: head.log_id, offset: before, hash: event.prev_hash, recorded_at: Timestamp::MIN };
    Ok(chain::verify(&previous, event).ok())
}

fn unreachable(api: &Api, error: &StoreError) -> FollowerError {
    FollowerError::Unreachable { server: api.server.clone(), why: error.to_string() }
}

/// The version of the last snapshot.
pub(crate) struct LastSnapshot(AtomicU64);

impl LastSnapshot {
    pub(crate) const fn new(version: Offset) -> Self {
        Self(AtomicU64::new(version.get()))
    }
}

/// Writes a snapshot whenever there are enough new events, and a last one when `stop` is cancelled.
pub(crate) async fn write_periodically(replica: Arc<Replica>, last: LastSnapshot, stop: CancellationToken) {
    let mut versions = replica.versions();
    while stop.run_until_cancelled(versions.changed()).await.is_some() {
        let since = versions.borrow_and_update().get().saturating_sub(last.0.load(Ordering::Relaxed));
        if since >= replica.config.snapshot_every_events {
            write(&replica, &last).await;
        }
    }
    write(&replica, &last).await;
}

async fn write(replica: &Replica, last: &LastSnapshot) {
    let Some(folder) = &replica.config.snapshot_dir else { return };
    let state = replica.state();
    let version = state.head.offset;
    if version.get() <= last.0.load(Ordering::Relaxed) {
        return;
    }
    let policy = Arc::clone(&state.policy);
    // Encoding a large policy takes seconds of CPU time, so it does not run on the async threads.
    let encoded = tokio::task::spawn_blocking(move || policy.to_snapshot().map_err(BoxError::from)).await;
    let body = match encoded.unwrap_or_else(|panicked| Err(panicked.into())) {
        Ok(body) => body,
        Err(error) => return tracing::error!(%error, "a snapshot can't be created"),
    };
    let bytes = body.len();
    let header = SnapshotHeader {
        format: Policy::SNAPSHOT_FORMAT,
        code_version: CODE_VERSION.to_owned(),
        log_id: state.head.log_id,
        offset: version,
        hash: state.head.hash,
    };
    match SnapshotFiles::new(folder).newest_only().save(Snapshot { header, body: body.into() }).await {
        Ok(()) => {
            last.0.fetch_max(version.get(), Ordering::Relaxed);
            tracing::info!(%version, bytes, "snapshot written");
        }
        Err(error) => tracing::error!(%error, "a snapshot can't be stored"),
    }
}

/// The server's log as a read-only store, for comparing snapshots with it.
struct ServerLog {
    api: Api,
    head: Head,
}

#[async_trait]
impl LogStore for ServerLog {
    async fn head(&self) -> Result<Head, StoreError> {
        Ok(self.head)
    }

    async fn read(&self, after: Offset, limit: usize) -> Result<Vec<StoredEvent>, StoreError> {
        let page = self.api.page(after, limit).await;
        page.map_err(|error| StoreError::unavailable("reading the server's log", error))
    }

    async fn append(&self) -> Result<Box<dyn Append>, StoreError> {
        Err(StoreError::ReadOnly)
    }

    async fn idempotency_record(
        &self,
        _key: &IdempotencyKey,
    ) -> Result<Option<IdempotencyRecord>, StoreError> {
        Ok(None)
    }

    async fn delete_idempotency_records_before(&self, _before: Timestamp) -> Result<usize, StoreError> {
        Err(StoreError::ReadOnly)
    }
}

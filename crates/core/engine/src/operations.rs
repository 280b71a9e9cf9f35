//! Long-running operations that users request. Any server can report, cancel and resume them by id. Must not know what
//! the work is.
//!
//! An operation is a row in the store. So every server sees the same state, and work can outlive the server that
//! started it. A progress report never undoes a cancellation.

use crate::{
    codes::{self, Code, ErrorCode},
    engine::Engine,
    store_connectivity::with_timeout,
};
use charter_events::{Timestamp, UserId};
use charter_store::{Operation, OperationState, StoreError, TABLE_TEXT_BYTES_MAX, causes};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::sync::Notify;
use uuid::Uuid;

/// The shortest time between two stored progress reports.
const PROGRESS_INTERVAL_MIN: Duration = Duration::from_millis(250);
/// Operations of these kinds continue on another server if theirs is gone. All others are lost with their server.
const RESUMABLE_KIND_PREFIX: &str = "projection.";
/// How often starting an operation is tried while other servers start theirs.
const START_ATTEMPTS_MAX: usize = 5;
/// An operation that can be lost counts as lost after this time without a report.
const LOST_AFTER_MICROS: i64 = 120 * 1_000_000;
/// The detail of an operation that was lost.
const SERVER_STOPPED: &str = "its server stopped";

/// Why a request about an operation failed.
#[derive(Debug, thiserror::Error)]
pub enum OperationError {
    /// The operation does not exist, or was deleted (404).
    #[error("the operation does not exist, or was deleted")]
    NotFound,
    /// The same operation is running already (409).
    #[error("operation `{id}` is already doing this")]
    Running {
        /// The running operation.
        id: Uuid,
    },
    /// Only a running operation can be cancelled (409).
    #[error("the operation is not running: it is {state}")]
    NotRunning { state: &'static str },
    /// Only a cancelled operation can be resumed, and only if no newer one has replaced it (409).
    #[error("the operation can't be resumed: {why}")]
    NotResumable {
        /// The reason, as a text for people.
        why: &'static str,
    },
    /// The store supports no operations (503).
    #[error("this database does not support projections and operations")]
    Unsupported,
    /// The store did not answer, or refused.
    #[error(transparent)]
    Store(StoreError),
}

impl OperationError {
    pub const fn code(&self) -> &'static str {
        self.error_code().name()
    }

    /// Returns the code with its status.
    pub const fn error_code(&self) -> ErrorCode {
        match self {
            Self::NotFound => Code::NotFound.error_code(),
            Self::Running { .. } => codes::OPERATION_RUNNING,
            Self::NotRunning { .. } => codes::NOT_RUNNING,
            Self::NotResumable { .. } => codes::NOT_RESUMABLE,
            Self::Unsupported => codes::TABLES_NOT_KEPT,
            Self::Store(_) => codes::UNAVAILABLE,
        }
    }
}

impl From<StoreError> for OperationError {
    fn from(error: StoreError) -> Self {
        match error {
            StoreError::Refused(_) => Self::Unsupported,
            error => Self::Store(error),
        }
    }
}

pub const fn operation_state(state: OperationState) -> &'static str {
    match state {
        OperationState::Running => "running",
        OperationState::Cancelled => "cancelled",
        OperationState::Done => "done",
        OperationState::Failed => "failed",
    }
}

/// The operation was cancelled, so its work must stop.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the operation was cancelled")]
pub struct OperationCancelled;

/// The operations of all servers. Clones share the same state.
#[derive(Debug, Clone)]
pub struct Operations {
    engine: Engine,
    /// Serializes the start of operations on this server.
    start_lock: Arc<tokio::sync::Mutex<()>>,
    /// Is notified when an operation was started, cancelled or resumed.
    pub changed: Arc<Notify>,
}

/// A running operation. If this is dropped without [`OperationHandle::finish`], the operation is later found to be
/// lost.
#[derive(Debug)]
pub struct OperationHandle {
    registry: Operations,
    operation: Operation,
    reported_at: Option<Instant>,
    cancelled: bool,
}

impl OperationHandle {
    pub const fn id(&self) -> Uuid {
        self.operation.id
    }

    /// Stores the progress, at most four times a second. `total` is 0 if it is unknown.
    ///
    /// # Errors
    /// [`OperationCancelled`] once the operation was cancelled. A store that does not answer is not an error.
    pub async fn progress(&mut self, done: u64, total: u64, detail: &str) -> Result<(), OperationCancelled> {
        self.operation.done = done;
        self.operation.total = total;
        self.operation.detail = truncated(detail);
        if self.reported_at.is_none_or(|at| at.elapsed() >= PROGRESS_INTERVAL_MIN) {
            self.reported_at = Some(Instant::now());
            self.report().await;
        }
        if self.cancelled { Err(OperationCancelled) } else { Ok(()) }
    }

    /// Reads from the store whether the operation was cancelled.
    pub async fn is_cancelled(&mut self) -> bool {
        if let Ok(now) = self.registry.get(self.id()).await {
            self.cancelled = now.state != OperationState::Running;
        }
        self.cancelled
    }

    /// Sets the progress without storing it. The next stored report includes it.
    pub fn set_progress(&mut self, done: u64, total: u64) {
        self.operation.done = done;
        self.operation.total = total;
    }

    async fn report(&mut self) {
        if self.is_cancelled().await {
            return;
        }
        self.operation.updated_at = self.registry.engine.time();
        let put = self.registry.engine.inner.store.put_operation(&self.operation);
        if let Err(error) = put.await {
            tracing::warn!(id = %self.id(), error = %causes(&error), "the progress of an operation can't be stored");
        }
    }

    /// Ends the operation as done or as failed, with a detail for people.
    ///
    /// # Errors
    /// [`OperationError::Store`] if this can't be stored.
    pub async fn finish(mut self, outcome: Result<String, String>) -> Result<Operation, OperationError> {
        let (state, detail) = match outcome {
            Ok(detail) => (OperationState::Done, detail),
            Err(detail) => (OperationState::Failed, detail),
        };
        if state == OperationState::Done {
            self.operation.done = self.operation.total;
        }
        self.operation.state = state;
        self.operation.detail = truncated(&detail);
        self.operation.updated_at = self.registry.engine.time();
        self.registry.engine.inner.store.put_operation(&self.operation).await?;
        Ok(self.operation)
    }
}

/// Truncates a text to the size that the store accepts.
pub fn truncated(text: &str) -> String {
    let mut end = text.len().min(TABLE_TEXT_BYTES_MAX);
    while !text.is_char_boundary(end) {
        end -= 1;
    }
    text.get(..end).unwrap_or_default().to_owned()
}

/// Whether the server that ran the operation is gone: there was no report for long, and no other server continues it.
fn is_lost(operation: &Operation, now: Timestamp) -> bool {
    can_be_lost(operation) && operation.updated_at.saturating_add_micros(LOST_AFTER_MICROS) < now
}

fn can_be_lost(operation: &Operation) -> bool {
    operation.state == OperationState::Running && !operation.kind.starts_with(RESUMABLE_KIND_PREFIX)
}

impl Operations {
    /// Creates the access to the operations in the store of an engine.
    pub fn new(engine: Engine) -> Self {
        Self { engine, start_lock: Arc::default(), changed: Arc::default() }
    }

    /// Returns the stored operations, newest first.
    ///
    /// # Errors
    /// [`OperationError::Unsupported`], [`OperationError::Store`].
    pub async fn list(&self) -> Result<Vec<Operation>, OperationError> {
        let all = self.engine.inner.store.operations();
        let mut all =
            with_timeout(self.engine.inner.config.store_wait, "reading the operations", all).await?;
        for operation in &mut all {
            if is_lost(operation, self.engine.time()) {
                let ended = self.end(operation, OperationState::Failed, SERVER_STOPPED).await?;
                if let Some(ended) = ended {
                    *operation = ended;
                }
            }
        }
        Ok(all)
    }

    /// Fails the operations that were lost with their server, if no other server runs. A server calls this once, before
    /// it starts any. Otherwise they are found to be lost only after a while without a report.
    ///
    /// # Errors
    /// Those of [`Self::list`].
    pub async fn fail_abandoned(&self) -> Result<(), OperationError> {
        let mut abandoned = self.list().await?;
        abandoned.retain(can_be_lost);
        if abandoned.is_empty() {
            return Ok(());
        }
        // List the servers after the operations. In the other order, a server that started in between would be missing,
        // and its operation would look abandoned.
        let servers = self.engine.inner.store.active_servers(self.engine.time()).await?;
        if servers.iter().all(|lease| lease.server == self.engine.server_id()) {
            for operation in &abandoned {
                self.end(operation, OperationState::Failed, SERVER_STOPPED).await?;
            }
        }
        Ok(())
    }

    /// Returns one operation.
    ///
    /// # Errors
    /// [`OperationError::NotFound`], and those of [`Self::list`].
    pub async fn get(&self, id: Uuid) -> Result<Operation, OperationError> {
        let all = self.list().await?;
        all.into_iter().find(|operation| operation.id == id).ok_or(OperationError::NotFound)
    }

    /// Starts an operation, unless one of the same kind and target is running.
    ///
    /// # Errors
    /// [`OperationError::Running`], and those of [`Self::list`].
    pub async fn begin(
        &self,
        kind: &str,
        target: &str,
        requested_by: Option<UserId>,
    ) -> Result<OperationHandle, OperationError> {
        let same = |other: &Operation| other.kind == kind && other.target == target;
        let operation = self.begin_unless(kind, target, requested_by, same).await?;
        Ok(OperationHandle { registry: self.clone(), operation, reported_at: None, cancelled: false })
    }

    /// Cancels an operation. If it can be resumed, its work so far is kept.
    ///
    /// # Errors
    /// [`OperationError::NotFound`], [`OperationError::NotRunning`], and those of [`Self::list`].
    pub async fn cancel(&self, id: Uuid) -> Result<Operation, OperationError> {
        let running = OperationState::Running;
        let cancelled = OperationState::Cancelled;
        if !self.move_operation(id, running, cancelled).await? {
            let state = operation_state(self.get(id).await?.state);
            return Err(OperationError::NotRunning { state });
        }
        self.get(id).await
    }

    /// Resumes a cancelled operation.
    ///
    /// # Errors
    /// [`OperationError::NotFound`]. [`OperationError::NotResumable`] if it was not cancelled, is of a kind that can't
    /// be resumed, or was replaced by a newer one. Those of [`Self::list`].
    pub async fn resume(&self, id: Uuid) -> Result<Operation, OperationError> {
        let _one_at_a_time = self.start_lock.lock().await;
        let all = self.list().await?;
        let operation = all.iter().find(|one| one.id == id).ok_or(OperationError::NotFound)?;
        let newest = all.iter().find(|one| has_same_subject(one, operation));
        let why = if !operation.kind.starts_with(RESUMABLE_KIND_PREFIX) {
            Some("this kind of operation has to be started again")
        } else if operation.state != OperationState::Cancelled {
            Some("it was not cancelled")
        } else if newest.is_some_and(|newest| newest.id != id) {
            Some("a newer operation has replaced it")
        } else {
            None
        };
        if let Some(why) = why {
            return Err(OperationError::NotResumable { why });
        }
        let cancelled = OperationState::Cancelled;
        let running = OperationState::Running;
        if !self.move_operation(id, cancelled, running).await? {
            return Err(OperationError::NotResumable { why: "it was not cancelled" });
        }
        self.get(id).await
    }

    async fn move_operation(
        &self,
        id: Uuid,
        from: OperationState,
        to: OperationState,
    ) -> Result<bool, OperationError> {
        let moved = self.engine.inner.store.change_operation_state(id, from, to, self.engine.time()).await?;
        self.changed.notify_one();
        Ok(moved)
    }
}

/// Whether two operations have the same subject, so that only the newest can be resumed. All generations of a
/// projection (whose number ends the target) are the same subject.
fn has_same_subject(one: &Operation, other: &Operation) -> bool {
    fn subject(operation: &Operation) -> (&str, &str) {
        match operation.target.rsplit_once('/') {
            Some((target, _)) if operation.kind.starts_with(RESUMABLE_KIND_PREFIX) => {
                (RESUMABLE_KIND_PREFIX, target)
            }
            _ => (&operation.kind, &operation.target),
        }
    }
    subject(one) == subject(other)
}

impl Operations {
    /// Stores that an operation is running, unless one that excludes it is.
    pub async fn begin_unless(
        &self,
        kind: &str,
        target: &str,
        requested_by: Option<UserId>,
        excluded_by: impl Fn(&Operation) -> bool,
    ) -> Result<Operation, OperationError> {
        let _one_at_a_time = self.start_lock.lock().await;
        for _ in 0..START_ATTEMPTS_MAX {
            let all = self.list().await?;
            let running: Vec<_> = all.iter().filter(|one| one.state == OperationState::Running).collect();
            if let Some(other) = running.iter().find(|other| excluded_by(other)) {
                return Err(OperationError::Running { id: other.id });
            }
            let seen: Vec<Uuid> = running.iter().map(|one| one.id).collect();
            let operation = self.new_operation(&all, kind, target, requested_by);
            if self.engine.inner.store.begin_operation(&operation, &seen).await? {
                self.changed.notify_one();
                return Ok(operation);
            }
            // Try again with a fresh list, because another server has started an operation that may exclude ours.
        }
        let what = "starting an operation";
        Err(StoreError::Unavailable { what, source: None }.into())
    }

    fn new_operation(
        &self,
        all: &[Operation],
        kind: &str,
        target: &str,
        requested_by: Option<UserId>,
    ) -> Operation {
        // Make `started_at` later than that of every existing operation, even if the clock went back, because
        // operations are sorted by it.
        let latest = all.iter().map(|operation| operation.started_at.saturating_add_micros(1)).max();
        let now = self.engine.time();
        Operation {
            id: Uuid::now_v7(),
            kind: kind.to_owned(),
            target: target.to_owned(),
            state: OperationState::Running,
            detail: "waiting".to_owned(),
            done: 0,
            total: 0,
            requested_by: requested_by.map(UserId::as_uuid),
            started_at: latest.map_or(now, |latest| latest.max(now)),
            updated_at: now,
        }
    }

    /// Ends a running operation with a detail for people. Returns none if it was no longer running. The detail is
    /// stored first, and only if the operation is running. So this never overwrites what another server did meanwhile.
    pub async fn end(
        &self,
        operation: &Operation,
        state: OperationState,
        detail: &str,
    ) -> Result<Option<Operation>, StoreError> {
        let running = OperationState::Running;
        let updated = Operation {
            state: running,
            detail: truncated(detail),
            updated_at: self.engine.time(),
            ..operation.clone()
        };
        self.engine.inner.store.put_operation(&updated).await?;
        let moved = self
            .engine
            .inner
            .store
            .change_operation_state(updated.id, running, state, updated.updated_at)
            .await?;
        Ok(moved.then_some(Operation { state, ..updated }))
    }
}

//! Builds the policy from the log: from a snapshot whose anchor is checked, and the events after it, each verified
//! against its predecessor. No event is ever skipped: a skipped revocation grants access.

use crate::{
    config::{StartProgress, StartProgressFn},
    health::NotReady,
    published_policy::State,
};
use charter_events::{DecodeError, Event, EventMeta, Hash, Head, Offset, StoredEvent, Timestamp, UserId};
use charter_policy::{CODE_VERSION, FoldError, Policy};
use charter_store::{
    Fault, FaultKind, Pages, SkippedSnapshot, Snapshot, SnapshotFilter, SnapshotSearch, Store, StoreError,
    chain::{self, Verifier},
};
use std::sync::Arc;
use tokio::{sync::mpsc, task::JoinHandle};

/// How many events are read at once.
const PAGE_EVENTS_MAX: usize = 2_000;
/// How many pages wait between two stages of a fold.
const QUEUED_PAGES_MAX: usize = 2;

#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    /// An event differs from what was written.
    #[error(transparent)]
    Damaged(Fault),
    /// This build can't read an event.
    #[error("the event at offset {offset} can't be read")]
    Unknown {
        offset: Offset,
        #[source]
        source: DecodeError,
    },
    /// An event contradicts those before it.
    #[error("the event at offset {offset} contradicts earlier events")]
    Inconsistent {
        offset: Offset,
        #[source]
        source: FoldError,
    },
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl LoadError {
    /// Returns what this error means for the readiness of a server.
    pub fn not_ready(&self) -> NotReady {
        match self {
            Self::Damaged(fault) => NotReady::Damaged { offset: fault.offset },
            Self::Unknown { offset, .. } => NotReady::UnknownEvent { offset: *offset },
            Self::Inconsistent { offset, .. } => NotReady::Inconsistent { offset: *offset },
            Self::Store(StoreError::Damaged(fault)) => NotReady::Damaged { offset: fault.offset },
            Self::Store(_) => NotReady::StoreUnavailable,
        }
    }
}

#[derive(Clone)]
pub struct Folded {
    /// The policy at the head.
    pub policy: Policy,
    pub head: Head,
    /// The version of the snapshot that the fold began with. None if it read the whole log.
    pub from_snapshot: Option<Offset>,
}

/// A policy that is being built from a log.
pub struct Folding {
    /// The policy after the events so far.
    pub policy: Policy,
    /// The users that were erased by the events so far. Cached data about them must be removed.
    pub(crate) erased: Vec<UserId>,
    verifier: Verifier,
}

impl Folding {
    /// Begins with the policy at a head.
    pub const fn new(policy: Policy, head: Head) -> Self {
        Self { policy, erased: Vec::new(), verifier: Verifier::between_commands(head) }
    }

    /// Returns the last event that was applied.
    pub const fn head(&self) -> Head {
        self.verifier.head()
    }

    /// Verifies and applies the next events.
    pub(crate) fn fold(&mut self, events: &[StoredEvent]) -> Result<(), LoadError> {
        events.iter().try_for_each(|event| self.fold_with(event, |_, _| {}))
    }

    /// Verifies and applies the next event. Calls `observe` with it and the state just before it.
    ///
    /// # Errors
    /// [`LoadError`].
    pub fn fold_with(
        &mut self,
        event: &StoredEvent,
        observe: impl FnOnce(&Policy, &Event),
    ) -> Result<(), LoadError> {
        let decoded = verify_and_decode(&mut self.verifier, event)?;
        observe(&self.policy, &decoded);
        apply(&mut self.policy, &mut self.erased, &event.meta(), &decoded)
    }

    /// Fails unless the last event is the head of the log.
    pub(crate) fn require_head(&self, head: &Head) -> Result<(), LoadError> {
        let at = self.head();
        if self.verifier.within_command() || at.offset < head.offset {
            let missing = at.offset.plus(1).unwrap_or(Offset::MAX);
            return Err(LoadError::Damaged(Fault::new(missing, FaultKind::Missing)));
        }
        if at != *head {
            return Err(LoadError::Damaged(Fault::new(at.offset, FaultKind::HeadMismatch)));
        }
        Ok(())
    }
}

fn verify_and_decode(verifier: &mut Verifier, event: &StoredEvent) -> Result<Event, LoadError> {
    verifier.next(event).map_err(LoadError::Damaged)?;
    event.decode().map_err(|source| LoadError::Unknown { offset: event.offset, source })
}

fn apply(
    policy: &mut Policy,
    erased: &mut Vec<UserId>,
    meta: &EventMeta,
    event: &Event,
) -> Result<(), LoadError> {
    policy.apply(meta, event).map_err(|source| LoadError::Inconsistent { offset: meta.offset, source })?;
    if let Event::UserErased(event) = event {
        erased.push(event.user);
    }
    Ok(())
}

/// Folds the log of a store up to its head, from the newest usable snapshot or from the beginning.
///
/// # Errors
/// [`LoadError`] at the first event that is damaged, unknown or inconsistent, and if the store can't be read.
pub async fn fold_log(store: &dyn Store, progress: Option<&StartProgressFn>) -> Result<Folded, LoadError> {
    let head = store.head().await?;
    let snapshot = usable_snapshot(store, &head).await?;
    let from_snapshot = snapshot.as_ref().map(|(_, anchor)| anchor.offset);
    let (policy, at) = snapshot.unwrap_or_else(|| (Policy::new(), chain::empty(head.log_id)));
    let folding = fold_until(store, Folding::new(policy, at), &head, progress).await?;
    Ok(Folded { policy: folding.policy, head, from_snapshot })
}

/// Reads, verifies and applies the events up to `head`.
///
/// Three stages work on consecutive pages at the same time: reading, verifying and decoding, and applying. A stage that
/// fails passes on the events before the fault. A stage ends when a neighbour does, so dropping this future ends all.
pub(crate) async fn fold_until(
    store: &dyn Store,
    folding: Folding,
    head: &Head,
    progress: Option<&StartProgressFn>,
) -> Result<Folding, LoadError> {
    let Folding { mut policy, mut erased, verifier } = folding;
    let mut pages = Pages::new(store, verifier.head().offset, head.offset).with_events_max(PAGE_EVENTS_MAX);
    let (to_verifier, stored_pages) = mpsc::channel(QUEUED_PAGES_MAX);
    let (to_policy, mut decoded_pages) = mpsc::channel(QUEUED_PAGES_MAX);
    let verifying = tokio::task::spawn_blocking(move || verify_pages(verifier, stored_pages, &to_policy));
    let progress = progress.cloned();
    let total = head.offset;
    let applying = tokio::task::spawn_blocking(move || {
        while let Some(page) = decoded_pages.blocking_recv() {
            for (meta, event) in &page {
                apply(&mut policy, &mut erased, meta, event)?;
            }
            if let Some(progress) = &progress {
                progress(StartProgress { done: policy.version(), total });
            }
        }
        Ok((policy, erased))
    });
    let reading = async move {
        while let Some(page) = pages.next().await? {
            if to_verifier.send(page).await.is_err() {
                break;
            }
        }
        Ok::<(), StoreError>(())
    };
    let read = reading.await;
    // Check the stages' results from last to first. A later stage works on earlier events, so this order reports the
    // error that comes first in the log.
    let (policy, erased) = finished(applying).await?;
    let folding = Folding { policy, erased, verifier: finished(verifying).await? };
    read?;
    folding.require_head(head)?;
    Ok(folding)
}

fn verify_pages(
    mut verifier: Verifier,
    mut pages: mpsc::Receiver<Vec<StoredEvent>>,
    to_policy: &mpsc::Sender<Vec<(EventMeta, Event)>>,
) -> Result<Verifier, LoadError> {
    while let Some(page) = pages.blocking_recv() {
        let mut decoded = Vec::with_capacity(page.len());
        let verified = page.iter().try_for_each(|stored| {
            verify_and_decode(&mut verifier, stored).map(|event| decoded.push((stored.meta(), event)))
        });
        let has_ended = to_policy.blocking_send(decoded).is_err();
        verified?;
        if has_ended {
            break;
        }
    }
    Ok(verifier)
}

/// Waits for a stage of a fold, and passes its panic on.
async fn finished<T>(stage: JoinHandle<Result<T, LoadError>>) -> Result<T, LoadError> {
    stage.await.unwrap_or_else(|error| match error.try_into_panic() {
        Ok(panic) => std::panic::resume_unwind(panic),
        Err(cancelled) => Err(StoreError::unavailable("folding the log", cancelled).into()),
    })
}

/// Returns how many events to read next. Never beyond the head: events that are appended meanwhile are left for later.
pub fn page_limit(at: Offset, head: &Head) -> usize {
    let missing = head.offset.get().saturating_sub(at.get());
    usize::try_from(missing).unwrap_or(usize::MAX).min(PAGE_EVENTS_MAX)
}

/// Returns the newest snapshot that belongs to this log and whose anchor is still in it. Others are ignored: the log is
/// authoritative, and can always be replayed.
pub(crate) async fn usable_snapshot(
    store: &dyn Store,
    head: &Head,
) -> Result<Option<(Policy, Head)>, LoadError> {
    let filter = SnapshotFilter {
        format: Policy::SNAPSHOT_FORMAT,
        code_version: CODE_VERSION.to_owned(),
        at_most: Some(head.offset),
    };
    let SnapshotSearch { snapshot, skipped: ignored } = store.latest(&filter).await?;
    for SkippedSnapshot { name, why } in ignored {
        tracing::info!(name, why, "a snapshot was skipped");
    }
    let Some(Snapshot { header, body }) = snapshot else { return Ok(None) };
    let Some(anchor) = anchor(store, head, header.offset, header.hash).await? else {
        tracing::warn!(offset = %header.offset, "a snapshot that does not belong to this log was skipped");
        return Ok(None);
    };
    // Decoding a large policy takes seconds of processor time, so it runs on a blocking thread.
    match tokio::task::spawn_blocking(move || Policy::read_snapshot(body)).await {
        Ok(Ok(policy)) if policy.version() == header.offset => Ok(Some((policy, anchor))),
        Ok(_) | Err(_) => {
            tracing::warn!(offset = %header.offset, "an unreadable snapshot was skipped");
            Ok(None)
        }
    }
}

/// Returns the head as it was at an offset. None unless the event there ends a command, and both its stored and its
/// computed hash are the given one.
async fn anchor(
    store: &dyn Store,
    head: &Head,
    offset: Offset,
    hash: Hash,
) -> Result<Option<Head>, LoadError> {
    let Some(before) = offset.get().checked_sub(1).and_then(Offset::new) else { return Ok(None) };
    let events = store.read(before, 1).await?;
    let fits = |event: &&StoredEvent| event.offset == offset && event.hash == hash && event.ends_command();
    let Some(event) = events.first().filter(fits) else { return Ok(None) };
    let previous =
        Head { log_id: head.log_id, offset: before, hash: event.prev_hash, recorded_at: Timestamp::MIN };
    Ok(chain::verify(&previous, event).ok())
}

/// Returns a fold to continue if the log has grown since a state. The state must have been published before the head
/// was read. A log that ends before it, or differs there, is not the log that this server has seen.
pub(crate) fn folding_if_behind(state: &State, head: &Head) -> Result<Option<Folding>, LoadError> {
    if *head == state.head {
        return Ok(None);
    }
    if head.log_id != state.head.log_id || head.offset == state.head.offset {
        return Err(LoadError::Damaged(Fault::new(state.head.offset, FaultKind::HeadMismatch)));
    }
    if head.offset < state.head.offset {
        tracing::error!(
            stored = %head.offset,
            seen = %state.head.offset,
            "the database has lost events, as after a restore or a failover to an asynchronous standby: \
             see \"Failover\" in docs/operate/postgresql.md"
        );
        let missing = head.offset.plus(1).unwrap_or(Offset::MAX);
        return Err(LoadError::Damaged(Fault::new(missing, FaultKind::Missing)));
    }
    Ok(Some(Folding::new((*state.policy).clone(), state.head)))
}

/// Returns the state at a previous head of the log.
///
/// # Errors
/// [`LoadError`].
pub async fn state_at(store: &dyn Store, head: Head) -> Result<Arc<State>, LoadError> {
    let snapshot = usable_snapshot(store, &head).await?;
    let (policy, at) = snapshot.unwrap_or_else(|| (Policy::new(), chain::empty(head.log_id)));
    fold_to(store, Folding::new(policy, at), head).await
}

/// Continues a fold up to a head.
///
/// # Errors
/// [`LoadError`].
pub async fn fold_to(store: &dyn Store, folding: Folding, head: Head) -> Result<Arc<State>, LoadError> {
    let folding = fold_until(store, folding, &head, None).await?;
    Ok(Arc::new(State { policy: Arc::new(folding.policy), head }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_store::MemoryStore;
    use charter_store_conformance::{EventWriter, batch_of, group_renamed, meta};
    use charter_testkit::workload::{RbacW, Size};

    /// More than all stages and their queues hold at once.
    const MANY_EVENTS: usize = 10 * PAGE_EVENTS_MAX;

    /// Appends one command and returns the offset of its last event. `type_name` replaces the type of that event.
    async fn append(store: &dyn Store, events: &[Event], type_name: Option<&str>) -> Offset {
        let mut append = store.append().await.unwrap();
        let head = append.head();
        let mut stored = EventWriter::new(head).with(&meta(head.offset.get().into()), events);
        if let Some((last, type_name)) = stored.last_mut().zip(type_name) {
            last.type_name = type_name.to_owned();
            last.hash = chain::hash(head.log_id, last);
        }
        append.write(&batch_of(stored)).await.unwrap();
        append.commit().await.unwrap().offset
    }

    fn world() -> Vec<Event> {
        RbacW::new(Size::S, 1).events().map(|(_, event)| event).take(MANY_EVENTS).collect()
    }

    #[tokio::test]
    async fn fold_of_many_pages_equals_a_fold_of_one_event_at_a_time() {
        let store: &dyn Store = &MemoryStore::default();
        append(store, &world(), None).await;

        let folded = fold_log(store, None).await.unwrap();

        let mut expected = Folding::new(Policy::new(), chain::empty(folded.head.log_id));
        expected.fold(&charter_store_conformance::read_verified(store).await).unwrap();
        assert_eq!(folded.head, expected.head());
        assert_eq!(folded.policy.digest(), expected.policy.digest());
    }

    #[tokio::test]
    async fn fold_reports_the_first_fault_whichever_stage_finds_it() {
        let world = world();
        let of_no_group = [group_renamed(u128::MAX, "Nobody")];
        for (first, second) in [(None, Some("future.happened")), (Some("future.happened"), None)] {
            let store: &dyn Store = &MemoryStore::default();
            append(store, &world, None).await;
            let offset = append(store, &of_no_group, first).await;
            append(store, &of_no_group, second).await;
            append(store, &world, None).await;

            let found = fold_log(store, None).await.map(drop).unwrap_err().not_ready();

            let expected = match first {
                None => NotReady::Inconsistent { offset },
                Some(_) => NotReady::UnknownEvent { offset },
            };
            assert_eq!(found, expected);
        }
    }
}

//! Compares evidence with a log, which may be missing.

use super::evidence::{Evidence, Source};
use crate::{
    error::{Result, ServerError, error_chain},
    store::store_failure,
};
use charter_events::{Event, Hash, Head, LogId, Offset, StoredEvent, Timestamp};
use charter_store::{
    AsOf, Store,
    as_of::{ResolveVersionError, clock_corrections, resolve_version},
};
use charter_transparency::Tree;

/// A log up to the head that it had when this was made.
pub(super) struct LogView<'a> {
    log: Option<(&'a dyn Store, Head)>,
    /// The tree as far as checkpoints have needed it.
    tree: Tree,
}

impl<'a> LogView<'a> {
    pub(super) async fn read(store: Option<&'a dyn Store>) -> Result<Self> {
        let log = match store {
            Some(store) => Some((store, store.head().await.map_err(|error| store_failure(&error))?)),
            None => None,
        };
        Ok(Self { log, tree: Tree::default() })
    }

    pub(super) fn has_id(&self, log_id: LogId) -> bool {
        self.log.is_some_and(|(_, head)| head.log_id == log_id)
    }

    /// Whether the store holds events of this log.
    pub(super) fn is_log(&self, log_id: LogId) -> bool {
        self.log.is_some_and(|(_, head)| head.log_id == log_id && head.offset > Offset::ZERO)
    }

    /// Whether the log has the event that the evidence has seen. Checkpoints are quickest in ascending order.
    pub(super) async fn has(&mut self, evidence: &Evidence) -> Result<bool> {
        let Some((store, head)) = self.log else { return Ok(false) };
        if head.log_id != evidence.log_id || head.offset < evidence.offset {
            return Ok(false);
        }
        let hash = match evidence.source {
            Source::Checkpoint => Some(self.root_at(store, evidence.offset).await?),
            _ => self.event(evidence.offset).await?.map(|event| event.hash),
        };
        Ok(hash == Some(evidence.hash))
    }

    /// Returns the first event that is certainly lost, given evidence that the log lacks.
    pub(super) async fn first_lost(&self, evidence: &Evidence) -> Result<Offset> {
        let Some((store, head)) = self.log.filter(|_| self.has_id(evidence.log_id)) else {
            return Ok(next(Offset::ZERO));
        };
        let last_possibly_shared = match evidence.recorded_at {
            None => head.offset,
            // An event that was recorded after a lost one has taken the place of another.
            Some(time) => last_event_until(store, &head, time).await?,
        };
        Ok(next(last_possibly_shared).min(evidence.differs_from.unwrap_or(evidence.offset)))
    }

    /// Whether `charter system restore` has written the event at an offset.
    pub(super) async fn is_restore(&self, offset: Offset) -> Result<bool> {
        let event = self.event(offset).await?;
        Ok(event.is_some_and(|event| matches!(event.decode(), Ok(Event::BackupRestored(_)))))
    }

    pub(super) async fn event(&self, offset: Offset) -> Result<Option<StoredEvent>> {
        let Some((store, _)) = self.log.filter(|(_, head)| offset <= head.offset) else { return Ok(None) };
        let Some(before) = offset.get().checked_sub(1).and_then(Offset::new) else { return Ok(None) };
        Ok(store.read(before, 1).await.map_err(|error| store_failure(&error))?.into_iter().next())
    }

    async fn root_at(&mut self, store: &dyn Store, offset: Offset) -> Result<Hash> {
        if self.tree.size() > offset.get() {
            self.tree = Tree::default();
        }
        while self.tree.size() < offset.get() {
            let after = Offset::new(self.tree.size()).unwrap_or(Offset::MAX);
            let limit = usize::try_from(offset.get() - after.get()).unwrap_or(usize::MAX);
            let hashes = store.hashes(after, limit).await.map_err(|error| store_failure(&error))?;
            if hashes.is_empty() {
                return Err(ServerError::new(format!("the log ends at offset {after}, before its head")));
            }
            hashes.into_iter().for_each(|hash| self.tree.push(hash));
        }
        Ok(self.tree.root())
    }
}

async fn last_event_until(store: &dyn Store, head: &Head, time: Timestamp) -> Result<Offset> {
    if head.recorded_at <= time {
        return Ok(head.offset);
    }
    let corrections = clock_corrections(store, head).await.map_err(|error| store_failure(&error))?;
    match resolve_version(store, head, &corrections, AsOf::Time(time), time).await {
        Ok(version) => Ok(version.head.offset),
        Err(ResolveVersionError::BeforeFirstEvent { .. }) => Ok(Offset::ZERO),
        Err(error) => Err(ServerError::new(error_chain(&error))),
    }
}

fn next(offset: Offset) -> Offset {
    offset.plus(1).unwrap_or(Offset::MAX)
}

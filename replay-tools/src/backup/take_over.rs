//! The file by which a restore with `--take-over` tells the servers of the replaced installation to stop.
//!
//! It is a copy of the restore's timeline, under a name that never changes. So a server needs one request to see it.

use super::{BackupError, Place, Timeline, place_file::PlaceFile, timeline::hash_at};
use charter_events::{Head, LogId, Offset, Timestamp};
use charter_policy::Policy;
use charter_store::{
    Store,
    as_of::{LostTime, event_at},
    lost_times,
};

impl Place {
    pub(super) fn take_over_file(&self, log_id: LogId) -> PlaceFile<'_> {
        self.file(&format!("charter-{log_id}.take-over"))
    }

    /// Records that the installation on this timeline has replaced all others.
    pub async fn record_take_over(&self, timeline: &Timeline) -> Result<(), BackupError> {
        self.take_over_file(timeline.log_id).put(&timeline.write()?).await
    }

    /// A bad file proves no take-over, and so counts as missing.
    pub(super) async fn last_take_over(&self, log_id: LogId) -> Result<Option<Timeline>, BackupError> {
        match self.take_over_file(log_id).read_start().await {
            Ok(bytes) => {
                Ok(bytes.and_then(|bytes| Timeline::read(&bytes).ok()).filter(|it| it.log_id == log_id))
            }
            Err(error) if error.is_bad_file() => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Returns when another store has taken the place over, if that is the last take-over.
    async fn taken_by_other_at(
        &self,
        store: &dyn Store,
        log_id: LogId,
    ) -> Result<Option<Timestamp>, BackupError> {
        let Some(take_over) = self.last_take_over(log_id).await? else { return Ok(None) };
        let is_own = hash_at(store, take_over.first()).await? == Some(take_over.first_hash);
        Ok((!is_own).then_some(take_over.made_at))
    }

    /// Returns the time for which a store has no history, because another store has been the installation since then.
    pub async fn time_of_other_store(
        &self,
        store: &dyn Store,
        now: Timestamp,
    ) -> Result<Option<LostTime>, BackupError> {
        let head = store.head().await?;
        let Some(taken_at) = self.taken_by_other_at(store, head.log_id).await? else { return Ok(None) };
        let lost = LostTime { version: head.offset, from: taken_at.max(head.recorded_at), to: now };
        Ok((lost.from < lost.to).then_some(lost))
    }

    /// Returns when a take-over has replaced a store. A store that an operator has restored since then, or whose loss
    /// they have accepted since, is not the store that the take-over meant.
    pub async fn replaced_at(
        &self,
        store: &dyn Store,
        policy: &Policy,
        log_id: LogId,
    ) -> Result<Option<Timestamp>, BackupError> {
        let Some(taken_at) = self.taken_by_other_at(store, log_id).await? else { return Ok(None) };
        let mut chosen_at = lost_times::read(store).await?.into_iter().map(|lost| lost.to).max();
        if let Some(restore) = policy.restores().last() {
            chosen_at = chosen_at.max(Some(event_at(store, *restore).await?.recorded_at));
        }
        Ok(Some(taken_at).filter(|time| chosen_at < Some(*time)))
    }

    /// Gives the place to a store, whatever has taken it over. The store's last command must be new, and have only one
    /// event, because the new timeline is known by that event. Returns the address of a key file that was set aside.
    pub async fn take_back(&self, store: &dyn Store, now: Timestamp) -> Result<Option<String>, BackupError> {
        let head = store.head().await?;
        let first = event_at(store, head.offset).await?;
        let offset = Offset::new(head.offset.get().saturating_sub(1)).unwrap_or_default();
        let fork = Head { offset, hash: first.prev_hash, ..head };
        let parent = self.segments_and_timelines(head.log_id).await?.timelines.of_store(store).await?;
        let timeline = self.record_timeline(parent, fork, first.hash, true, now).await?;
        self.record_take_over(&timeline).await?;
        match self.keys_missing(store).await {
            Ok(missing) if missing.is_empty() => self.replace_keys(store, now).await.map(|_| None),
            Ok(_) | Err(BackupError::ForeignKeys { .. } | BackupError::Keys { .. }) => {
                self.set_key_file_aside(store, now).await.map(Some)
            }
            Err(error) => Err(error),
        }
    }
}

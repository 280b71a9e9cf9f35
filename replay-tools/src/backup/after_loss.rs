//! Lets the backups continue after an accepted loss. The place may still have the lost events, and would otherwise
//! refuse the history that replaces them.

use super::{BackupError, Installation, Place, timeline::hash_at};
use charter_events::{Head, Offset, Timestamp};
use charter_store::{Store, as_of::LostTime, lost_times};

impl Place {
    /// Begins a timeline after the last event that survived the store's newest accepted loss. Returns whether it did.
    ///
    /// It does nothing until the log has continued, because a timeline is known by its first event. It also does
    /// nothing if the place has anything from after the loss, because an old copy of a database must not take the place
    /// over.
    pub(super) async fn record_accepted_loss(
        &self,
        store: &dyn Store,
        now: Timestamp,
    ) -> Result<bool, BackupError> {
        let Some(lost) = lost_times::read(store).await?.into_iter().max_by_key(|lost| lost.to) else {
            return Ok(false);
        };
        let log_id = store.head().await?.log_id;
        let fork_hash = hash_at(store, lost.version).await?;
        let first_hash = hash_at(store, lost.version.plus(1).unwrap_or(Offset::MAX)).await?;
        let (Some(fork_hash), Some(first_hash)) = (fork_hash, first_hash) else { return Ok(false) };
        let fork = Head { log_id, offset: lost.version, hash: fork_hash, recorded_at: lost.from };
        let found = self.segments_and_timelines(log_id).await?;
        if found
            .timelines
            .all()
            .iter()
            .any(|timeline| timeline.made_at > lost.to || timeline.first_hash == first_hash)
            || self.has_files_after(store, &found, &lost).await?
        {
            return Ok(false);
        }
        self.record_timeline(found.timelines.current(), fork, first_hash, true, now).await?;
        Ok(true)
    }

    async fn has_files_after(
        &self,
        store: &dyn Store,
        found: &Installation,
        lost: &LostTime,
    ) -> Result<bool, BackupError> {
        // A key file of this history says nothing, because this server may have written it since.
        match self.has_own_key_file(store, found.log_id).await {
            Ok(_) => {}
            Err(BackupError::ForeignKeys { .. }) => {
                let keys = self.keys(found.log_id).await?;
                if keys.is_some_and(|keys| keys.log_id != found.log_id || keys.made_at > lost.to) {
                    return Ok(true);
                }
            }
            Err(error) => return Err(error),
        }
        let parts = found.segments_of(found.timelines.current());
        let whole = parts.iter().filter(|part| part.last == part.segment.last);
        match whole.max_by_key(|part| part.last) {
            Some(newest) => Ok(self.segment_end(&newest.segment).await?.recorded_at > lost.to),
            None => Ok(false),
        }
    }
}

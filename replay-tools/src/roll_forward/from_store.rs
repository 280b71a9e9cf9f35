//! Reads later events from a store, whose log may be damaged.

use super::{
    Sources,
    chains::{Chains, Link, back},
    proof::Witness,
};
use crate::backup::{BackupError, FIRST_TIMELINE, Secrets, UserKeys};
use charter_events::{Head, Offset, StoredEvent, Timestamp};
use charter_store::{READ_EVENTS_MAX, Store, StoreError, chain};

const OLD_STORE: &str = "the old store";

impl Sources {
    /// Adds the events, the head and the secrets of a store that the operator trusts. It must have the backup's log.
    ///
    /// # Errors
    /// If the store does not answer, or the events can't be kept.
    pub async fn read_old_store(&mut self, store: &dyn Store, now: Timestamp) -> Result<(), BackupError> {
        let head = store.head().await?;
        if let Some(intact) = self.read_store(store, head).await? {
            self.trust(Witness::OldStore, OLD_STORE, intact.into(), intact.recorded_at);
        }
        self.trust(Witness::OldStore, OLD_STORE, head.into(), head.recorded_at);
        self.old_store_head = Some(head.into());
        if let Err(error) = self.read_secrets_of(store, now).await {
            self.unread.push(format!("the secrets of the old store: {error}"));
        }
        Ok(())
    }

    async fn read_secrets_of(&mut self, store: &dyn Store, now: Timestamp) -> Result<(), BackupError> {
        let secrets = Secrets::of_store(store, FIRST_TIMELINE, now).await?;
        self.keys_head = self.keys_head.max(Some(secrets.head));
        self.secrets.push(secrets);
        self.user_keys.extend(UserKeys::of_store(store, now).await?.keys);
        Ok(())
    }

    /// Adds the events of a store without trusting them. If an event is damaged or missing, returns the head before it.
    /// Events that were rewritten with new hashes give no such head, because nothing shows where the rewriting began.
    ///
    /// # Errors
    /// If the store does not answer, or the events can't be kept.
    pub async fn read_store(&mut self, store: &dyn Store, head: Head) -> Result<Option<Head>, BackupError> {
        let mut after = self.shared_with_place(store, head).await?;
        let mut intact = IntactStart { last: None, is_open: true };
        let mut page_events = READ_EVENTS_MAX;
        while after < head.offset {
            let page = match store.read(after, page_events).await {
                Ok(page) => page,
                Err(StoreError::Damaged(_)) if page_events > 1 => {
                    page_events = 1;
                    continue;
                }
                Err(StoreError::Damaged(_)) => {
                    after = after.plus(1).unwrap_or(Offset::MAX);
                    continue;
                }
                Err(error) => return Err(error.into()),
            };
            page_events = READ_EVENTS_MAX.min(page_events * 2);
            after = page.last().map_or(head.offset, |event| event.offset);
            for event in &page {
                intact.follow(head, event);
                self.add_event(event)?;
            }
        }
        Ok(intact.last.filter(|last| last.offset < head.offset))
    }

    async fn shared_with_place(&self, store: &dyn Store, head: Head) -> Result<Offset, BackupError> {
        let offset = self.place_end.min(head.offset);
        let hash = match store.hashes(back(offset, 1), 1).await {
            Ok(hashes) => hashes.first().copied(),
            Err(StoreError::Damaged(_)) => None,
            Err(error) => return Err(error.into()),
        };
        match hash {
            Some(hash) if self.reaches(Link { offset, hash })? => Ok(offset),
            _ => Ok(self.spool.base().offset),
        }
    }
}

/// The events of a store before its first fault.
struct IntactStart {
    last: Option<Head>,
    is_open: bool,
}

impl IntactStart {
    fn follow(&mut self, head: Head, event: &StoredEvent) {
        let follows_gap = self.last.is_some_and(|last| last.offset != back(event.offset, 1));
        if !self.is_open || follows_gap || chain::hash(head.log_id, event) != event.hash {
            self.is_open = false;
        } else if self.last.is_some_and(|last| last.hash != event.prev_hash) {
            *self = Self { last: None, is_open: false };
        } else {
            self.last =
                Some(Head { offset: event.offset, hash: event.hash, recorded_at: event.recorded_at, ..head });
        }
    }
}

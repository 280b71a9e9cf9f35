//! What the log says about its own backups and restores. No decision depends on it, so it is not in the digest.

use crate::Policy;
use charter_events::{Offset, Timestamp};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Backups {
    pub(crate) last_taken_at: Option<Timestamp>,
    pub(crate) restores: Vec<Offset>,
}

impl Policy {
    /// Returns when the last backup was recorded, whichever server or command took it.
    pub fn last_backup_at(&self) -> Option<Timestamp> {
        self.backups.last_taken_at
    }

    /// Returns the offsets of the events that record a restore, oldest first.
    pub fn restores(&self) -> &[Offset] {
        &self.backups.restores
    }
}

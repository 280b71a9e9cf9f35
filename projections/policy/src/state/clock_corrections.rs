//! The times at which an operator set the time of decisions back, and what they mean for credentials beside the log.

use crate::Policy;
use charter_events::{Offset, Timestamp};
use serde::{Deserialize, Serialize};

/// One correction of the time of decisions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClockCorrection {
    /// The offset of the event that recorded the correction.
    pub offset: Offset,
    /// The time of decisions before it.
    pub from: Timestamp,
    /// The time of decisions after it.
    pub to: Timestamp,
}

impl Policy {
    /// Returns all corrections, oldest first.
    pub fn clock_corrections(&self) -> &[ClockCorrection] {
        &self.clock_corrections
    }

    /// Whether a correction has ended a session or a link that began at `version`. One that had expired stays expired.
    /// One that was made at a time which is still to come would last too long.
    pub fn has_ended_by_correction(
        &self,
        version: Offset,
        created_at: Timestamp,
        expires_at: Timestamp,
    ) -> bool {
        let mut later = self.clock_corrections.iter().filter(|correction| correction.offset > version);
        later.any(|correction| expires_at <= correction.from || created_at > correction.to)
    }
}

//! What a restore is asked to do.

use super::chains::{Link, back};
use charter_events::{Hash, Head, StoredEvent};
use charter_store::AsOf;

/// What the operator asks for.
#[derive(Debug, Clone, Default)]
pub struct Goal {
    pub until: Option<AsOf>,
    /// The hashes of heads to follow: a signed head, or a head of sources that disagree or that were abandoned.
    pub trusted_hashes: Vec<Hash>,
    pub ignores_signed_heads: bool,
    /// Whether to restore the events although the secrets in the files can't be decrypted.
    pub lacks_wrapping_key: bool,
    /// The restore to continue. The events of its store must be among the sources.
    pub earlier: Option<EarlierRestore>,
}

/// A restore that has written its store, and may lack its other steps.
#[derive(Debug, Clone)]
pub struct EarlierRestore {
    /// The event that records the restore.
    pub record: StoredEvent,
    /// The head of the store now.
    pub head: Head,
    /// Whether the restore is known to have abandoned events on purpose.
    pub was_deliberate: bool,
}

impl EarlierRestore {
    pub(super) fn fork(&self) -> Link {
        Link { offset: back(self.record.offset, 1), hash: self.record.prev_hash }
    }
}

//! Compares a log with saved checkpoints while it is read. Must not know where it is read from.

use crate::ToolError;
use charter_events::{Event, Hash, KeyRotated, LogId, Offset, StoredEvent};
use charter_transparency::{Checkpoint, Tree, origin};
use std::collections::VecDeque;

/// Why a log could not be verified.
#[derive(Debug, thiserror::Error)]
pub enum VerifyError {
    /// The log is damaged, or can't be read.
    #[error(transparent)]
    Tool(#[from] ToolError),
    /// The chain is valid but ends before a saved checkpoint: later events are missing.
    #[error("the log is cut at offset {offset}: a checkpoint says that it had {size} events")]
    Cut {
        /// The first missing offset.
        offset: Offset,
        /// The number of events at the checkpoint.
        size: u64,
    },
    /// The chain is valid but differs from a saved checkpoint.
    #[error(
        "the log was rewritten at offset {} or later: its first {size} events are not those of a checkpoint",
        after.plus(1).unwrap_or(Offset::MAX)
    )]
    Rewritten {
        /// Up to this offset the log matches an earlier checkpoint; 0 if it matches none.
        after: Offset,
        /// The number of events at the checkpoint that differs.
        size: u64,
    },
    /// Two checkpoints contradict each other, so two histories were signed with the same key. No log can match both.
    #[error(
        "two checkpoints say that the log had {size} events, and have different roots: two histories were signed"
    )]
    TwoHistories {
        /// The number of events at both checkpoints.
        size: u64,
    },
    /// No proof can be created.
    #[error("nothing is proven: {0}")]
    Unproven(String),
}

impl From<charter_store::StoreError> for VerifyError {
    fn from(error: charter_store::StoreError) -> Self {
        Self::Tool(error.into())
    }
}

/// A key that signed checkpoints until the log recorded its successor.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReplacedKey {
    /// The public key, as text.
    pub verifier_key: String,
    /// The event that replaced it. The key vouches only for the events before.
    pub at: Offset,
}

impl ReplacedKey {
    /// Returns the key that an event replaces. An event that can't be decoded fails when it is applied.
    pub(crate) fn by(event: &StoredEvent) -> Option<Self> {
        if event.type_name != KeyRotated::TYPE {
            return None;
        }
        let Ok(Event::KeyRotated(rotation)) = event.decode() else { return None };
        Some(Self { verifier_key: rotation.replaced_verifier_key?, at: event.offset })
    }
}

/// Builds the log's Merkle tree and compares it with checkpoints.
pub(crate) struct CheckpointVerifier {
    tree: Tree,
    /// The checkpoints that were not reached yet, ordered by size.
    pending: VecDeque<Checkpoint>,
    /// The offset of the last checkpoint that matched.
    matched: Offset,
    differs: Option<u64>,
}

impl CheckpointVerifier {
    /// Creates a verifier before the first event.
    pub(crate) fn new(log_id: LogId, checkpoints: &[Checkpoint]) -> Result<Self, VerifyError> {
        let ours = origin(log_id);
        if let Some(other) = checkpoints.iter().find(|checkpoint| checkpoint.origin != ours) {
            let name = &other.origin;
            let why = format!("the checkpoint is of `{name}`, the log is `{ours}`");
            return Err(ToolError::OtherLog(why).into());
        }
        let mut pending: Vec<_> = checkpoints.to_vec();
        pending.sort_by_key(|checkpoint| checkpoint.size);
        // This is checked before the log, which would be blamed otherwise.
        let contradicts =
            pending.iter().zip(pending.iter().skip(1)).find(|(a, b)| a.size == b.size && a.root != b.root);
        if let Some((one, _)) = contradicts {
            return Err(VerifyError::TwoHistories { size: one.size });
        }
        let mut new =
            Self { tree: Tree::default(), pending: pending.into(), matched: Offset::ZERO, differs: None };
        new.compare(Offset::ZERO);
        Ok(new)
    }

    /// Adds the next event. Its hash and link are already verified.
    pub(crate) fn event(&mut self, event: &StoredEvent) {
        self.tree.push(event.hash);
        self.compare(event.offset);
    }

    fn compare(&mut self, at: Offset) {
        while self.pending.front().is_some_and(|next| next.size == at.get()) {
            let Some(checkpoint) = self.pending.pop_front() else { return };
            if self.differs.is_none() {
                if checkpoint.root == self.tree.root() {
                    self.matched = at;
                } else {
                    self.differs = Some(checkpoint.size);
                }
            }
        }
    }

    /// Returns the root of the whole log, if every checkpoint matches.
    pub(crate) fn end(self) -> Result<Hash, VerifyError> {
        if let Some(size) = self.differs {
            return Err(VerifyError::Rewritten { after: self.matched, size });
        }
        match self.pending.back() {
            None => Ok(self.tree.root()),
            Some(last) => {
                let end = Offset::new(self.tree.size()).unwrap_or(Offset::MAX);
                Err(VerifyError::Cut { offset: end.plus(1).unwrap_or(Offset::MAX), size: last.size })
            }
        }
    }
}

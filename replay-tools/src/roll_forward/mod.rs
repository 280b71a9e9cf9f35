//! Rolls a backup forward: decides which of the later events a trusted hash proves, and which events are left out.
//!
//! Where an event was found does not matter. Each hash covers all earlier events, so an event is genuine if a chain of
//! hashes leads from a trusted head through that event to the backup. [`Sources`] collects events and heads, the pure
//! module `proof` chooses the history, and a [`Recovery`] is the result. Only [`Recovery::restore`] and
//! [`record_timeline`] write anything.

mod chains;
mod course;
mod from_place;
mod from_store;
mod goal;
mod proof;
mod recovery;
mod rehearsal;
mod remainder;
mod restore;
mod secret_events;
mod secrets;
mod signed_heads;
mod sources;
mod spool;
mod timelines;
mod verdict;

pub use chains::Link;
pub use from_place::{Start, choose_backup, start_of_segments};
pub use goal::{EarlierRestore, Goal};
pub use proof::{TrustedHead, Witness};
pub use recovery::{Advance, Judgements, Recovery};
pub use rehearsal::rehearse;
pub use remainder::Remainder;
pub use restore::{RestoreRecord, record_timeline};
pub use secrets::{ChosenSecrets, Kept, MissingSecret};
pub use sources::Sources;
pub use verdict::{Choices, Missing};

use crate::backup::BackupError;
use charter_events::{Hash, Offset};

/// Why a backup can't be rolled forward.
#[derive(Debug, thiserror::Error)]
pub enum RecoveryError {
    #[error(transparent)]
    Backup(#[from] BackupError),
    #[error(transparent)]
    Comparison(#[from] crate::ToolError),
    #[error("{} and {} belong to different histories", .0[0].name, .0[1].name)]
    Disagreement(Box<[TrustedHead; 2]>),
    #[error("no trusted source and no valid signed head has the hash {0}")]
    UnknownHead(Hash),
    #[error(
        "the signed head {} names event {}, but the log can only be restored up to event {last}: events between them are \
         missing, or an earlier restore has continued without them",
        head.hash,
        head.offset
    )]
    HeadNotFollowed { head: Link, last: Offset },
    #[error("the backup already ends at offset {0}, after the requested end")]
    EndsBeforeBackup(Offset),
    #[error("the requested end is after offset {last}, the last known event of this history")]
    EndsAfterHistory { last: Offset, abandoned: Vec<TrustedHead> },
    #[error("an earlier restore has abandoned the events between offset {last} and the requested time")]
    EndsInAbandonedHistory { last: Offset, abandoned: Vec<TrustedHead> },
    #[error("an earlier run has restored this store up to offset {0}, which is not the requested end")]
    OtherEnd(Offset),
    #[error("the store has an earlier restore, but the installation has continued elsewhere")]
    Superseded,
}

impl From<std::io::Error> for RecoveryError {
    fn from(error: std::io::Error) -> Self {
        Self::Backup(error.into())
    }
}

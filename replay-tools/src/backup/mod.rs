//! Backups: one file with the whole log and the data that an installation needs beside it, which is verified before it
//! gets its name, and a separate file with the users' keys.
//!
//! **A backup contains no user keys.** A user's key decrypts every name that the user ever had in the log, so an erased
//! user would reappear with each old backup. The keys are in one file beside the backups, which every backup replaces.
//! Sessions, tokens, setup codes, challenges and idempotency records are in neither file, so they are not restored.
//!
//! Must not know when backups are taken, nor how results are shown.

mod folder;
mod format;
mod kept;
mod keys;
mod load;
mod read;
mod restore;
mod write;

pub use folder::{BackupFolder, TakenBackup, WrittenBackup};
pub use kept::{KeptBackup, outdated_backups};
pub use keys::{KeysWritten, UserKeys, read_keys, write_keys};
pub use load::{LoadedBackup, is_backup, load};
pub use read::{Contents, Verified, check, verify};
pub use restore::{Options, Restored, require_empty, restore};
pub use write::{Written, write};

use charter_events::{LogId, Offset};
use charter_store::{Fault, StoreError};
use std::path::PathBuf;

/// Called regularly with the progress. If it returns `false`, the operation ends with [`BackupError::Cancelled`].
pub type ProgressCallback<'a> = &'a mut (dyn FnMut(crate::Progress) -> bool + Send);

/// Why a backup could not be taken, verified or restored.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// An error of the store. For a damaged log it names the first invalid offset.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The file can't be read or written.
    #[error("the file can't be read or written")]
    File(#[from] std::io::Error),
    /// A file in the folder can't be created, written or renamed.
    #[error("`{path}` can't be written")]
    Folder {
        path: PathBuf,
        /// The error of the file system.
        #[source]
        source: std::io::Error,
    },
    /// Another backup of this log is being written there.
    #[error("another backup is being written to `{0}`")]
    Busy(PathBuf),
    /// The operation was cancelled, and left no files.
    #[error("the backup was cancelled")]
    Cancelled,
    /// A line is invalid.
    #[error("line {line}: {why}")]
    Line {
        /// The line's number, from 1.
        line: u64,
        why: String,
    },
    /// A line of the key file is invalid.
    #[error("the key file `{path}` is damaged at line {line}: {why}")]
    Keys {
        path: PathBuf,
        /// The line's number, from 1.
        line: u64,
        why: String,
    },
    /// The key file belongs to another history than the store. Replacing it could destroy the only copy of keys.
    #[error("the key file `{path}` is not this installation's: {why}")]
    ForeignKeys {
        path: PathBuf,
        /// How this was detected.
        why: String,
    },
    /// The chain of the events in the file is broken.
    #[error("line {line}: {fault}")]
    Chain {
        /// The line's number, from 1.
        line: u64,
        /// The first invalid offset, and the reason.
        fault: Fault,
    },
    /// This build can't apply an event.
    #[error("the event at offset {offset} can't be replayed: {why}")]
    Replay { offset: Offset, why: String },
    /// The file changed between the verification and the restore.
    #[error("the file is not the one that was verified a moment ago")]
    Changed,
    /// The store to restore into is not empty.
    #[error("the store is not empty: it holds log {log_id} up to offset {head}")]
    NotEmpty {
        /// The id of its log.
        log_id: LogId,
        /// The head of its log.
        head: Offset,
    },
    /// The keys belong to another log.
    #[error("the keys belong to log {keys}, the backup to log {backup}")]
    OtherKeys {
        /// The log id of the keys.
        keys: LogId,
        /// The log id of the backup.
        backup: LogId,
    },
    /// The record of the restore could not be made.
    #[error("the restore can't be recorded: {0}")]
    Record(String),
}

impl BackupError {
    /// Returns a stable code for logs and clients.
    pub const fn code(&self) -> &'static str {
        match self {
            Self::Store(error) => error.code(),
            Self::File(_) | Self::Folder { .. } => "backup_unwritable",
            Self::Busy(_) => "backup_running",
            Self::Cancelled => "cancelled",
            Self::Line { .. } | Self::Keys { .. } | Self::Chain { .. } | Self::Changed => "backup_altered",
            Self::Replay { .. } => "event_unknown",
            Self::NotEmpty { .. } => "store_not_empty",
            Self::OtherKeys { .. } | Self::ForeignKeys { .. } => "other_log",
            Self::Record(_) => "not_recorded",
        }
    }
}

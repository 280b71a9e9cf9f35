//! Backups: one file with the whole log and the data that an installation needs beside it, which is verified before it
//! gets its name, and a separate file with the users' keys.
//!
//! **A backup contains no user keys.** A user's key decrypts every name that the user ever had in the log, so an erased
//! user would reappear with each old backup. The keys are in one file beside the backups, which every backup replaces.
//! Sessions, tokens, setup codes, challenges and idempotency records are in neither file.
//!
//! A [`Place`] may also have the log as compressed segments, which a [`SegmentWriter`] adds as the log grows. Segments
//! hold only events. The other secrets, with the hashes of tokens, are then in a second file that is replaced.
//!
//! With a wrapping key, every secret in these files is encrypted. Events, sign-ins and decisions are not.
//!
//! Must not know when backups are taken, nor how results are shown.

mod after_loss;
mod bad_file;
mod coverage;
mod encoding;
mod files;
mod first_backup;
mod folder;
mod format;
mod kept;
mod key_file;
mod keys;
mod load;
mod place;
mod place_file;
mod read;
mod restorable;
mod restore;
mod secrets_file;
mod segment;
mod segment_plan;
mod segment_writer;
mod start;
mod stored_bytes;
mod take_over;
mod timeline;
mod write;

pub use bad_file::BadFile;
pub use coverage::Coverage;
pub use encoding::{Encoding, Encryption};
pub use files::{ArchivedFile, Files, FolderFiles, ListedFile};
pub use folder::{BackupFolder, TakenBackup, WrittenBackup};
pub use kept::{KeptBackup, Retention};
pub use keys::{KeysWritten, UserKeys, read_keys};
pub use load::{LoadedBackup, is_backup, load};
pub use place::{BadTimeline, Installation, Place, SegmentPart};
pub(crate) use read::read_events;
pub use read::{Contents, Verified, check, verify};
pub use restorable::{Examiner, Restorable};
pub use restore::require_empty;
pub(crate) use restore::{Additions, restore_file};
pub use secrets_file::{Secrets, read_secrets};
pub use segment::{KeptSegment, Segment, SegmentFile, read_segment, write_segment};
pub use segment_writer::{Round, SegmentWriter};
pub use start::BadFiles;
pub use timeline::{FIRST_TIMELINE, Timeline, Timelines};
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
    /// The folder or the bucket has refused an operation, or does not answer.
    #[error("`{address}` can't be {action}")]
    Place {
        address: String,
        /// `read`, `written`, `listed` or `deleted`.
        action: &'static str,
        #[source]
        source: charter_store::BoxError,
    },
    /// A file that was listed is gone, as after a merge of segments.
    #[error("`{0}` does not exist")]
    Missing(String),
    /// A segment, a timeline or the secrets file is not as it was written.
    #[error("`{address}` is damaged: {why}")]
    Damaged { address: String, why: String },
    /// A bucket lists the file, but has moved its content into an archive.
    #[error("`{0}` is archived, and can't be read until you restore it in the bucket")]
    Archived(String),
    /// A restore has nothing to begin with.
    #[error("no whole backup can be used: {0}")]
    NoUsableBackup(String),
    /// The secrets in a file can't be decrypted.
    #[error(
        "{0} is encrypted with a wrapping key that was not given: name that key with `--wrapping-key-file`"
    )]
    OtherWrappingKey(String),
    /// The store's log is not on the newest timeline of the place.
    #[error(
        "a restore has replaced this installation, according to `{0}`: stop this server, or give it another place \
         with `--backups`. If this installation is the right one, run `charter system backup take-back`"
    )]
    Replaced(String),
    /// A segment of the current timeline has events that the store lacks.
    #[error(
        "`{0}` has events that this log does not have: restore those events, or give this installation another \
         place with `--backups`"
    )]
    Diverged(String),
    /// The key file has the only copy of the keys of this many users.
    #[error(
        "the key file has keys of {0} users that this installation does not have: move the file to a safe place \
         first, or restore with it"
    )]
    KeysWouldBeLost(usize),
    /// Users were erased during each attempt to write the key file.
    #[error("users were erased while the key file was written, so it has to be written again")]
    KeysOutdated,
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
    /// Whether one file is at fault, so that other files may serve. After any other error, a second attempt can
    /// succeed.
    pub const fn is_bad_file(&self) -> bool {
        matches!(
            self,
            Self::Line { .. }
                | Self::Chain { .. }
                | Self::Damaged { .. }
                | Self::Keys { .. }
                | Self::Archived(_)
                | Self::OtherWrappingKey(_)
        )
    }

    /// Returns a stable code for logs and clients.
    pub const fn code(&self) -> &'static str {
        match self {
            Self::Store(error) => error.code(),
            Self::File(_) | Self::Folder { .. } => "backup_unwritable",
            Self::Place { .. } | Self::KeysOutdated => "backup_unwritable",
            Self::Missing(_)
            | Self::NoUsableBackup(_)
            | Self::Damaged { .. }
            | Self::Archived(_)
            | Self::OtherWrappingKey(_) => "backup_altered",
            Self::Replaced(_) | Self::Diverged(_) | Self::KeysWouldBeLost(_) => "other_log",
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

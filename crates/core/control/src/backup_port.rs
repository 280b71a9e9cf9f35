//! The port through which backups are written.

use crate::backup_result::BackupResult;
use async_trait::async_trait;
use charter_events::{Head, Timestamp, UserId};
use charter_store::{BoxError, Store};
use std::sync::{
    Arc,
    atomic::{AtomicBool, AtomicU64, Ordering},
};

/// The progress of a backup, and whether it must stop. The task that takes the backup shares it with the one that
/// monitors it.
#[derive(Debug, Default)]
pub struct BackupWatch {
    done: AtomicU64,
    total: AtomicU64,
    cancelled: AtomicBool,
}

impl BackupWatch {
    /// Reports progress. Returns false if the backup must stop.
    pub fn report(&self, done: u64, total: u64) -> bool {
        self.done.store(done, Ordering::Relaxed);
        self.total.store(total, Ordering::Relaxed);
        !self.cancelled.load(Ordering::Relaxed)
    }

    /// Returns how much is done, and of how much.
    pub fn progress(&self) -> (u64, u64) {
        (self.done.load(Ordering::Relaxed), self.total.load(Ordering::Relaxed))
    }

    /// Makes the backup stop at its next progress report.
    pub fn cancel(&self) {
        self.cancelled.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_cancelled(&self) -> bool {
        self.cancelled.load(Ordering::Relaxed)
    }
}

/// A completed backup: written, read back and verified.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CompletedBackup {
    /// The last event in the backup.
    pub head: Head,
    /// The backup file and the key file that were written.
    pub result: BackupResult,
}

/// Whose keys the key file holds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum KeyFileStatus {
    /// It holds keys of this installation, or does not exist.
    ThisInstallation {
        /// The users whose key is in the file, but not in the store.
        missing: Vec<UserId>,
    },
    /// It holds keys of another log, or of another history of this one.
    OtherInstallation {
        /// What shows this, as a text for people.
        why: String,
    },
}

/// The place where backups are written.
///
/// Errors are texts for people: from a store, from a file system, or because another process is writing there.
#[async_trait]
pub trait Backups: Send + Sync {
    /// Takes a backup of a store. Also replaces the key file, unless that belongs to another installation.
    async fn take(
        &self,
        store: Arc<dyn Store>,
        now: Timestamp,
        is_scheduled: bool,
        watch: Arc<BackupWatch>,
    ) -> Result<CompletedBackup, BoxError>;

    /// Returns whose keys the key file holds, and which of them the store lacks.
    async fn key_file_status(&self, store: Arc<dyn Store>) -> Result<KeyFileStatus, BoxError>;

    /// Replaces the key file, if there is one, with the keys in the store. Fails if the file belongs to another
    /// installation.
    async fn refresh_keys(&self, store: Arc<dyn Store>, now: Timestamp) -> Result<(), BoxError>;
}

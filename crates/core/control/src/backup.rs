//! Runs backups as operations: one at a time, with progress and cancellation, and an event in the log once the file is
//! written. How a backup is taken, and where it is stored, is up to the implementation of [`Backups`].
//!
//! The key file beside the backups holds the encryption keys of users. It must lose the keys of erased users, and it
//! must not lose a key that exists nowhere else. After a restore without keys, the file has the only copies. If a new
//! or restored installation was given the file of another one, the file holds that one's keys.

use crate::{
    backup_port::{BackupWatch, Backups, CompletedBackup, KeyFileStatus},
    backup_result::{BACKUP_OPERATION, BackupResult},
    codes::{self, ErrorCode},
    control::ControlPlane,
};
use charter_commands::RecordBackup;
use charter_engine::{
    CommandError, OperationError, OperationHandle, Request, RequestMeta, VersionNotReached,
};
use charter_events::{BackupTaken, UserId, Via};
use charter_policy::Caller;
use charter_store::{BoxError, Operation, StoreError, causes};
use std::{sync::Arc, time::Duration};

/// How often progress is stored, and cancellation is checked.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(250);

#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// No folder for backups is configured (409).
    #[error("this server has no backup folder: set one with `--backups`, or let a restored copy take over")]
    NoFolder,
    /// A backup is running already, or the store supports no operations.
    #[error(transparent)]
    Operation(#[from] OperationError),
}

impl BackupError {
    pub const fn code(&self) -> &'static str {
        self.error_code().name()
    }

    /// Returns the code with its status.
    pub const fn error_code(&self) -> ErrorCode {
        match self {
            Self::NoFolder => codes::NO_BACKUP_FOLDER,
            Self::Operation(OperationError::Running { .. }) => codes::BACKUP_RUNNING,
            Self::Operation(error) => error.error_code(),
        }
    }
}

/// Why a backup failed after it was started.
#[derive(Debug, thiserror::Error)]
pub enum BackupFailed {
    /// It was cancelled, or its server is shutting down.
    #[error("the backup was stopped")]
    Stopped,
    /// The key file has the only copy of some users' keys.
    #[error(
        "the key file has keys of {users} users that this installation does not have, as after a restore without \
         `--keys`: move the file to a safe place first, or restore with it"
    )]
    KeysWouldBeLost {
        /// How many users' keys would be lost.
        users: usize,
    },
    /// The key file belongs to another history: a new installation, or a restored copy of one, was given the file of
    /// another.
    #[error(
        "{why}; the key file may have the only copy of a user's key: move it to a safe place first, or give each \
         installation its own file with `--backup-keys`"
    )]
    KeysOfOtherInstallation {
        /// What shows this, as a text for people.
        why: String,
    },
    /// The file can't be written, or differs from what was written.
    #[error(transparent)]
    Taking(BoxError),
    #[error(transparent)]
    Store(#[from] StoreError),
    /// This server has not reached the head of the log.
    #[error("this server has not read the whole log yet: try again")]
    Behind(#[from] VersionNotReached),
    /// The file is written, but the event that records it was not appended.
    #[error("the backup was written ({files}), but could not be recorded in the log: {error}")]
    NotRecorded {
        /// The files that were written, as a text for people.
        files: String,
        /// Why the event was not appended.
        error: CommandError,
    },
}

impl ControlPlane {
    /// Records whether a restore would now fail, or would lack more than the schedule allows.
    pub fn report_backups(&self, have_stopped: bool) {
        self.inner.have_backups_stopped.store(have_stopped, std::sync::atomic::Ordering::Relaxed);
    }

    /// Describes stopped backups for `/readyz`. Anyone can read that route, so the text names no file.
    pub fn backup_warning(&self) -> Option<String> {
        let warning =
            "backups_stopped: a restore would fail or lack changes, and `charter system doctor` says why";
        self.inner.have_backups_stopped.load(std::sync::atomic::Ordering::Relaxed).then(|| warning.to_owned())
    }

    /// Starts a backup. The caller's permission must have been checked before. The operation reports progress and the
    /// result. Once the file is written, an event with the reason of the request records it.
    ///
    /// # Errors
    /// [`BackupError`].
    pub async fn start_backup(
        &self,
        requested_by: Option<UserId>,
        meta: RequestMeta,
    ) -> Result<Operation, BackupError> {
        let Some(backups) = self.inner.config.backups.clone() else { return Err(BackupError::NoFolder) };
        let handle = self.operations().begin(BACKUP_OPERATION, "log", requested_by).await?;
        let operation = self.operations().get(handle.id()).await?;
        let control = self.clone();
        self.spawn(async move { control.run_backup(backups, requested_by, meta, handle).await });
        Ok(operation)
    }

    /// Takes a backup and records it, without an operation. For a process that is the only one using the store.
    ///
    /// # Errors
    /// [`BackupFailed`].
    pub async fn take_backup(
        &self,
        backups: &dyn Backups,
        requested_by: Option<UserId>,
        meta: RequestMeta,
        watch: Arc<BackupWatch>,
    ) -> Result<BackupResult, BackupFailed> {
        self.require_no_key_lost(backups).await?;
        // The backup is to have the sign-ins and decisions that still wait in memory.
        self.accounts().flush_sign_ins().await;
        if let Err(error) = self.decision_log().flush().await {
            tracing::warn!(error = %causes(&error), "the backup lacks the latest decisions");
        }
        let is_scheduled = meta.via == Via::System;
        let backup = backups.take(self.store(), self.time(), is_scheduled, Arc::clone(&watch)).await;
        let backup = backup.map_err(|error| {
            if watch.is_cancelled() { BackupFailed::Stopped } else { BackupFailed::Taking(error) }
        })?;
        self.record_backup(backup, requested_by, meta).await
    }

    async fn run_backup(
        &self,
        backups: Arc<dyn Backups>,
        requested_by: Option<UserId>,
        meta: RequestMeta,
        mut handle: OperationHandle,
    ) {
        let id = handle.id();
        let watch = Arc::new(BackupWatch::default());
        let taking = self.take_backup(backups.as_ref(), requested_by, meta, Arc::clone(&watch));
        let taken = self.monitor(taking, &watch, &mut handle).await;
        let outcome = if taken.is_ok() { "done" } else { "failed" };
        metrics::counter!("charter_backups_total", "outcome" => outcome).increment(1);
        match &taken {
            Ok(backup) => tracing::info!(%id, "backup taken: {backup}"),
            Err(BackupFailed::Stopped) => tracing::info!(%id, "the backup was stopped"),
            Err(error) => tracing::error!(%id, error = %causes(error), "a backup failed"),
        }
        // A cancelled operation has its final state already. A backup that stopped because the server is shutting down
        // has not.
        if matches!(taken, Err(BackupFailed::Stopped)) && handle.is_cancelled().await {
            return;
        }
        if let Err(error) =
            handle.finish(taken.map(|backup| backup.to_detail()).map_err(|error| causes(&error))).await
        {
            tracing::warn!(%id, error = %causes(&error), "the result of a backup can't be stored");
        }
    }

    /// Stores the progress regularly. Stops the backup if its operation was cancelled, or the server is shutting down.
    async fn monitor(
        &self,
        taking: impl Future<Output = Result<BackupResult, BackupFailed>>,
        watch: &BackupWatch,
        handle: &mut OperationHandle,
    ) -> Result<BackupResult, BackupFailed> {
        tokio::pin!(taking);
        loop {
            tokio::select! {
                taken = &mut taking => {
                    let (done, total) = watch.progress();
                    handle.set_progress(done, total);
                    return taken;
                }
                () = tokio::time::sleep(PROGRESS_INTERVAL) => {
                    let (done, total) = watch.progress();
                    let cancelled = handle.progress(done, total, "events written and checked").await.is_err();
                    if cancelled || self.stop_signal().is_cancelled() {
                        watch.cancel();
                    }
                }
            }
        }
    }

    async fn record_backup(
        &self,
        backup: CompletedBackup,
        requested_by: Option<UserId>,
        meta: RequestMeta,
    ) -> Result<BackupResult, BackupFailed> {
        let CompletedBackup { head, result } = backup;
        let taken =
            BackupTaken { head: head.offset, hash: head.hash, digest: result.sha256, asked_by: requested_by };
        let RequestMeta { via, request_id, reason, .. } = meta;
        let meta = RequestMeta { request_id, reason, ..RequestMeta::new(via) };
        let request = Request::new(Caller::System, RecordBackup { taken }.into(), meta);
        if let Err(error) = self.submit(request).await {
            return Err(BackupFailed::NotRecorded { files: result.to_string(), error });
        }
        Ok(result)
    }

    /// Fails if the key file has the only copy of a key. Keys of users that were erased, according to this log, don't
    /// count.
    async fn require_no_key_lost(&self, backups: &dyn Backups) -> Result<(), BackupFailed> {
        let missing = match backups.key_file_status(self.store()).await.map_err(BackupFailed::Taking)? {
            KeyFileStatus::ThisInstallation { missing } => missing,
            KeyFileStatus::OtherInstallation { why } => {
                return Err(BackupFailed::KeysOfOtherInstallation { why });
            }
        };
        if missing.is_empty() {
            return Ok(());
        }
        // This policy includes every user that was erased before the keys were read.
        let policy = self.wait_for_version(self.inner.store.head().await?.offset).await?;
        let not_erased = |user: &UserId| policy.user(*user).is_none_or(|user| user.profile.is_some());
        match missing.iter().filter(|user| not_erased(user)).count() {
            0 => Ok(()),
            users => Err(BackupFailed::KeysWouldBeLost { users }),
        }
    }
}

/// Removes destroyed keys from this server's key file. After a failure, the next round of housekeeping tries again.
pub(crate) async fn refresh_keys(control: &ControlPlane) {
    let inner = &control.inner;
    let Some(backups) = &inner.config.backups else { return };
    let mut renewed_at = inner.key_file_erasures.lock().await;
    let erasures = control.accounts().erasures();
    if renewed_at.replace(erasures) == Some(erasures) {
        return;
    }
    let refreshed = match control.require_no_key_lost(backups.as_ref()).await {
        Ok(()) => {
            let done = backups.refresh_keys(control.store(), inner.engine.time()).await;
            done.map_err(BackupFailed::Taking)
        }
        Err(error) => Err(error),
    };
    match refreshed {
        Ok(()) => {}
        // Logged only once: the operator must move the file.
        Err(
            error @ (BackupFailed::KeysWouldBeLost { .. } | BackupFailed::KeysOfOtherInstallation { .. }),
        ) => {
            tracing::warn!("the key file was not updated: {error}");
        }
        Err(error) => {
            *renewed_at = None;
            tracing::warn!(error = %causes(&error), "the key file can't be updated: it may have keys of deleted users");
        }
    }
}

//! Backups that run until they are cancelled, for tests that need a running operation.

use async_trait::async_trait;
use charter_control::{BackupWatch, Backups, CompletedBackup, KeyFileStatus};
use charter_events::Timestamp;
use charter_store::{BoxError, Store};
use std::{sync::Arc, time::Duration};

pub(crate) struct EndlessBackups;

#[async_trait]
impl Backups for EndlessBackups {
    async fn take(
        &self,
        _: Arc<dyn Store>,
        _: Timestamp,
        _: bool,
        watch: Arc<BackupWatch>,
    ) -> Result<CompletedBackup, BoxError> {
        while watch.report(0, 1) {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        Err("the backup was cancelled".into())
    }

    async fn key_file_status(&self, _: Arc<dyn Store>) -> Result<KeyFileStatus, BoxError> {
        Ok(KeyFileStatus::ThisInstallation { missing: Vec::new() })
    }

    async fn refresh_keys(&self, _: Arc<dyn Store>, _: Timestamp) -> Result<(), BoxError> {
        Ok(())
    }
}

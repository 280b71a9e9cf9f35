//! One file of a place. Each error names the file and the operation.

use super::{ArchivedFile, BackupError, Files};
use charter_store::{BoxError, error_chain};
use std::fs::File;
use zeroize::Zeroizing;

/// The largest file that is read into memory. A key file of this size has seven million users.
const FILE_BYTES_MAX: u64 = 1 << 30;
/// The first line of each kind of file fits into this many bytes, also when it is compressed.
pub(super) const START_BYTES: usize = 2048;

pub(super) struct PlaceFile<'a> {
    pub(super) files: &'a dyn Files,
    pub(super) name: String,
}

impl PlaceFile<'_> {
    pub(super) fn address(&self) -> String {
        self.files.address(&self.name)
    }

    pub(super) async fn read(&self) -> Result<Option<Zeroizing<Vec<u8>>>, BackupError> {
        let bytes = self.read_up_to(FILE_BYTES_MAX + 1).await?;
        if bytes.as_ref().is_some_and(|bytes| bytes.len() as u64 > FILE_BYTES_MAX) {
            return Err(self.damaged(format!("it has more than {FILE_BYTES_MAX} bytes")));
        }
        Ok(bytes)
    }

    /// Reads enough of the file for its first line.
    pub(super) async fn read_start(&self) -> Result<Option<Zeroizing<Vec<u8>>>, BackupError> {
        self.read_up_to(START_BYTES as u64).await
    }

    async fn read_up_to(&self, bytes_max: u64) -> Result<Option<Zeroizing<Vec<u8>>>, BackupError> {
        let bytes =
            self.files.read(&self.name, bytes_max).await.map_err(|error| self.failed("read", error))?;
        Ok(bytes.map(Zeroizing::new))
    }

    pub(super) async fn open(&self) -> Result<File, BackupError> {
        self.files.open(&self.name).await.map_err(|error| self.failed("read", error))
    }

    /// Writes the file, and reads it back. A file that differs is deleted, so that no listing counts it.
    pub(super) async fn put(&self, bytes: &[u8]) -> Result<(), BackupError> {
        self.files.put(&self.name, bytes).await.map_err(|error| self.failed("written", error))?;
        if self.read().await?.ok_or_else(|| self.missing())?.as_slice() != bytes {
            self.delete().await?;
            return Err(self.damaged("it differs from what was just written"));
        }
        Ok(())
    }

    pub(super) fn lock(&self) -> Result<Option<File>, BackupError> {
        self.files.lock(&self.name).map_err(|error| self.failed("written", error.into()))
    }

    pub(super) async fn put_locked(&self, bytes: &[u8]) -> Result<(), BackupError> {
        self.files.put_locked(&self.name, bytes).await.map_err(|error| self.failed("written", error))
    }

    pub(super) fn remove_unfinished(&self) -> Result<(), BackupError> {
        self.files.remove_unfinished(&self.name).map_err(|error| self.failed("written", error.into()))
    }

    pub(super) async fn delete(&self) -> Result<(), BackupError> {
        self.files.delete(&self.name).await.map_err(|error| self.failed("deleted", error))
    }

    pub(super) fn missing(&self) -> BackupError {
        BackupError::Missing(self.address())
    }

    pub(super) fn damaged(&self, why: impl Into<String>) -> BackupError {
        BackupError::Damaged { address: self.address(), why: why.into() }
    }

    /// Adds the file's address to an error of its parser.
    pub(super) fn invalid(&self, error: &BackupError) -> BackupError {
        match error {
            BackupError::OtherWrappingKey(_) => {
                BackupError::OtherWrappingKey(format!("`{}`", self.address()))
            }
            BackupError::File(decompression) => self.damaged(decompression.to_string()),
            error => self.damaged(error_chain(error)),
        }
    }

    fn failed(&self, action: &'static str, source: BoxError) -> BackupError {
        if source.is::<ArchivedFile>() {
            return BackupError::Archived(self.address());
        }
        BackupError::Place { address: self.address(), action, source }
    }
}

//! A folder that lists some files but refuses to read them, as a bucket does once it has archived them.

use async_trait::async_trait;
use charter_replay_tools::backup::{ArchivedFile, Files, FolderFiles, ListedFile, Place};
use charter_store::BoxError;
use std::{fmt, fs::File, path::Path, sync::Arc};

#[derive(Debug)]
struct WithArchive {
    folder: FolderFiles,
    archived: Vec<String>,
}

pub(super) fn with_archive(folder: &Path, archived: Vec<String>) -> Place {
    Place::new(Arc::new(WithArchive { folder: FolderFiles(folder.to_owned()), archived }))
}

impl WithArchive {
    fn require_readable(&self, name: &str) -> Result<(), ArchivedFile> {
        if self.archived.iter().any(|archived| archived == name) { Err(ArchivedFile) } else { Ok(()) }
    }
}

impl fmt::Display for WithArchive {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.folder.fmt(f)
    }
}

#[async_trait]
impl Files for WithArchive {
    fn address(&self, name: &str) -> String {
        self.folder.address(name)
    }

    async fn list(&self) -> Result<Vec<ListedFile>, BoxError> {
        self.folder.list().await
    }

    async fn read(&self, name: &str, bytes_max: u64) -> Result<Option<Vec<u8>>, BoxError> {
        self.require_readable(name)?;
        self.folder.read(name, bytes_max).await
    }

    async fn open(&self, name: &str) -> Result<File, BoxError> {
        self.require_readable(name)?;
        self.folder.open(name).await
    }

    async fn put(&self, name: &str, bytes: &[u8]) -> Result<(), BoxError> {
        self.folder.put(name, bytes).await
    }

    async fn delete(&self, name: &str) -> Result<(), BoxError> {
        self.folder.delete(name).await
    }
}

//! The data folder of a server, either temporary or permanent.

use anyhow::Context;
use std::path::{Path, PathBuf};

/// A folder that is removed on drop, unless the caller named it.
pub(crate) struct Folder {
    path: PathBuf,
    temporary: Option<tempfile::TempDir>,
}

impl Folder {
    /// Opens the named folder, which is created if it is missing, or a new temporary folder.
    pub(crate) fn open(named: Option<&Path>, prefix: &str) -> anyhow::Result<Self> {
        if let Some(path) = named {
            std::fs::create_dir_all(path).with_context(|| format!("{} can't be made", path.display()))?;
            let path = path.canonicalize()?;
            return Ok(Self { path, temporary: None });
        }
        let temporary = tempfile::Builder::new().prefix(prefix).tempdir().context("no temporary folder")?;
        Ok(Self { path: temporary.path().to_path_buf(), temporary: Some(temporary) })
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the folder that must be removed if this process is killed.
    pub(crate) fn to_remove(&self) -> Option<&Path> {
        self.temporary.as_ref().map(tempfile::TempDir::path)
    }
}

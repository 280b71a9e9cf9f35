//! The agent's folder. What is written to it survives a power cut, whole or not at all.

use anyhow::{Context, Result, ensure};
use charter_replace_file::{Access, replace_file};
use std::{
    fs::{self, DirBuilder, File},
    io,
    os::unix::fs::{DirBuilderExt, MetadataExt},
    path::{Path, PathBuf},
};

pub(crate) struct StateFolder(PathBuf);

impl StateFolder {
    pub(crate) fn open(path: &Path) -> Result<Self> {
        let shown = path.display();
        DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(path)
            .with_context(|| format!("can't create `{shown}`"))?;
        // Root could write there, and would leave a key that the agent can't read.
        let is_own = fs::metadata(path)?.uid() == rustix::process::geteuid().as_raw();
        ensure!(is_own, "`{shown}` belongs to another user: run this as that user, or use `--state`");
        Ok(Self(std::path::absolute(path)?))
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    /// Two agents with one folder would start each server twice.
    pub(crate) fn lock(&self) -> Result<File> {
        let file = File::create(self.0.join("lock"))?;
        file.try_lock().with_context(|| format!("another agent uses `{}`", self.0.display()))?;
        Ok(file)
    }

    pub(crate) fn read(&self, name: &str) -> Result<Option<Vec<u8>>> {
        match fs::read(self.0.join(name)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            result => {
                result.map(Some).with_context(|| format!("can't read `{}`", self.0.join(name).display()))
            }
        }
    }

    /// Only the agent's user can read the file.
    pub(crate) fn write(&self, name: &str, bytes: &[u8]) -> Result<()> {
        let path = self.0.join(name);
        tokio::task::block_in_place(|| replace_file(&path, bytes, Access::OwnerOnly))
            .with_context(|| format!("can't write `{}`", path.display()))
    }

    pub(crate) fn remove(&self, name: &str) -> io::Result<()> {
        fs::remove_file(self.0.join(name))
            .or_else(|error| if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) })
    }
}

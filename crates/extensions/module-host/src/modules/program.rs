//! The files of a module. A server runs its own copy of the program, so that the bytes it hashed are the bytes it runs,
//! whatever happens to the original.

use crate::modules::error::ModuleError;
use charter_events::{Hash, ModuleRelease};
use sha2::{Digest, Sha256};
use std::{
    fs::{self, DirBuilder, File},
    io::{self, Read, Write},
    os::unix::fs::{DirBuilderExt, PermissionsExt},
    path::{Path, PathBuf},
};
use tempfile::{NamedTempFile, TempPath};

/// Only programs with such a name are started, so that the API can't run any other program of the host.
pub(crate) const NAME_PREFIX: &str = "charter-module-";
const PROGRAM_BYTES_MAX: u64 = 1 << 30;

/// The folder of one module on this server.
#[derive(Clone)]
pub(crate) struct ModuleFolder(pub(crate) PathBuf);

impl ModuleFolder {
    pub(crate) fn data(&self) -> PathBuf {
        self.0.join("data")
    }

    pub(crate) fn programs(&self) -> PathBuf {
        self.0.join("program")
    }

    /// Returns this server's copy of a release. If there is none, makes it, and deletes those of other releases.
    pub(crate) async fn program(&self, release: &ModuleRelease) -> Result<PathBuf, ModuleError> {
        let folder = self.programs();
        let program = folder.join(format!("{NAME_PREFIX}{}", release.digest));
        if !program.exists() {
            let (copied, digest) = copy(&release.path, &self.0).await?;
            if digest != release.digest {
                let detail =
                    format!("`{}` is not the program that was installed: upgrade the module", release.path);
                return Err(ModuleError::invalid_module(detail));
            }
            remove_folder(&folder).await?;
            create_folder(&folder)?;
            copied.persist(&program).map_err(|error| unusable(&program, &error.error))?;
        }
        Ok(program)
    }

    /// Deletes the program, and the whole folder unless the module has left data in it.
    pub(crate) async fn remove(&self) -> Result<(), ModuleError> {
        remove_folder(&if self.data().exists() { self.programs() } else { self.0.clone() }).await
    }
}

pub(crate) fn unusable(path: &Path, error: &io::Error) -> ModuleError {
    ModuleError::unavailable(format!("the server can't use `{}`: {error}", path.display()))
}

pub(crate) fn create_folder(path: &Path) -> Result<(), ModuleError> {
    DirBuilder::new().recursive(true).mode(0o700).create(path).map_err(|error| unusable(path, &error))
}

pub(crate) async fn remove_folder(path: &Path) -> Result<(), ModuleError> {
    match tokio::fs::remove_dir_all(path).await {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(unusable(path, &error)),
        _ => Ok(()),
    }
}

/// Copies a program to a temporary file in a folder, and returns the digest of what it wrote.
pub(crate) async fn copy(path: &str, folder: &Path) -> Result<(TempPath, Hash), ModuleError> {
    if !path.starts_with('/') || !path.rsplit('/').next().is_some_and(|name| name.starts_with(NAME_PREFIX)) {
        let detail = format!("the path must be absolute, and its file name must begin with `{NAME_PREFIX}`");
        return Err(ModuleError::invalid_module(detail));
    }
    create_folder(folder)?;
    let from = PathBuf::from(path);
    let to = folder.to_owned();
    let copied = tokio::task::spawn_blocking(move || copy_and_hash(&from, &to)).await;
    copied.unwrap_or_else(|panic| Err(panic.into())).map_err(|error| {
        ModuleError::invalid_module(format!("the program can't be read on the server's host: {error}"))
    })
}

fn copy_and_hash(from: &Path, folder: &Path) -> io::Result<(TempPath, Hash)> {
    let metadata = fs::metadata(from)?;
    let mode = metadata.permissions().mode();
    let faults = [
        (!metadata.is_file() || mode & 0o111 == 0, "it is not an executable file"),
        (mode & 0o002 != 0, "every user of the host can change it"),
        (metadata.len() > PROGRAM_BYTES_MAX, "it is larger than 1 GiB"),
    ];
    if let Some((_, fault)) = faults.into_iter().find(|(applies, _)| *applies) {
        return Err(io::Error::other(fault));
    }
    let mut source = File::open(from)?.take(PROGRAM_BYTES_MAX);
    let mut copy = NamedTempFile::new_in(folder)?;
    let mut digest = Sha256::new();
    let mut chunk = Vec::new();
    while source.by_ref().take(1 << 20).read_to_end(&mut chunk)? > 0 {
        digest.update(&chunk);
        copy.write_all(&chunk)?;
        chunk.clear();
    }
    copy.as_file().set_permissions(fs::Permissions::from_mode(0o500))?;
    copy.as_file().sync_all()?;
    Ok((copy.into_temp_path(), Hash::new(digest.finalize().into())))
}

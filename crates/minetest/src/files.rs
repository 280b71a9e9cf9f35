//! The files of a world, its log and its backups.

use crate::settings::if_found;
use charter_module_sdk::{Error, Response, Result};
use serde_json::json;
use std::{
    fs::{self, File},
    io::{self, Read, Seek, SeekFrom, Write},
    path::Path,
};

const FILE_BYTES_MAX: u64 = 15 * 1024 * 1024;
const LOG_BYTES_MAX: u64 = 64 * 1024;
const BACKUPS_MAX: usize = 10;

/// Whether the game may run, or be configured by, what a world has under this name.
pub(crate) fn is_code(name: &str) -> bool {
    // Some file systems ignore case, also beyond ASCII.
    !name.is_ascii() || ["worldmods", "game", "world.mt", "charter"].contains(&name.to_lowercase().as_str())
}

pub(crate) fn write_atomically(path: &Path, bytes: &[u8]) -> io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    let unfinished = path.with_file_name(".unfinished");
    let mut file = File::create(&unfinished)?;
    file.write_all(bytes)?;
    file.sync_all()?;
    fs::rename(unfinished, path)
}

pub(crate) fn names_in(folder: &Path) -> io::Result<Vec<String>> {
    let entries = if_found(fs::read_dir(folder))?.into_iter().flatten();
    let mut names: Vec<String> =
        entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into())).collect::<io::Result<_>>()?;
    names.sort();
    Ok(names)
}

/// Returns a file, or the names in a folder.
pub(crate) fn read(path: &Path) -> Result<Response> {
    match if_found(fs::symlink_metadata(path))? {
        Some(found) if found.is_dir() => Ok(Response::json(&json!({"items": names_in(path)?}))),
        Some(found) if found.len() > FILE_BYTES_MAX => Err(Error::invalid("the file is larger than 15 MiB")),
        Some(found) if found.is_file() => Ok(Response::ok("application/octet-stream", fs::read(path)?)),
        _ => Err(Error::refused(404, "not_found", "no such file")),
    }
}

pub(crate) fn end_of_log(folder: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if let Some(mut log) = if_found(File::open(folder.join("log")))? {
        log.seek(SeekFrom::Start(log.metadata()?.len().saturating_sub(LOG_BYTES_MAX)))?;
        log.take(LOG_BYTES_MAX).read_to_end(&mut bytes)?;
    }
    Ok(bytes)
}

/// Archives the world in a server's folder, deletes the oldest archives, and returns the name of the new one.
pub(crate) fn back_up(folder: &Path) -> io::Result<String> {
    let (backups, world, unfinished) =
        (folder.join("backups"), folder.join("world"), folder.join("unfinished.tar"));
    [&backups, &world].into_iter().try_for_each(fs::create_dir_all)?;
    let mut archive = tar::Builder::new(File::create(&unfinished)?);
    archive.follow_symlinks(false);
    archive.append_dir_all("world", world)?;
    archive.into_inner()?.sync_all()?;
    let name = chrono::Utc::now().format("%Y%m%dT%H%M%S%.3fZ.tar").to_string();
    fs::rename(unfinished, backups.join(&name))?;
    names_in(&backups)?
        .iter()
        .rev()
        .skip(BACKUPS_MAX)
        .try_for_each(|old| fs::remove_file(backups.join(old)))?;
    Ok(name)
}

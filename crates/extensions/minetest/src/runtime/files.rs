//! The files of a world, its log and its backups.

use crate::{
    settings::if_found,
    tasks::{FolderEntry, Listing, READ_BYTES_MAX},
};
use charter_module_sdk::{Error, Result};
use charter_replace_file::{Access, Replacement};
use chrono::{DateTime, Utc};
use std::{
    fs::{self, File},
    io::{self, Read, Seek, SeekFrom, Write},
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
};

const LOG_BYTES_MAX: u64 = 64 * 1024;
const LOG_FILE_BYTES_MAX: u64 = 16 * 1024 * 1024;
pub(crate) const BACKUPS_MAX: usize = 10;
/// Each file and folder counts as at least this much, so that a quota limits their number too.
pub(crate) const ENTRY_BYTES_MIN: u64 = 16 * 1024;

pub(crate) fn write_atomically(path: &Path, bytes: &[u8]) -> io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    let mut file = Replacement::begin(&path.with_file_name(".unfinished"), Access::Usual)?;
    file.write_all(bytes)?;
    file.finish(path)
}

pub(crate) fn names_in(folder: &Path) -> io::Result<Vec<String>> {
    let entries = if_found(fs::read_dir(folder))?.into_iter().flatten();
    let mut names: Vec<String> =
        entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into())).collect::<io::Result<_>>()?;
    names.sort();
    Ok(names)
}

/// A game may be changing the folder, so what has vanished is left out.
pub(crate) fn listing(folder: &Path) -> io::Result<Listing> {
    let mut entries = Vec::new();
    for name in names_in(folder)? {
        let Some(found) = if_found(fs::symlink_metadata(folder.join(&name)))? else { continue };
        let bytes = (!found.is_dir()).then_some(found.len());
        entries.push(FolderEntry { name, folder: found.is_dir(), bytes, modified_at: modified_at(&found) });
    }
    Ok(entries)
}

/// An uploaded archive can give a file any time, also one that no calendar has.
fn modified_at(found: &fs::Metadata) -> Option<DateTime<Utc>> {
    DateTime::from_timestamp(found.mtime(), found.mtime_nsec().try_into().ok()?)
}

/// Returns the names in a folder that are ids of servers.
pub(crate) fn ids_in(folder: &Path) -> io::Result<Vec<String>> {
    Ok(names_in(folder)?.into_iter().filter(|name| uuid::Uuid::try_parse(name).is_ok()).collect())
}

pub(crate) fn read(path: &Path) -> Result<Vec<u8>> {
    match if_found(fs::symlink_metadata(path))? {
        Some(found) if found.len() > READ_BYTES_MAX => Err(Error::invalid("the file is larger than 15 MiB")),
        Some(found) if found.is_file() => Ok(fs::read(path)?),
        _ => Err(Error::refused(404, "not_found", "no such file")),
    }
}

/// Returns what a folder counts for a quota. A game may be changing it, so what has vanished counts as nothing.
pub(crate) async fn size_of(folder: PathBuf) -> io::Result<u64> {
    let measure = move || {
        let mut bytes = 0_u64;
        let mut unseen = vec![folder];
        while let Some(path) = unseen.pop() {
            let Some(found) = if_found(fs::symlink_metadata(&path))? else { continue };
            bytes = bytes.saturating_add(found.len().max(ENTRY_BYTES_MIN));
            if found.is_dir() {
                for entry in if_found(fs::read_dir(&path))?.into_iter().flatten() {
                    unseen.push(entry?.path());
                }
            }
        }
        Ok(bytes)
    };
    tokio::task::spawn_blocking(measure).await?
}

/// Returns whole lines, because a path that is cut in two could not be hidden.
pub(crate) fn end_of_log(folder: &Path) -> io::Result<Vec<u8>> {
    let Some(mut log) = if_found(File::open(folder.join("log")))? else { return Ok(Vec::new()) };
    let skipped = log.seek(SeekFrom::Start(log.metadata()?.len().saturating_sub(LOG_BYTES_MAX)))?;
    let mut bytes = Vec::new();
    log.take(LOG_BYTES_MAX).read_to_end(&mut bytes)?;
    let lines = bytes.split_inclusive(|byte| *byte == b'\n').skip(usize::from(skipped > 0));
    Ok(lines.flatten().copied().collect())
}

/// Replaces the path of the data folder by a dot in what a game has printed.
pub(crate) fn hide_folder(output: &[u8], data_folder: &Path) -> io::Result<Vec<u8>> {
    let spellings = [fs::canonicalize(data_folder)?, std::path::absolute(data_folder)?];
    let hide = |text: String, path: &PathBuf| text.replace(&*path.to_string_lossy(), ".");
    Ok(spellings.iter().fold(String::from_utf8_lossy(output).into_owned(), hide).into())
}

/// Adds a line to a game's log, where its users look for why it stopped.
pub(crate) fn add_to_log(folder: &Path, line: &str) -> io::Result<()> {
    writeln!(File::options().create(true).append(true).open(folder.join("log"))?, "{line}")
}

/// The game keeps its log open, so a large one is copied and emptied.
pub(crate) fn rotate_log(folder: &Path) -> io::Result<()> {
    let log = folder.join("log");
    if if_found(fs::metadata(&log))?.is_some_and(|log| log.len() > LOG_FILE_BYTES_MAX) {
        fs::copy(&log, folder.join("log.1"))?;
        File::create(log)?;
    }
    Ok(())
}

/// Archives the world in a server's folder, deletes the oldest archives, and returns the name of the new one.
pub(crate) fn back_up(folder: &Path) -> io::Result<String> {
    let backups = folder.join("backups");
    let world = folder.join("world");
    [&backups, &world].into_iter().try_for_each(fs::create_dir_all)?;
    // It is deleted if it fails, so it leaves no disk full.
    let unfinished = Replacement::begin(&folder.join("unfinished.tar"), Access::Usual)?;
    let mut archive = tar::Builder::new(unfinished);
    archive.follow_symlinks(false);
    archive.append_dir_all("world", world)?;
    let name = Utc::now().format("%Y%m%dT%H%M%S%.3fZ.tar").to_string();
    archive.into_inner()?.finish(&backups.join(&name))?;
    // If the clock was set back, the new name is not the last one.
    names_in(&backups)?
        .iter()
        .rev()
        .filter(|other| **other != name)
        .skip(BACKUPS_MAX - 1)
        .try_for_each(|old| fs::remove_file(backups.join(old)))?;
    Ok(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_backup_stays_even_if_the_clock_was_set_back() {
        let folder = tempfile::tempdir().unwrap();
        let backups = folder.path().join("backups");
        (0..BACKUPS_MAX)
            .for_each(|number| write_atomically(&backups.join(format!("999{number}.tar")), b"").unwrap());
        let name = back_up(folder.path()).unwrap();
        let kept = names_in(&backups).unwrap();
        assert!(kept.contains(&name) && kept.len() == BACKUPS_MAX);
    }

    #[test]
    fn large_log_is_moved_aside() {
        let folder = tempfile::tempdir().unwrap();
        File::create(folder.path().join("log")).unwrap().set_len(LOG_FILE_BYTES_MAX + 1).unwrap();
        rotate_log(folder.path()).unwrap();
        assert_eq!(
            ["log", "log.1"].map(|name| fs::metadata(folder.path().join(name)).unwrap().len()),
            [0, LOG_FILE_BYTES_MAX + 1]
        );
    }
}

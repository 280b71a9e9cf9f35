//! Uploads and restores the backups in a server's folder.

use super::{
    archive,
    files::{self, BACKUPS_MAX},
    transfer,
};
use crate::{
    settings::if_found,
    tasks::{Part, Restoration, invalid_state, is_of_a_mod},
};
use charter_module_sdk::{Error, Result};
use std::{
    fs::{self, File},
    io::{self, BufReader, Read},
    path::{Path, PathBuf},
};

const NAME_BYTES_MAX: usize = 100;
/// The folder with the one backup that is being uploaded.
const UPLOAD: &str = "upload";
/// The folder of a restore, with the new `world` and then the replaced one.
const RESTORE: &str = "restore";
const REPLACED_WORLD: &str = "restore/replaced";

pub(crate) fn find(folder: &Path, name: &str) -> Result<PathBuf> {
    find_in(&folder.join("backups"), name)
}

fn find_in(folder: &Path, name: &str) -> Result<PathBuf> {
    if files::names_in(folder)?.iter().any(|known| known == name) {
        return Ok(folder.join(name));
    }
    Err(Error::refused(404, "not_found", "no such backup"))
}

/// Deletes a backup, or an unfinished upload.
pub(crate) fn delete(folder: &Path, name: &str) -> Result {
    let path = find_in(&folder.join(UPLOAD), name).or_else(|_| find(folder, name))?;
    Ok(fs::remove_file(path)?)
}

/// Adds a part to the upload. With the last one it is checked, and becomes a backup.
pub(crate) fn upload(folder: &Path, part: &Part, bytes: &[u8]) -> Result {
    let name = &part.path;
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte));
    if !is_plain || !name.ends_with(".tar") || name.len() > NAME_BYTES_MAX {
        return Err(Error::invalid(format!(
            "the name of a backup has at most {NAME_BYTES_MAX} letters, digits and `._-`, and ends with `.tar`"
        )));
    }
    let backups = folder.join("backups");
    let names = files::names_in(&backups)?;
    if names.contains(name) {
        return Err(Error::refused(409, "name_taken", "the server has a backup of this name"));
    }
    if names.len() >= BACKUPS_MAX {
        return Err(invalid_state(format!("the server has {BACKUPS_MAX} backups: delete one first")));
    }
    let uploads = folder.join(UPLOAD);
    if part.offset == 0 {
        if_found(fs::remove_dir_all(&uploads))?;
        [&uploads, &backups].into_iter().try_for_each(fs::create_dir_all)?;
    }
    let unfinished = uploads.join(name);
    if !transfer::write(&unfinished, part, bytes)? {
        return Ok(());
    }
    let added = archive::check(&unfinished).and_then(|_| Ok(fs::rename(&unfinished, backups.join(name))?));
    fs::remove_dir_all(uploads)?;
    added
}

/// Replaces the world by that of a checked backup, completely or not at all. No game may be running.
pub(crate) fn restore(folder: &Path, restoration: &Restoration) -> Result {
    undo_interrupted_restore(folder)?;
    let replaced = replace_world(folder, restoration);
    undo_interrupted_restore(folder)?;
    // A large world takes longer than its caller waits, so the console has the outcome too.
    let outcome = if replaced.is_ok() { "was restored" } else { "could not be restored" };
    files::add_to_log(folder, &format!("The backup {} {outcome}.", restoration.backup))?;
    replaced
}

fn replace_world(folder: &Path, restoration: &Restoration) -> Result {
    let staged = folder.join(RESTORE);
    archive::unpack(&find(folder, &restoration.backup)?, &staged)?;
    if !restoration.may_change_mods && !have_same_mods(folder, &staged)? {
        return Err(invalid_state(
            "the backup has other mods than the world: that needs `minetest.mod.install`, and a node that takes mods",
        ));
    }
    if_found(fs::rename(folder.join("world"), folder.join(REPLACED_WORLD)))?;
    fs::rename(staged.join("world"), folder.join("world"))?;
    Ok(File::open(folder)?.sync_all()?)
}

/// Puts the old world back if the new one has not taken its place, and deletes what else a restore has left.
pub(crate) fn undo_interrupted_restore(folder: &Path) -> io::Result<()> {
    if !folder.join("world").try_exists()? {
        if_found(fs::rename(folder.join(REPLACED_WORLD), folder.join("world")))?;
    }
    if_found(fs::remove_dir_all(folder.join(RESTORE))).map(drop)
}

fn have_same_mods(one: &Path, other: &Path) -> Result<bool> {
    let paths = files_of_mods(one)?;
    if paths != files_of_mods(other)? {
        return Ok(false);
    }
    for path in paths {
        if !have_same_bytes(&one.join(&path), &other.join(&path))? {
            return Ok(false);
        }
    }
    Ok(true)
}

fn files_of_mods(folder: &Path) -> Result<Vec<String>> {
    let listed = transfer::list(folder, &["world/worldmods", "world/game"])?.into_iter();
    Ok(listed.filter(|file| file.bytes.is_some() && is_of_a_mod(&file.path)).map(|file| file.path).collect())
}

fn have_same_bytes(one: &Path, other: &Path) -> io::Result<bool> {
    let mut others = BufReader::new(File::open(other)?).bytes();
    for byte in BufReader::new(File::open(one)?).bytes() {
        if Some(byte?) != others.next().transpose()? {
            return Ok(false);
        }
    }
    Ok(others.next().is_none())
}

//! Lists, reads and writes the files of a server in parts. It needs no room on the node that a server leaves.

use crate::{
    settings::if_found,
    tasks::{DATA_FOLDERS, Part, READ_BYTES_MAX, StoredFile, invalid_state},
};
use charter_module_sdk::{Error, Result};
use std::{
    fs::{self, File},
    io::{Read, Seek, SeekFrom, Write},
    path::{Path, PathBuf},
};

pub(crate) const FILES_MAX: usize = 50_000;
const PATH_BYTES_MAX: usize = 1_024;

/// Returns a path below a server's folder, which another node or an archive has named.
pub(crate) fn data_path(folder: &Path, path: &str) -> Result<PathBuf> {
    let is_in_data = path.split('/').next().is_some_and(|first| DATA_FOLDERS.contains(&first));
    let is_plain = !path.split('/').any(|name| matches!(name, "" | "." | "..")) && !path.contains('\0');
    if is_in_data && is_plain && path.len() <= PATH_BYTES_MAX {
        return Ok(folder.join(path));
    }
    Err(Error::invalid(format!("a path leaves the world, or has more than {PATH_BYTES_MAX} bytes")))
}

/// Returns some folders of a server with all that they hold, each folder before its content.
pub(crate) fn list(folder: &Path, roots: &[&str]) -> Result<Vec<StoredFile>> {
    let mut listed = Vec::new();
    let mut unseen: Vec<String> = roots.iter().map(ToString::to_string).collect();
    while let Some(path) = unseen.pop() {
        let whole = data_path(folder, &path)?;
        let Some(found) = if_found(fs::symlink_metadata(&whole))? else { continue };
        if found.is_dir() {
            for entry in fs::read_dir(whole)?.take(FILES_MAX) {
                let name = entry?.file_name().into_string();
                let name = name.map_err(|_| Error::invalid(format!("a name in `{path}` is not UTF-8")))?;
                unseen.push(format!("{path}/{name}"));
            }
        } else if !found.is_file() {
            return Err(Error::invalid(format!("`{path}` is neither a file nor a folder")));
        }
        listed.push(StoredFile { path, bytes: found.is_file().then_some(found.len()) });
        if listed.len() + unseen.len() > FILES_MAX {
            return Err(Error::invalid(format!("the server has more than {FILES_MAX} files")));
        }
    }
    listed.sort_by(|one, other| one.path.cmp(&other.path));
    Ok(listed)
}

/// Returns fewer bytes than were asked for only at the end of the file.
pub(crate) fn read(path: &Path, part: &Part) -> Result<Vec<u8>> {
    let mut file = File::open(path)?;
    let size = file.metadata()?.len();
    let rest = size.checked_sub(part.offset);
    let rest = rest.ok_or_else(|| Error::invalid(format!("the file has only {size} bytes")))?;
    let length = part.length.map_or(rest, |length| length.min(rest));
    if length > READ_BYTES_MAX {
        return Err(Error::invalid(format!(
            "the file has {size} bytes, and a response at most 15 MiB: use `offset` and `length`, as \
             `charter application module call --parts` does"
        )));
    }
    file.seek(SeekFrom::Start(part.offset))?;
    let mut bytes = Vec::new();
    file.take(length).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Appends a part, or creates a folder. Returns whether it is complete and on the disk.
pub(crate) fn write(path: &Path, part: &Part, bytes: &[u8]) -> Result<bool> {
    let Some(total) = part.total else {
        fs::create_dir_all(path)?;
        return Ok(true);
    };
    let size = if_found(fs::metadata(path))?.map_or(0, |found| found.len());
    if size != part.offset {
        return Err(invalid_state(format!("the next part of this file has the offset {size}")));
    }
    let end = size + bytes.len() as u64;
    if end > total {
        return Err(Error::invalid("the part ends after `total`"));
    }
    let mut file = File::options().create(true).append(true).open(path)?;
    file.write_all(bytes)?;
    // For each part, or the last one of a large file would take longer than a call may.
    file.sync_all()?;
    Ok(end == total)
}

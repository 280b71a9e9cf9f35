//! Reads the tar file of a world. A user may have made it, so only plain files and folders in `world` are accepted.

use super::{
    files::ENTRY_BYTES_MIN,
    transfer::{FILES_MAX, data_path},
};
use charter_module_sdk::{Error, Result};
use std::{
    collections::HashSet,
    fmt::Display,
    fs::{self, File},
    io::{self, Read, Seek, SeekFrom, Take},
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};
use tar::{Archive, Entry, EntryType};

/// The library keeps a long name in memory, however long it is.
const HEADER_BYTES_MAX: u64 = 128 * 1024 * 1024;
const END_MARK: [u8; 1_024] = [0; 1_024];

/// Limits what is read, and not what is skipped.
struct Headers(Take<File>);

impl Read for Headers {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.0.limit() == 0 {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        self.0.read(buffer)
    }
}

impl Seek for Headers {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.0.get_mut().seek(position)
    }
}

/// Checks an archive, and returns what its world counts for a quota.
pub(crate) fn check(path: &Path) -> Result<u64> {
    let file = File::open(path)?;
    let size = file.metadata()?.len();
    let mut end = [1; END_MARK.len()];
    if let Some(offset) = size.checked_sub(end.len() as u64) {
        file.read_exact_at(&mut end, offset)?;
    }
    if end != END_MARK {
        return Err(unusable("it is compressed, cut short, or not a tar file"));
    }
    let mut archive = Archive::new(Headers(file.take(HEADER_BYTES_MAX)));
    let mut paths = HashSet::new();
    let mut bytes = 0_u64;
    for entry in archive.entries_with_seek()? {
        // The library's message would repeat bytes of the file.
        let entry = entry.map_err(|_| unusable("a header is damaged or too large"))?;
        let Some(path) = path_of(&entry)? else { continue };
        // An archive need not list its folders.
        paths.extend(path.ancestors().map(Path::to_owned));
        bytes = bytes.saturating_add(entry.size().saturating_sub(ENTRY_BYTES_MIN));
        if paths.len() > FILES_MAX {
            return Err(unusable(format!("it has more than {FILES_MAX} files")));
        }
    }
    // The zeros at its end may be those of a file.
    if archive.into_inner().stream_position()? >= size {
        return Err(unusable("it is cut short"));
    }
    if paths.is_empty() {
        return Err(unusable("it is empty"));
    }
    Ok(bytes.saturating_add(paths.len() as u64 * ENTRY_BYTES_MIN))
}

/// Writes `world` of a checked archive into a folder. Owners and modes are not kept.
pub(crate) fn unpack(path: &Path, folder: &Path) -> Result {
    fs::create_dir_all(folder.join("world"))?;
    let mut archive = Archive::new(File::open(path)?);
    for entry in archive.entries()? {
        let mut entry = entry?;
        let Some(path) = path_of(&entry)? else { continue };
        let path = folder.join(path);
        if entry.header().entry_type().is_dir() {
            fs::create_dir_all(path)?;
        } else {
            path.parent().map_or(Ok(()), fs::create_dir_all)?;
            let mut file = File::create(path)?;
            io::copy(&mut entry, &mut file)?;
            file.sync_all()?;
        }
    }
    Ok(())
}

/// Returns `None` for an entry that is no part of the world and does no harm.
fn path_of(entry: &Entry<'_, impl Read>) -> Result<Option<PathBuf>> {
    let bytes = entry.path_bytes();
    let path = str::from_utf8(&bytes).map_err(|_| unusable("a name in it is not UTF-8"))?;
    let path = path.trim_start_matches("./").trim_end_matches('/');
    let kind = entry.header().entry_type();
    if kind == EntryType::XGlobalHeader || (kind.is_dir() && matches!(path, "" | ".")) {
        return Ok(None);
    }
    let shown = path.replace(char::is_control, " ");
    if !matches!(kind, EntryType::Regular | EntryType::GNUSparse | EntryType::Directory) {
        return Err(unusable(format!("`{shown:.200}` is a link or a device")));
    }
    let is_in_world = path.starts_with("world/") || (path == "world" && kind.is_dir());
    if !is_in_world {
        return Err(unusable(format!("`{shown:.200}` is not in a folder `world`")));
    }
    data_path(Path::new(""), path).map(Some)
}

fn unusable(cause: impl Display) -> Error {
    Error::invalid(format!("this is not the backup of a world: {cause}"))
}

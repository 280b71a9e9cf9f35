//! Replaces a file whole or not at all, also through a power cut.
//!
//! The new content goes into another file of the same folder. That file is synced and renamed, and then the folder is
//! synced, because the rename may otherwise reach the disk before the content, or not at all.

use std::{
    fs::{self, File, OpenOptions, Permissions},
    io::{self, Write},
    path::Path,
};
use tempfile::TempPath;

/// Who may read and write the new file.
#[derive(Debug, Clone)]
pub enum Access {
    OwnerOnly,
    /// The permissions that the umask leaves, as for any new file.
    Usual,
    Exactly(Permissions),
}

impl Access {
    /// Returns the permissions of an existing file, or [`Self::OwnerOnly`] if there is no such file.
    pub fn of_existing(path: &Path) -> io::Result<Self> {
        match fs::metadata(path) {
            Ok(existing) => Ok(Self::Exactly(existing.permissions())),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Self::OwnerOnly),
            Err(error) => Err(error),
        }
    }

    fn open(&self, path: &Path, options: &mut OpenOptions) -> io::Result<File> {
        #[cfg(unix)]
        if !matches!(self, Self::Usual) {
            std::os::unix::fs::OpenOptionsExt::mode(options, 0o600);
        }
        let file = options.write(true).open(path)?;
        if let Self::Exactly(permissions) = self {
            file.set_permissions(permissions.clone())?;
        }
        Ok(file)
    }
}

/// Creates or replaces a file. Several processes may do that at once, and the last of them wins.
pub fn replace_file(path: &Path, bytes: &[u8], access: Access) -> io::Result<()> {
    let create = |unfinished: &Path| access.open(unfinished, File::options().create_new(true));
    let (file, unfinished) = tempfile::Builder::new().make_in(folder_of(path), create)?.into_parts();
    let mut replacement = Replacement { file, unfinished };
    replacement.write_all(bytes)?;
    replacement.finish(path)
}

/// The new content of a file, while it is being written. It is deleted if it is dropped unfinished.
#[derive(Debug)]
pub struct Replacement {
    file: File,
    unfinished: TempPath,
}

impl Replacement {
    /// Begins the content under a fixed name, so that the next attempt overwrites what a crash has left behind. Only
    /// one writer at a time may use that name.
    pub fn begin(unfinished: &Path, access: Access) -> io::Result<Self> {
        let file = access.open(unfinished, File::options().create(true).truncate(true))?;
        Ok(Self { file, unfinished: TempPath::try_from_path(unfinished)? })
    }

    /// Puts the content in the place of a file on the same file system.
    pub fn finish(self, path: &Path) -> io::Result<()> {
        self.file.sync_all()?;
        self.unfinished.persist(path)?;
        if cfg!(unix) { File::open(folder_of(path))?.sync_all() } else { Ok(()) }
    }
}

impl Write for Replacement {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.file.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

fn folder_of(path: &Path) -> &Path {
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    fn mode_of(path: &Path) -> u32 {
        fs::metadata(path).unwrap().permissions().mode() & 0o777
    }

    #[test]
    fn new_file_is_private_and_an_existing_file_keeps_its_permissions() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("file");
        replace_file(&path, b"first", Access::of_existing(&path).unwrap()).unwrap();
        assert_eq!(mode_of(&path), 0o600);

        fs::set_permissions(&path, Permissions::from_mode(0o464)).unwrap();
        replace_file(&path, b"second", Access::of_existing(&path).unwrap()).unwrap();
        assert_eq!(mode_of(&path), 0o464);
        assert_eq!(fs::read(&path).unwrap(), b"second");
        assert_eq!(fs::read_dir(&folder).unwrap().count(), 1);
    }

    #[test]
    fn abandoned_replacement_leaves_only_the_old_file() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("file"), "old").unwrap();
        let mut replacement = Replacement::begin(&folder.path().join("file.new"), Access::Usual).unwrap();
        replacement.write_all(b"half").unwrap();
        drop(replacement);
        assert_eq!(fs::read(folder.path().join("file")).unwrap(), b"old");
        assert_eq!(fs::read_dir(&folder).unwrap().count(), 1);
    }

    #[test]
    fn remains_of_a_crash_are_overwritten() {
        let folder = tempfile::tempdir().unwrap();
        let unfinished = folder.path().join("file.new");
        fs::write(&unfinished, "a longer earlier attempt").unwrap();
        let mut replacement = Replacement::begin(&unfinished, Access::Usual).unwrap();
        replacement.write_all(b"new").unwrap();
        replacement.finish(&folder.path().join("file")).unwrap();
        assert_eq!(fs::read(folder.path().join("file")).unwrap(), b"new");
        assert!(!unfinished.exists());
    }
}

//! What SQLite has to know about the file system of a data folder.

use std::path::Path;

/// Whether a database is complete in its one file, in a folder that can't be written, such as on a backup medium.
/// SQLite must then be opened as `immutable`, because it can't create its `-shm` file.
pub(crate) fn is_read_only_copy(database: &Path) -> bool {
    database.parent().is_some_and(is_read_only) && !database.with_extension("db-wal").exists()
}

fn is_read_only(folder: &Path) -> bool {
    #[cfg(unix)]
    if matches!(
        rustix::fs::access(folder, rustix::fs::Access::WRITE_OK),
        Err(rustix::io::Errno::ACCESS | rustix::io::Errno::ROFS)
    ) {
        return true;
    }
    folder.metadata().is_ok_and(|metadata| metadata.permissions().readonly())
}

/// Warns if a file is on a network file system, where SQLite's write-ahead log is not safe.
#[cfg(target_os = "linux")]
pub(crate) fn warn_if_on_network(database: &Path) {
    let magic = rustix::fs::statfs(database).ok().and_then(|found| u32::try_from(found.f_type).ok());
    if let Some(name) = magic.and_then(network_file_system) {
        tracing::warn!(
            "the data folder is on {name}, where SQLite may lose data: use a local disk, or PostgreSQL"
        );
    }
}

/// The numbers are those of statfs(2).
#[cfg(any(target_os = "linux", test))]
const fn network_file_system(magic: u32) -> Option<&'static str> {
    match magic {
        0x6969 => Some("NFS"),
        0x517b | 0xfe53_4d42 | 0xff53_4d42 => Some("SMB"),
        0x00c3_6400 => Some("CephFS"),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn network_file_systems_differ_from_local_ones() {
        let nfs = 0x6969;
        let cifs = 0xff53_4d42;
        let ext4 = 0xef53;
        assert_eq!([nfs, cifs, ext4].map(network_file_system), [Some("NFS"), Some("SMB"), None]);
    }
}

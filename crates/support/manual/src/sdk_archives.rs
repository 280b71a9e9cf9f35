//! Packs the source of each SDK, so that a developer who has only a server's address can install it.

use crate::sources::SDK_SOURCES;
use flate2::{Compression, write::GzEncoder};
use std::io;

pub(crate) const LANGUAGES: [&str; 3] = ["go", "python", "typescript"];
/// The first day of 2000. A fixed time keeps the archive the same on all servers, and a wheel needs a time after 1980.
const MODIFIED_AT_SECONDS: u64 = 946_684_800;

/// Returns a compressed archive with one folder, such as `charter-python`.
pub(crate) fn archive(language: &str) -> io::Result<Vec<u8>> {
    let folder = format!("sdks/{language}/");
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::default()));
    for source in SDK_SOURCES {
        let shared = (source.path == "LICENSE").then_some(source.path);
        let Some(name) = source.path.strip_prefix(&folder).or(shared) else { continue };
        let mut header = tar::Header::new_gnu();
        header.set_size(source.bytes.len() as u64);
        header.set_mode(0o644);
        header.set_uid(0);
        header.set_gid(0);
        header.set_mtime(MODIFIED_AT_SECONDS);
        archive.append_data(&mut header, format!("charter-{language}/{name}"), source.bytes)?;
    }
    archive.into_inner()?.finish()
}

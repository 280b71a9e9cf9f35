//! Reads the files that a verb is given.

use crate::exit::{Failure, Outcome, ResultExt};
use charter_server::input::text_file;
use std::{io::Read, path::Path};

const DOCUMENT_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// Reads a text from a file, or from stdin if the path is `-`.
pub(crate) fn read_document(path: &Path) -> Outcome<String> {
    read_text(path, DOCUMENT_BYTES_MAX)
}

/// Reads a file, or stdin if the path is `-`. It is a usage error if there are more bytes than this.
pub(crate) fn read_text(path: &Path, bytes_max: u64) -> Outcome<String> {
    let what = format!("read `{}`", path.display());
    let mut bytes = Vec::new();
    let count = if path == Path::new("-") {
        std::io::stdin().lock().take(bytes_max.saturating_add(1)).read_to_end(&mut bytes)
    } else {
        std::fs::File::open(path).and_then(|f| f.take(bytes_max.saturating_add(1)).read_to_end(&mut bytes))
    };
    if count.context(&what)? as u64 > bytes_max {
        return Err(Failure::usage(format!("`{}` is larger than {bytes_max} bytes", path.display())));
    }
    Ok(text_file::decode(path, &bytes)?)
}

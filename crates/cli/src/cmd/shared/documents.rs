//! Reads the files that a verb is given.

use crate::exit::{Failure, Outcome, ResultExt};
use charter_read_file::{read_file, read_stream};
use charter_server::input::text_file;
use std::{io, path::Path};

const DOCUMENT_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// Reads a text from a file, or from stdin if the path is `-`.
pub(crate) fn read_document(path: &Path) -> Outcome<String> {
    read_text(path, DOCUMENT_BYTES_MAX)
}

/// Reads a file, or stdin if the path is `-`. It is a usage error if there are more bytes than this.
pub(crate) fn read_text(path: &Path, bytes_max: u64) -> Outcome<String> {
    let read = if path == Path::new("-") {
        read_stream(io::stdin().lock(), bytes_max)
    } else {
        read_file(path, bytes_max)
    };
    if read.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::FileTooLarge) {
        return Err(Failure::usage(format!("`{}` is larger than {bytes_max} bytes", path.display())));
    }
    let bytes = read.context(format_args!("read `{}`", path.display()))?;
    Ok(text_file::decode_in_place(path, bytes)?)
}

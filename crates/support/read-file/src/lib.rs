//! Reads a file up to a limit. Above the limit, the error has the kind [`io::ErrorKind::FileTooLarge`].
//! It also decodes text. Must not know any format.

mod text;

pub use encoding_rs::{UTF_8, UTF_16BE, UTF_16LE};
pub use text::{NotText, decode_text};

use std::{
    fs::File,
    io::{self, Read},
    path::Path,
};

const MEBIBYTE: u64 = 1024 * 1024;

/// Reads a file. A file above the limit is refused before any of it is loaded.
pub fn read_file(path: &Path, bytes_max: u64) -> io::Result<Vec<u8>> {
    let file = File::open(path)?;
    let size = file.metadata()?.len();
    if size > bytes_max {
        return Err(too_large(bytes_max));
    }
    // A pipe has no size, and a file may grow.
    read_into(Vec::with_capacity(usize::try_from(size).unwrap_or_default()), file, bytes_max)
}

/// Reads settings, a token or certificates: UTF-8 text of at most 1 MiB.
pub fn read_small_text(path: &Path) -> io::Result<String> {
    let text = String::from_utf8(read_file(path, MEBIBYTE)?);
    text.map_err(|_| io::Error::new(io::ErrorKind::InvalidData, "the file is not UTF-8"))
}

/// Reads input whose size is not known beforehand.
pub fn read_stream(input: impl Read, bytes_max: u64) -> io::Result<Vec<u8>> {
    read_into(Vec::new(), input, bytes_max)
}

fn read_into(mut bytes: Vec<u8>, input: impl Read, bytes_max: u64) -> io::Result<Vec<u8>> {
    if input.take(bytes_max.saturating_add(1)).read_to_end(&mut bytes)? as u64 > bytes_max {
        return Err(too_large(bytes_max));
    }
    Ok(bytes)
}

fn too_large(bytes_max: u64) -> io::Error {
    let limit = if bytes_max.is_multiple_of(MEBIBYTE) {
        format!("{} MiB", bytes_max / MEBIBYTE)
    } else {
        format!("{bytes_max} bytes")
    };
    io::Error::new(io::ErrorKind::FileTooLarge, format!("the file has more than {limit}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_at_the_limit_is_read_and_a_larger_file_is_refused() {
        let file = tempfile::NamedTempFile::new().unwrap();
        file.as_file().set_len(10).unwrap();
        assert_eq!(read_file(file.path(), 10).unwrap().len(), 10);
        assert_eq!(read_file(file.path(), 9).unwrap_err().to_string(), "the file has more than 9 bytes");
        assert_eq!(read_stream(io::repeat(0), 9).unwrap_err().kind(), io::ErrorKind::FileTooLarge);
    }
}

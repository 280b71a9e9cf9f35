//! Files as people save them, and descriptors as one line of text.

use crate::abbreviations::is_stand_in;
use charter_acl::Error;
use charter_read_file::{UTF_8, UTF_16BE, UTF_16LE, decode_text};
use charter_replace_file::{Access, replace_file};
use charter_security_descriptor::{Descriptor, Sid};
use std::{
    io::{self},
    path::Path,
};

const FILE_BYTES_MAX: u64 = 256 << 20;

pub(crate) fn file_error(path: &Path, cause: impl std::fmt::Display) -> Error {
    Error::Failed(format!("{}: {cause}", path.display()))
}

pub(crate) fn read_file(path: &Path) -> io::Result<Vec<u8>> {
    charter_read_file::read_file(path, FILE_BYTES_MAX)
}

/// Replaces a file completely or not at all, and keeps its mode. A new file can be read only by its owner.
pub(crate) fn write_file(path: &Path, bytes: &[u8]) -> io::Result<()> {
    if bytes.len() as u64 > FILE_BYTES_MAX {
        return Err(io::Error::other(format!("the file would have more than {} MiB", FILE_BYTES_MAX >> 20)));
    }
    replace_file(path, bytes, Access::of_existing(path)?)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Encoding {
    Utf8,
    Utf16Le,
    Utf16Be,
}

impl Encoding {
    /// Returns the encoding and the text, with its byte order mark if it has one. `icacls /save` writes none.
    pub(crate) fn decode(bytes: &[u8]) -> Result<(Self, String), &'static str> {
        let first_zero = bytes.iter().position(|byte| *byte == 0);
        let has_line_ends_of_one_byte =
            || bytes.contains(&b'\n') && !bytes.windows(2).any(|pair| pair == b"\n\0");
        let encoding = match bytes {
            [0xFF, 0xFE, ..] => Self::Utf16Le,
            [0xFE, 0xFF, ..] => Self::Utf16Be,
            _ if first_zero.is_some() && has_line_ends_of_one_byte() => {
                return Err("the file has a NUL character, and is not UTF-16");
            }
            _ if first_zero.is_some() => Self::Utf16Le,
            _ => Self::Utf8,
        };
        let unmarked = match encoding {
            Self::Utf8 => UTF_8,
            Self::Utf16Le => UTF_16LE,
            Self::Utf16Be => UTF_16BE,
        };
        let mut text = decode_text(bytes.to_vec(), unmarked)
            .map_err(|_| "the file is neither UTF-8 nor UTF-16: save it as UTF-8")?;
        if bytes.starts_with(&encoding.encode("\u{feff}")) {
            text.insert(0, '\u{feff}');
        }
        Ok((encoding, text))
    }

    pub(crate) fn encode(self, text: &str) -> Vec<u8> {
        match self {
            Self::Utf8 => text.as_bytes().to_vec(),
            Self::Utf16Le => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            Self::Utf16Be => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        }
    }
}

/// Reads SDDL, or the binary form in hexadecimal after `0x`.
pub(crate) fn parse_descriptor(text: &str) -> Result<Descriptor, String> {
    let descriptor = match text.strip_prefix("0x") {
        Some(digits) => Descriptor::from_bytes(&hex::decode(digits).map_err(|error| error.to_string())?),
        None => Descriptor::from_sddl(text, Some(&Sid::UNNAMED_DOMAIN)),
    };
    descriptor.map_err(|error| error.to_string())
}

/// Writes SDDL, or hexadecimal if SDDL would lose something.
pub(crate) fn format_descriptor(descriptor: &Descriptor) -> Result<String, String> {
    match descriptor.to_sddl(Some(&Sid::UNNAMED_DOMAIN)) {
        Ok(sddl) if descriptor.other_control == 0 => Ok(sddl),
        _ => format_hex(descriptor),
    }
}

pub(crate) fn format_hex(descriptor: &Descriptor) -> Result<String, String> {
    format_binary(descriptor).map(|bytes| format!("0x{}", hex::encode(bytes)))
}

pub(crate) fn format_binary(descriptor: &Descriptor) -> Result<Vec<u8>, String> {
    if descriptor.sids().any(|sid| is_stand_in(&sid)) {
        return Err(
            "the binary form needs the SID of an account, not an abbreviation such as `DU`".to_owned()
        );
    }
    descriptor.to_bytes().map_err(|error| error.to_string())
}

//! Decodes text files as editors, shells and spreadsheets save them.

use crate::error::{Result, ServerError};
use std::path::Path;

/// Returns the text without a byte order mark, and with `\n` for every line end. UTF-16 is recognised by its mark:
/// Windows PowerShell and Excel's "Unicode text" write it.
pub fn decode(path: &Path, bytes: &[u8]) -> Result<String> {
    let not_text = |place: String| {
        ServerError::usage(format!("`{}` is not UTF-8 text{place}", path.display()))
            .hint("save it as UTF-8; in Excel, as \"CSV UTF-8\"")
    };
    let utf16 = |bytes: &[u8], unit: fn([u8; 2]) -> u16| {
        let (pairs, rest) = bytes.as_chunks();
        let text: Result<String, _> = char::decode_utf16(pairs.iter().copied().map(unit)).collect();
        text.ok().filter(|_| rest.is_empty()).ok_or_else(|| not_text(String::new()))
    };
    let packed = |what: &str, hint: &str| {
        Err(ServerError::usage(format!("`{}` is {what}, and not text", path.display())).hint(hint))
    };
    let text = match bytes {
        [b'P', b'K', 3, 4, ..] | [0xd0, 0xcf, 0x11, 0xe0, ..] => {
            return packed(
                "a workbook or an archive",
                "save a workbook as \"CSV UTF-8\", and unpack an archive",
            );
        }
        [0x1f, 0x8b, ..] => return packed("compressed", "unpack it with `gunzip`"),
        [0xff, 0xfe, rest @ ..] => utf16(rest, u16::from_le_bytes)?,
        [0xfe, 0xff, rest @ ..] => utf16(rest, u16::from_be_bytes)?,
        _ => String::from_utf8(bytes.to_vec()).map_err(|error| {
            let valid = bytes.iter().take(error.utf8_error().valid_up_to());
            not_text(format!(" in line {}", valid.filter(|byte| **byte == b'\n').count() + 1))
        })?,
    };
    Ok(text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n"))
}

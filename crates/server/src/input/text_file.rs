//! Decodes text files as editors, shells and spreadsheets save them.

use crate::error::{Result, ServerError};
use std::path::Path;

/// Returns the text without a byte order mark, and with `\n` for every line end. UTF-16 is recognised by its mark:
/// Windows PowerShell and Excel's "Unicode text" write it.
pub fn decode(path: &Path, bytes: &[u8]) -> Result<String> {
    decode_in_place(path, bytes.to_vec())
}

/// Like [`decode`], for a large file. UTF-8 needs no further memory.
pub fn decode_in_place(path: &Path, bytes: Vec<u8>) -> Result<String> {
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
    let mut bytes = match bytes.as_slice() {
        [b'P', b'K', 3, 4, ..] | [0xd0, 0xcf, 0x11, 0xe0, ..] => {
            return packed(
                "a workbook or an archive",
                "save a workbook as \"CSV UTF-8\", and unpack an archive",
            );
        }
        [0x1f, 0x8b, ..] => return packed("compressed", "unpack it with `gunzip`"),
        [0xff, 0xfe, rest @ ..] => utf16(rest, u16::from_le_bytes)?.into_bytes(),
        [0xfe, 0xff, rest @ ..] => utf16(rest, u16::from_be_bytes)?.into_bytes(),
        _ => bytes,
    };
    end_lines_with_line_feeds(&mut bytes);
    let mut text = String::from_utf8(bytes).map_err(|error| {
        let valid = error.as_bytes().iter().take(error.utf8_error().valid_up_to());
        not_text(format!(" in line {}", valid.filter(|byte| **byte == b'\n').count() + 1))
    })?;
    text.drain(..text.len() - text.trim_start_matches('\u{feff}').len());
    Ok(text)
}

fn end_lines_with_line_feeds(bytes: &mut Vec<u8>) {
    if !bytes.contains(&b'\r') {
        return;
    }
    let mut is_after_return = false;
    bytes.retain_mut(|byte| {
        let is_second_half = is_after_return && *byte == b'\n';
        is_after_return = *byte == b'\r';
        if is_after_return {
            *byte = b'\n';
        }
        !is_second_half
    });
}

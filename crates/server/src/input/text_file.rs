//! Decodes text files as editors, shells and spreadsheets save them.

use crate::error::{Result, ServerError};
use charter_read_file::{NotText, UTF_8, decode_text};
use std::path::Path;

/// Returns the text without a byte order mark, and with `\n` for every line end. UTF-16 is recognised by its mark:
/// Windows PowerShell and Excel's "Unicode text" write it.
pub fn decode(path: &Path, bytes: &[u8]) -> Result<String> {
    decode_in_place(path, bytes.to_vec())
}

/// Like [`decode`], for a large file. UTF-8 needs no further memory.
pub fn decode_in_place(path: &Path, bytes: Vec<u8>) -> Result<String> {
    let not_text =
        |what: &str, hint: &str| ServerError::usage(format!("`{}` is {what}", path.display())).hint(hint);
    match bytes.as_slice() {
        [b'P', b'K', 3, 4, ..] | [0xd0, 0xcf, 0x11, 0xe0, ..] => Err(not_text(
            "a workbook or an archive, and not text",
            "save a workbook as \"CSV UTF-8\", and unpack an archive",
        )),
        [0x1f, 0x8b, ..] => Err(not_text("compressed, and not text", "unpack it with `gunzip`")),
        _ => decode_text(bytes, UTF_8).map(with_line_feeds).map_err(|NotText { line }| {
            not_text(
                &format!("not UTF-8 text in line {line}"),
                "save it as UTF-8; in Excel, as \"CSV UTF-8\"",
            )
        }),
    }
}

/// Works in place. It also drops a second byte order mark, which a program writes if it took the first for text.
fn with_line_feeds(mut text: String) -> String {
    text.drain(..text.len() - text.trim_start_matches('\u{feff}').len());
    if !text.contains('\r') {
        return text;
    }
    let mut is_after_return = false;
    text.retain(|letter| !(std::mem::replace(&mut is_after_return, letter == '\r') && letter == '\n'));
    let mut bytes = text.into_bytes();
    bytes.iter_mut().filter(|byte| **byte == b'\r').for_each(|byte| *byte = b'\n');
    // Only ASCII was replaced, so the bytes are still UTF-8.
    String::from_utf8(bytes).unwrap_or_default()
}

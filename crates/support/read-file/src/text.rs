//! The one decoder of text files.

use encoding_rs::{Encoding, UTF_8};

/// The bytes are not valid in their encoding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NotText {
    /// The first line with an invalid character, from 1.
    pub line: usize,
}

/// Returns the text without its byte order mark. Windows PowerShell and Excel write UTF-16 with such a mark. Bytes
/// without a mark have the given encoding.
pub fn decode_text(mut bytes: Vec<u8>, unmarked: &'static Encoding) -> Result<String, NotText> {
    let (text, encoding, has_errors) = unmarked.decode(&bytes);
    if has_errors {
        let valid = text.chars().take_while(|letter| *letter != char::REPLACEMENT_CHARACTER);
        return Err(NotText { line: valid.filter(|letter| *letter == '\n').count() + 1 });
    }
    if encoding != UTF_8 {
        return Ok(text.into_owned());
    }
    // A large file is not copied.
    let mark_bytes = bytes.len() - text.len();
    bytes.drain(..mark_bytes);
    String::from_utf8(bytes).map_err(|_| NotText { line: 1 })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mark_chooses_the_encoding() {
        let text = "\u{feff}a\nä";
        let little = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let big = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
        for bytes in [little, big, text.into(), "a\nä".into()] {
            assert_eq!(decode_text(bytes, UTF_8).unwrap(), "a\nä");
        }
    }

    #[test]
    fn invalid_character_is_refused_with_its_line() {
        assert_eq!(decode_text(b"a\nb\xe4".to_vec(), UTF_8), Err(NotText { line: 2 }));
        assert_eq!(decode_text(b"\xff\xfea\0b".to_vec(), UTF_8), Err(NotText { line: 1 }));
    }
}

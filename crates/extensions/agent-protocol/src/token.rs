//! The text of a bootstrap token.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};

const PREFIX: &str = "chb_";

/// A bootstrap token. It names the installation too, so a node never sends the secret to another server.
#[derive(Clone, Copy)]
pub struct Token {
    /// What the node proves its right to enroll with.
    pub secret: [u8; 32],
    /// The public key of the installation's certificate authority.
    pub authority: [u8; 32],
}

impl Token {
    /// Reads a token as people paste or save it: with quotes, line breaks, a byte order mark, or in UTF-16.
    pub fn parse(text: &[u8]) -> Option<Self> {
        let text: Vec<u8> =
            text.iter().copied().filter(|byte| byte.is_ascii_graphic() && !b"\"'".contains(byte)).collect();
        let bytes = URL_SAFE_NO_PAD.decode(text.strip_prefix(PREFIX.as_bytes())?).ok()?;
        let (secret, authority) = bytes.split_first_chunk()?;
        Some(Self { secret: *secret, authority: authority.try_into().ok()? })
    }

    /// Returns the secret text.
    pub fn expose(&self) -> String {
        format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode([self.secret, self.authority].concat()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_is_read_as_people_save_it_but_never_in_part() {
        let text = Token { secret: [251; 32], authority: [7; 32] }.expose();
        let saved = format!("\u{feff} \"{}\r\n{}\"\r\n", &text[..40], &text[40..]);
        for bytes in [saved.encode_utf16().flat_map(u16::to_le_bytes).collect(), saved.into_bytes()] {
            assert_eq!(Token::parse(&bytes).unwrap().expose(), text);
        }
        assert!((0..text.len()).all(|end| Token::parse(&text.as_bytes()[..end]).is_none()));
        for other in [text.replace(PREFIX, "cht_"), text.repeat(2)] {
            assert!(Token::parse(other.as_bytes()).is_none());
        }
    }
}

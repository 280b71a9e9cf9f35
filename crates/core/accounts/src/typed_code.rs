//! Random codes that users type: the setup code, and recovery codes.

use crate::secret::{SecretText, random_bytes};

/// Crockford's base 32: without `I`, `L`, `O` and `U`, which are easily misread.
const ALPHABET: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/// Creates a code of five bits for each character, with a hyphen between groups of them.
pub(crate) fn new<const CHARS: usize>(group_chars: usize) -> Option<SecretText> {
    let bytes = random_bytes::<CHARS>()?;
    let mut text = String::with_capacity(CHARS + CHARS / group_chars);
    for (index, byte) in bytes.into_iter().enumerate() {
        if index > 0 && index % group_chars == 0 {
            text.push('-');
        }
        let character = ALPHABET.get(usize::from(byte % 32))?;
        text.push(char::from(*character));
    }
    Some(SecretText::new(text))
}

/// Returns a code without what users may type differently: case, hyphens and spaces.
pub(crate) fn plain(code: &SecretText) -> SecretText {
    let characters = code.expose().chars().filter(char::is_ascii_alphanumeric);
    SecretText::new(characters.map(|char| char.to_ascii_uppercase()).collect::<String>())
}

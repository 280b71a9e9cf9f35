//! The keys that are kept outside the store, and encrypt the keys in the store and the secrets in its backups.

use crate::Key32;
use chacha20poly1305::{
    KeyInit, XChaCha20Poly1305, XNonce,
    aead::{Aead, Payload},
};
use std::str::FromStr;
use zeroize::Zeroizing;

const NONCE_BYTES: usize = 24;

/// Why a text has no wrapping keys. It never quotes the text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("it must have one key on each line, as 64 hexadecimal digits")]
pub struct InvalidWrappingKeys;

/// The first key wraps new secrets, and any of them unwraps. With none, secrets are stored as they are.
#[derive(Debug, Clone, Default)]
pub struct WrappingKeys(Vec<Key32>);

impl FromStr for WrappingKeys {
    type Err = InvalidWrappingKeys;

    fn from_str(text: &str) -> Result<Self, InvalidWrappingKeys> {
        let parse = |line: &str| {
            let mut bytes = Zeroizing::new([0; 32]);
            hex::decode_to_slice(line, bytes.as_mut_slice()).map_err(|_| InvalidWrappingKeys)?;
            Ok(Key32::new(*bytes))
        };
        let keys = text.split_whitespace().map(parse).collect::<Result<Vec<_>, InvalidWrappingKeys>>()?;
        if keys.is_empty() { Err(InvalidWrappingKeys) } else { Ok(Self(keys)) }
    }
}

impl WrappingKeys {
    /// Returns the content of a file with one new key. `None` without random numbers.
    pub fn new_file() -> Option<Zeroizing<String>> {
        let mut key = Zeroizing::new([0; 32]);
        getrandom::fill(key.as_mut_slice()).ok()?;
        Some(Zeroizing::new(hex::encode(key.as_slice()) + "\n"))
    }

    /// Whether new secrets are wrapped.
    pub const fn wraps(&self) -> bool {
        !self.0.is_empty()
    }

    /// Returns a nonce and the encrypted secret, which unwraps only with the same `purpose`. `None` without a wrapping
    /// key, or without random numbers.
    pub fn wrap(&self, secret: &[u8], purpose: &[u8]) -> Option<Vec<u8>> {
        let mut nonce = [0; NONCE_BYTES];
        getrandom::fill(&mut nonce).ok()?;
        let payload = Payload { msg: secret, aad: purpose };
        let encrypted = cipher(self.0.first()?).encrypt(&XNonce::from(nonce), payload).ok()?;
        Some([nonce.as_slice(), &encrypted].concat())
    }

    /// Returns `None` if none of these keys has wrapped the secret.
    pub fn unwrapped(&self, wrapped: &[u8], purpose: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
        let (nonce, encrypted) = wrapped.split_first_chunk::<NONCE_BYTES>()?;
        self.0.iter().find_map(|wrapping| {
            let payload = Payload { msg: encrypted, aad: purpose };
            cipher(wrapping).decrypt(&XNonce::from(*nonce), payload).ok().map(Zeroizing::new)
        })
    }
}

fn cipher(key: &Key32) -> XChaCha20Poly1305 {
    XChaCha20Poly1305::new(key.expose().into())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn keys(digits: &[&str]) -> WrappingKeys {
        digits.iter().map(|digit| format!("{}\r\n", digit.repeat(64))).collect::<String>().parse().unwrap()
    }

    #[test]
    fn secret_unwraps_only_for_its_purpose_and_with_the_key_that_wrapped_it() {
        let wrapped = keys(&["a", "b"]).wrap(&[7; 32], b"here").unwrap();

        assert_eq!(keys(&["c", "a"]).unwrapped(&wrapped, b"here").unwrap().as_slice(), [7; 32]);
        assert!(keys(&["a"]).unwrapped(&wrapped, b"there").is_none());
        assert!(keys(&["b"]).unwrapped(&wrapped, b"here").is_none());
        assert!(WrappingKeys::default().unwrapped(&wrapped, b"here").is_none());
    }

    #[test]
    fn text_without_whole_keys_is_refused() {
        for text in [String::new(), "\n".to_owned(), "a".repeat(63), "a".repeat(66), "g".repeat(64)] {
            assert!(text.parse::<WrappingKeys>().is_err(), "{text}");
        }
    }
}

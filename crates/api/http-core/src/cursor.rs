//! Cursors: where the next page of a list begins. A cursor is opaque and signed. It is valid only for the list, the
//! filter, the caller and the installation that it was issued for.
//!
//! Layout, before base64url: version (1) ‖ list, filter and caller as SHA-256 (32) ‖ first policy version (8) ‖
//! part (4) ‖ position (8) ‖ key (0 to 1,200) ‖ HMAC-SHA-256 of all of it (32).

use crate::{digest::digest, problem::Problem};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use charter_events::{Offset, UserId};
use charter_policy::Position;
use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;

const FORMAT: u8 = 1;
const FIXED_BYTES: usize = 1 + 32 + 8 + 4 + 8;
const KEY_BYTES_MAX: usize = 1_200;
const MAC_BYTES: usize = 32;
const CURSOR_CHARS_MAX: usize = (FIXED_BYTES + KEY_BYTES_MAX + MAC_BYTES).div_ceil(3) * 4;

/// The list, the filter and the caller that a cursor is valid for, as a hash.
#[derive(Debug, Clone, Copy)]
pub struct CursorBinding([u8; 32]);

/// A position in a list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Cursor {
    /// The policy version of the first page.
    pub first_version: Offset,
    /// The list that the position is in, if a list consists of several.
    pub part: u32,
    /// The position of the last row plus 1; 0 before the first row.
    pub after: u64,
    /// The text of the last row, in a list ordered by text.
    pub key: String,
}

impl CursorBinding {
    /// Identifies a list by its path and the values of the path's variable segments.
    pub fn new(path: &str, segments: &[&str], filter: &[&str], caller: UserId) -> Self {
        let hash_parts =
            |parts: &[&str]| digest(&parts.iter().map(|part| part.as_bytes()).collect::<Vec<_>>());
        Self(digest(&[
            path.as_bytes(),
            &hash_parts(segments),
            &hash_parts(filter),
            caller.as_uuid().as_bytes(),
        ]))
    }
}

impl Cursor {
    /// Returns the position of the last row, if there was one.
    pub fn position(&self) -> Option<Position> {
        self.after.checked_sub(1).map(Position::new)
    }

    /// Creates a cursor after this position.
    pub fn at(first_version: Offset, part: u32, last: Option<Position>) -> Self {
        let after = last.map_or(0, |position| position.get().saturating_add(1));
        Self { first_version, part, after, key: String::new() }
    }

    /// Creates a cursor after this text, which has at most 1,200 bytes.
    pub(crate) fn after_key(first_version: Offset, key: &str) -> Self {
        Self { key: key.to_owned(), ..Self::at(first_version, 0, None) }
    }

    pub(crate) fn sign(&self, binding: CursorBinding, key: &[u8; 32]) -> String {
        let mut bytes = Vec::with_capacity(FIXED_BYTES + self.key.len() + MAC_BYTES);
        bytes.push(FORMAT);
        bytes.extend(binding.0);
        bytes.extend(self.first_version.get().to_be_bytes());
        bytes.extend(self.part.to_be_bytes());
        bytes.extend(self.after.to_be_bytes());
        bytes.extend(self.key.as_bytes());
        let tag = mac(key, &bytes).finalize().into_bytes();
        bytes.extend(tag);
        URL_SAFE_NO_PAD.encode(bytes)
    }

    /// Decodes a cursor and checks its signature.
    ///
    /// # Errors
    /// 400 `invalid_cursor`, unless [`Cursor::sign`] returned it for the same list, filter and caller.
    pub(crate) fn verify(text: &str, binding: CursorBinding, key: &[u8; 32]) -> Result<Self, Problem> {
        Self::decode(text, binding, key).ok_or_else(Problem::invalid_cursor)
    }

    fn decode(text: &str, binding: CursorBinding, key: &[u8; 32]) -> Option<Self> {
        if text.len() > CURSOR_CHARS_MAX {
            return None;
        }
        let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
        let (body, tag) = bytes.split_at_checked(bytes.len().checked_sub(MAC_BYTES)?)?;
        mac(key, body).verify_slice(tag).ok()?;
        let (format, rest) = body.split_first()?;
        let (bound, rest) = rest.split_at_checked(32)?;
        if *format != FORMAT || bound != binding.0.as_slice() {
            return None;
        }
        let (version, rest) = rest.split_first_chunk::<8>()?;
        let (part, rest) = rest.split_first_chunk::<4>()?;
        let (after, rest) = rest.split_first_chunk::<8>()?;
        Some(Self {
            first_version: Offset::new(u64::from_be_bytes(*version))?,
            part: u32::from_be_bytes(*part),
            after: u64::from_be_bytes(*after),
            key: std::str::from_utf8(rest).ok()?.to_owned(),
        })
    }
}

fn mac(key: &[u8; 32], bytes: &[u8]) -> Hmac<Sha256> {
    // HMAC pads a short key with zeros up to the size of a block. The prefix separates this use of the key from others.
    let mut block = [0; 64];
    block[..32].copy_from_slice(key);
    let mut mac = Hmac::<Sha256>::new(&block.into());
    mac.update(b"charter list cursor\0");
    mac.update(bytes);
    mac
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: [u8; 32] = [7; 32];

    fn binding(list: &str, filter: &str, caller: u128) -> CursorBinding {
        CursorBinding::new(list, &[], &[filter], UserId::from_u128(caller))
    }

    /// Returns every text of up to two characters, out of those that separate others somewhere.
    fn texts() -> Vec<String> {
        let chars = ["", "\0", ":", ";", "=", "1", "a"];
        let mut texts: Vec<String> =
            chars.iter().flat_map(|a| chars.iter().map(move |b| format!("{a}{b}"))).collect();
        texts.sort();
        texts.dedup();
        texts
    }

    #[test]
    fn cursors_differ_by_list_filter_and_caller() {
        let texts = texts();
        let mut seen = std::collections::HashMap::new();
        for one in &texts {
            for other in &texts {
                for caller in [1, 256] {
                    let caller = UserId::from_u128(caller);
                    for ((path, segments), filter) in [
                        ((one.as_str(), &[] as &[&str]), &[other.as_str()] as &[&str]),
                        ((one, &[other]), &[]),
                        (("", &[one, other]), &["a"]),
                        (("", &["a"]), &[one, other]),
                        (("a", &[]), &[one, other, ""]),
                    ] {
                        let made_of = format!("{path:?} {segments:?} {filter:?} {caller}");
                        let known = seen
                            .insert(CursorBinding::new(path, segments, filter, caller).0, made_of.clone());
                        assert!(
                            known.as_ref().is_none_or(|known| *known == made_of),
                            "{known:?} and {made_of}"
                        );
                    }
                }
            }
        }
        assert!(seen.len() > 10_000, "{}", seen.len());
    }

    fn sample() -> Cursor {
        Cursor::at(Offset::new(41).unwrap(), 2, Some(Position::new(9)))
    }

    #[test]
    fn signed_cursor_is_decoded_unchanged() {
        let text = sample().sign(binding("users", "", 1), &KEY);
        assert_eq!(Cursor::verify(&text, binding("users", "", 1), &KEY).unwrap(), sample());
        assert_eq!(sample().position(), Some(Position::new(9)));
        let keyed = Cursor::after_key(Offset::ZERO, "a.b.c");
        assert_eq!(
            Cursor::verify(&keyed.sign(binding("keys", "", 1), &KEY), binding("keys", "", 1), &KEY).unwrap(),
            keyed
        );
        assert_eq!(Cursor::at(Offset::ZERO, 0, None).position(), None);
    }

    #[test]
    fn cursor_of_another_context_is_refused() {
        let text = sample().sign(binding("users", "a", 1), &KEY);
        for (binding, key) in [
            (binding("groups", "a", 1), KEY),
            (binding("users", "b", 1), KEY),
            (binding("users", "a", 2), KEY),
            (binding("users", "a", 1), [8; 32]),
        ] {
            assert_eq!(Cursor::verify(&text, binding, &key).unwrap_err().code(), "invalid_cursor");
        }
    }

    #[test]
    fn changed_or_truncated_cursor_is_refused() {
        let text = sample().sign(binding("users", "", 1), &KEY);
        for at in 0..text.len() {
            for bit in 0..8 {
                let mut bytes = text.clone().into_bytes();
                bytes[at] ^= 1 << bit;
                if let Ok(flipped) = String::from_utf8(bytes) {
                    assert!(Cursor::verify(&flipped, binding("users", "", 1), &KEY).is_err(), "{flipped}");
                }
            }
            assert!(Cursor::verify(&text[..at], binding("users", "", 1), &KEY).is_err());
        }
        assert!(Cursor::verify(&format!("{text}A"), binding("users", "", 1), &KEY).is_err());
        assert!(Cursor::verify(&"A".repeat(100_000), binding("users", "", 1), &KEY).is_err());
    }

    #[test]
    fn overlong_cursor_is_refused() {
        for size in std::iter::successors(Some(1_usize), |size| Some(size * 2)).take(21) {
            // One of these texts gives the longest valid cursor, and the next one exceeds it.
            let key = "k".repeat(size);
            let text = Cursor::after_key(Offset::ZERO, &key).sign(binding("keys", "", 1), &KEY);
            let decode = Cursor::verify(&text, binding("keys", "", 1), &KEY);
            assert_eq!(decode.is_ok(), text.len() <= CURSOR_CHARS_MAX, "{size}");
            assert!(Cursor::verify(&"!".repeat(size), binding("keys", "", 1), &KEY).is_err());
        }
    }
}

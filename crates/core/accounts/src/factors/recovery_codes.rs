//! Recovery codes, for a user who has lost their other factors. Each has 120 random bits, so a plain hash is enough,
//! and guesses need no limit.

use crate::{
    secret::{SecretText, hash_of},
    typed_code,
};
use serde::{Deserialize, Serialize};

const CODES: usize = 10;
const CODE_CHARS: usize = 24;
const GROUP_CHARS: usize = 4;

/// The hashes of a set of recovery codes.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct RecoveryHashes(Vec<[u8; 32]>);

/// A new set of recovery codes.
pub(super) struct NewRecoveryCodes {
    /// They are shown once.
    pub(super) codes: Vec<SecretText>,
    pub(super) hashes: RecoveryHashes,
}

impl NewRecoveryCodes {
    pub(super) fn new() -> Option<Self> {
        let codes: Vec<SecretText> =
            (0..CODES).map(|_| typed_code::new::<CODE_CHARS>(GROUP_CHARS)).collect::<Option<_>>()?;
        let hashes = RecoveryHashes(codes.iter().map(hash).collect());
        Some(Self { codes, hashes })
    }
}

impl RecoveryHashes {
    pub(super) fn count(&self) -> usize {
        self.0.len()
    }

    /// Returns which code of the set this is.
    pub(super) fn position(&self, typed: &SecretText) -> Option<usize> {
        let wanted = hash(typed);
        self.0.iter().position(|known| *known == wanted)
    }
}

fn hash(code: &SecretText) -> [u8; 32] {
    hash_of(SecretText::new(format!("recovery_{}", typed_code::plain(code).expose())).expose())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn code_is_found_in_any_case_and_grouping_and_only_in_its_set() {
        let set = NewRecoveryCodes::new().unwrap();
        let other = NewRecoveryCodes::new().unwrap();
        for (index, code) in set.codes.iter().enumerate() {
            let typed = SecretText::new(format!(" {}\n", code.expose().to_lowercase().replace('-', " ")));
            assert_eq!(set.hashes.position(&typed), Some(index));
            assert_eq!(other.hashes.position(code), None);
        }
    }
}

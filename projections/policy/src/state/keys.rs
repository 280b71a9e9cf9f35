//! Permission keys and the roles that hold them. Each key has one row of bits, so a query looks up its key once and
//! then tests one bit for each role.

use crate::containers::index::{KeyIx, RoleIx};
use charter_events::PermissionKey;
use smallvec::SmallVec;
use std::{
    collections::HashMap,
    hash::{BuildHasherDefault, Hasher},
};

/// A set of roles.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct RoleBits(SmallVec<[u64; 2]>);

impl RoleBits {
    #[inline]
    pub(crate) fn contains(&self, role: RoleIx) -> bool {
        self.0.get(role.as_usize() / 64).is_some_and(|word| word >> (role.0 % 64) & 1 == 1)
    }

    /// Returns the roles that are in exactly one of the two sets.
    pub(crate) fn differing(&self, other: &Self) -> impl Iterator<Item = RoleIx> {
        let word = |bits: &Self, at: usize| bits.0.get(at).copied().unwrap_or(0);
        let words =
            (0..self.0.len().max(other.0.len())).map(move |at| (at, word(self, at) ^ word(other, at)));
        words.flat_map(|(at, bits)| {
            let set = (0..64_u32).filter(move |bit| bits >> bit & 1 == 1);
            set.map(move |bit| RoleIx(at as u32 * 64 + bit))
        })
    }

    pub(crate) fn set(&mut self, role: RoleIx, is_in: bool) {
        let word = role.as_usize() / 64;
        if self.0.len() <= word {
            if !is_in {
                return;
            }
            self.0.resize(word + 1, 0);
        }
        if let Some(bits) = self.0.get_mut(word) {
            let bit = 1 << (role.0 % 64);
            *bits = if is_in { *bits | bit } else { *bits & !bit };
        }
    }
}

/// The data of a key that a query needs.
#[derive(Debug, Clone, Default)]
pub(crate) struct KeyRow {
    /// Whether the key is currently in the catalog.
    pub(crate) registered: bool,
    /// The roles that hold the key, literally or by a wildcard.
    pub(crate) roles: RoleBits,
    /// The roles that hold the key by a wildcard. Granted globally, they make an administrator.
    pub(crate) wildcard_roles: RoleBits,
}

/// Maps a key's text to its index. Only trusted modules register keys, so a fast hash without a secret is enough.
pub(crate) type KeyIndex = HashMap<PermissionKey, KeyIx, BuildHasherDefault<KeyHasher>>;

/// Hashes eight bytes at a time by multiplying and folding.
#[derive(Debug, Default)]
pub(crate) struct KeyHasher(u64);

impl KeyHasher {
    #[inline]
    fn mix(&mut self, word: u64) {
        let product = u128::from(self.0 ^ word ^ 0xF39C_C060_5CED_C835) * 0x9E37_79B9_7F4A_7C15;
        self.0 = (product >> 64) as u64 ^ product as u64;
    }
}

impl Hasher for KeyHasher {
    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        for word in bytes.as_chunks::<8>().0 {
            self.mix(u64::from_le_bytes(*word));
        }
        // Hash the remainder by reading the last eight bytes as one word, even if they overlap the previous word. That
        // avoids a loop over single bytes.
        let last = match bytes.last_chunk::<8>() {
            Some(last) => u64::from_le_bytes(*last),
            None => bytes.iter().fold(0, |word, byte| word << 8 | u64::from(*byte)),
        };
        self.mix(last ^ bytes.len() as u64);
    }

    #[inline]
    fn write_u8(&mut self, _: u8) {
        // Ignore the terminator byte that `str::hash` appends. It separates strings, and each key is hashed alone.
    }

    #[inline]
    fn write_u32(&mut self, number: u32) {
        self.mix(u64::from(number));
    }

    #[inline]
    fn finish(&self) -> u64 {
        self.0
    }
}

/// Hashes a dense index. Clients can't choose indexes, so they can't make them collide.
#[derive(Debug, Default)]
pub(crate) struct IndexHasher(u64);

impl Hasher for IndexHasher {
    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.write_u32(u32::from(*byte));
        }
    }

    fn write_u32(&mut self, number: u32) {
        self.0 = (self.0.rotate_left(5) ^ u64::from(number)).wrapping_mul(0x9E37_79B9_7F4A_7C15);
    }

    fn finish(&self) -> u64 {
        self.0 ^ self.0 >> 32
    }
}

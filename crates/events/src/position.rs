//! The two values that fix a position in a log: its offset and its hash.

use crate::{
    text::{as_text, string_schema},
    users::{InvalidDigest, hex32},
};
use serde::{Deserialize, Serialize};

/// The place of an event in its log, dense from 1. The offset of the last event is the policy version; 0 is the
/// version of an empty log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(transparent)]
pub struct Offset(u64);

impl Offset {
    /// The offset before the first event.
    pub const ZERO: Self = Self(0);
    /// The largest offset that a store can hold.
    pub const MAX: Self = Self(i64::MAX as u64);

    /// Returns the offset with this number; `None` beyond [`Offset::MAX`].
    pub const fn new(number: u64) -> Option<Self> {
        if number > Self::MAX.0 { None } else { Some(Self(number)) }
    }

    /// Returns the number.
    pub const fn get(self) -> u64 {
        self.0
    }

    /// Returns the offset `count` events later; `None` beyond [`Offset::MAX`].
    pub const fn plus(self, count: u64) -> Option<Self> {
        match self.0.checked_add(count) {
            Some(sum) => Self::new(sum),
            None => None,
        }
    }
}

impl std::fmt::Display for Offset {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.fmt(f)
    }
}

/// A SHA-256 hash: 64 hex digits in JSON.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Hash([u8; 32]);

impl Hash {
    /// The previous hash of the first event.
    pub const ZERO: Self = Self([0; 32]);

    /// Returns the hash with these bytes.
    pub const fn new(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    /// Returns the bytes.
    pub const fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }
}

impl std::fmt::Display for Hash {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.iter().try_for_each(|b| write!(f, "{b:02x}"))
    }
}

impl std::str::FromStr for Hash {
    type Err = InvalidDigest;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        hex32(text).map(Self)
    }
}

as_text!(Hash);
string_schema!(Hash, "", "^[0-9a-f]{64}$");

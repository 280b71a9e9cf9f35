//! Security identifiers (MS-DTYP 2.4.2), as text and as bytes.

use crate::Error;
use std::{fmt, str::FromStr};

const SUB_AUTHORITIES_MAX: usize = 15;
const AUTHORITY_MAX: u64 = (1 << 48) - 1;

/// Identifies a user, a group or a domain.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Sid {
    authority: u64,
    /// Unused places are zero, so that the derived comparisons hold.
    parts: [u32; SUB_AUTHORITIES_MAX],
    count: u8,
}

impl Sid {
    /// Every user.
    pub const EVERYONE: Self = Self::of(1, 0);
    /// Replaced by the owner of each object that inherits the entry.
    pub const CREATOR_OWNER: Self = Self::of(3, 0);
    /// Replaced by the primary group of each object that inherits the entry.
    pub const CREATOR_GROUP: Self = Self::of(3, 1);
    /// The current owner. An entry for it replaces the owner's implicit rights.
    pub const OWNER_RIGHTS: Self = Self::of(3, 4);
    /// Every user who connects over the network.
    pub const NETWORK: Self = Self::of(5, 2);
    /// Every user who signed in.
    pub const AUTHENTICATED_USERS: Self = Self::of(5, 11);
    /// The domain of the built-in groups, such as Administrators.
    pub const BUILTIN: Self = Self::of(5, 32);

    /// A domain that no machine has. It can stand in for the one that abbreviations such as `DU` leave unnamed.
    pub const UNNAMED_DOMAIN: Self = Self { count: 4, ..Self::of(5, 21) };

    const fn of(authority: u64, part: u32) -> Self {
        Self { authority, parts: [part, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0], count: 1 }
    }

    /// Returns `None` if the authority has more than 48 bits, or there are more than 15 sub-authorities.
    pub fn new(authority: u64, sub_authorities: &[u32]) -> Option<Self> {
        let mut parts = [0; SUB_AUTHORITIES_MAX];
        parts.get_mut(..sub_authorities.len())?.copy_from_slice(sub_authorities);
        let count = u8::try_from(sub_authorities.len()).ok()?;
        (authority <= AUTHORITY_MAX).then_some(Self { authority, parts, count })
    }

    fn sub_authorities(&self) -> &[u32] {
        self.parts.get(..usize::from(self.count)).unwrap_or_default()
    }

    /// Returns the account with this relative id in the domain `self`.
    pub fn with_rid(&self, rid: u32) -> Option<Self> {
        Self::new(self.authority, &[self.sub_authorities(), &[rid]].concat())
    }

    /// Returns the relative id, if this is an account of `domain`.
    pub fn rid_in(&self, domain: &Self) -> Option<u32> {
        let (rid, prefix) = self.sub_authorities().split_last()?;
        (self.authority == domain.authority && prefix == domain.sub_authorities()).then_some(*rid)
    }

    /// Returns the relative id, if this is an account of any domain or machine.
    pub fn domain_rid(&self) -> Option<u32> {
        match (self.authority, self.sub_authorities()) {
            (5, [21, _, _, _, rid]) => Some(*rid),
            _ => None,
        }
    }

    /// Reads the SID at the beginning of `bytes`, and returns it with the bytes after it.
    pub fn from_bytes(bytes: &[u8]) -> Result<(Self, &[u8]), Error> {
        let invalid = || Error::Binary("a SID is cut off or has an unknown form");
        let Some((&[1, count, a, b, c, d, e, f], rest)) = bytes.split_first_chunk() else {
            return Err(invalid());
        };
        let (parts, rest) = rest.split_at_checked(4 * usize::from(count)).ok_or_else(invalid)?;
        let parts: Vec<u32> = parts.as_chunks().0.iter().map(|part| u32::from_le_bytes(*part)).collect();
        Ok((Self::new(u64::from_be_bytes([0, 0, a, b, c, d, e, f]), &parts).ok_or_else(invalid)?, rest))
    }

    /// Returns the binary form.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = vec![1, self.count];
        bytes.extend(self.authority.to_be_bytes().iter().skip(2));
        bytes.extend(self.sub_authorities().iter().flat_map(|part| part.to_le_bytes()));
        bytes
    }
}

/// Reads a decimal number, or a hexadecimal one after `0x`, without a sign.
pub(crate) fn number(text: &str) -> Option<u64> {
    let hex = text.strip_prefix("0x").or_else(|| text.strip_prefix("0X"));
    let (digits, radix) = hex.map_or((text, 10), |digits| (digits, 16));
    u64::from_str_radix(digits, radix).ok().filter(|_| !digits.starts_with('+'))
}

impl FromStr for Sid {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let read = || {
            let mut numbers = text.strip_prefix(['S', 's'])?.strip_prefix("-1-")?.split('-').map(number);
            let authority = numbers.next()??;
            let parts = numbers.take(SUB_AUTHORITIES_MAX + 1).map(|part| u32::try_from(part?).ok());
            Self::new(authority, &parts.collect::<Option<Vec<_>>>()?)
        };
        read().ok_or_else(|| Error::Sid(text.chars().take(200).collect()))
    }
}

impl fmt::Display for Sid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match u32::try_from(self.authority) {
            Ok(authority) => write!(f, "S-1-{authority}")?,
            Err(_) => write!(f, "S-1-0x{:X}", self.authority)?,
        }
        self.sub_authorities().iter().try_for_each(|part| write!(f, "-{part}"))
    }
}

impl fmt::Debug for Sid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

//! Names and ids. Each one that becomes part of a key is safe in a path.

use crate::error::{Error, Result, invalid, shown};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use std::{fmt, str::FromStr};

const NAME_BYTES_MAX: usize = 64;
const ACTOR_NAME_BYTES_MAX: usize = 256;

macro_rules! checked_text {
    ($(#[$doc:meta])* $name:ident, $is_valid:expr, $rule:literal) => {
        $(#[$doc])*
        #[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[serde(try_from = "String")]
        pub struct $name(String);

        impl $name {
            pub fn as_str(&self) -> &str {
                &self.0
            }
        }

        impl TryFrom<String> for $name {
            type Error = Error;

            fn try_from(text: String) -> Result<Self> {
                let is_valid: fn(&str) -> bool = $is_valid;
                if is_valid(&text) { Ok(Self(text)) } else { invalid(format!("{} is not {}", shown(&text), $rule)) }
            }
        }

        impl FromStr for $name {
            type Err = Error;

            fn from_str(text: &str) -> Result<Self> {
                text.to_owned().try_into()
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }
    };
}

checked_text!(
    /// `TENANT/APP`.
    AppName,
    |text| text.split_once('/').is_some_and(|(tenant, app)| is_plain(tenant) && is_plain(app)),
    "the name of an app: write TENANT/APP, each with 1 to 64 letters, digits, `-` or `_`"
);
checked_text!(
    /// The name under which a component is deployed.
    ClassName,
    is_plain,
    "the name of a class, which has 1 to 64 letters, digits, `-` or `_`, and begins with a letter or a digit"
);
checked_text!(
    /// The name of one actor of a class. Names that differ in any byte are different actors.
    ActorName,
    |text| (1..=ACTOR_NAME_BYTES_MAX).contains(&text.len()) && !text.chars().any(char::is_control),
    "the name of an actor, which has 1 to 256 bytes and no control characters"
);
checked_text!(
    /// The id of a version, and the name of its directory.
    VersionId,
    |text| is_hex(text, 16),
    "the id of a version, which has 16 hexadecimal digits"
);
checked_text!(
    /// A SHA-256 in hexadecimal digits.
    Digest,
    |text| is_hex(text, 64),
    "a SHA-256, which has 64 hexadecimal digits"
);
checked_text!(
    /// The id of one lease of a node. A node takes a new one at each start, and after its lease has lapsed.
    NodeId,
    |text| is_hex(text, 32),
    "the id of a node, which has 32 hexadecimal digits"
);

fn is_plain(text: &str) -> bool {
    text.len() <= NAME_BYTES_MAX
        && text.starts_with(|c: char| c.is_ascii_alphanumeric())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
}

fn is_hex(text: &str, digits: usize) -> bool {
    text.len() == digits && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
}

impl Digest {
    /// Hashes bytes.
    pub fn of(bytes: &[u8]) -> Self {
        Self(hex::encode(Sha256::digest(bytes)))
    }
}

impl VersionId {
    pub(crate) fn of(text: &str) -> Self {
        let Digest(mut digits) = Digest::of(text.as_bytes());
        digits.truncate(16);
        Self(digits)
    }
}

impl From<[u8; 16]> for NodeId {
    fn from(random: [u8; 16]) -> Self {
        Self(hex::encode(random))
    }
}

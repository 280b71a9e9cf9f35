//! Access rules: which requests from outside reach the actors of a class. Calls between actors always do.

use super::names::ActorName;
use crate::error::{Error, Result, invalid, shown};
use std::{collections::BTreeSet, fmt, str::FromStr};

/// The most names in one `existing:` rule.
pub const LISTED_NAMES_MAX: usize = 1_000;
const PERMISSION_BYTES_MAX: usize = 255;

/// The access rule of a class. `Display` writes the canonical form; `FromStr` also reads what people type.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum AccessRule {
    /// Any request reaches any actor, and creates it.
    #[default]
    Open,
    /// A request reaches actors that exist, and creates only those with one of these names.
    Existing(BTreeSet<ActorName>),
    /// A request needs this permission of Charter.
    Permission(String),
    /// No request from outside reaches an actor.
    Internal,
}

/// What a rule says about a request from outside to one actor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Admission<'rule> {
    Always,
    /// It is admitted if the actor exists.
    IfActorExists,
    /// It is admitted if the caller has this permission.
    IfPermitted(&'rule str),
    Never,
}

impl AccessRule {
    /// Returns what a request from outside to an actor needs.
    pub fn admission(&self, actor: &ActorName) -> Admission<'_> {
        match self {
            Self::Open => Admission::Always,
            Self::Existing(names) if names.contains(actor) => Admission::Always,
            Self::Existing(_) => Admission::IfActorExists,
            Self::Permission(key) => Admission::IfPermitted(key),
            Self::Internal => Admission::Never,
        }
    }

    /// Returns whether this rule can admit a request that `other` refuses. Two rules may each be more open than the
    /// other: `existing` admits anonymous callers, and a permission admits new names.
    pub fn is_more_open_than(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Internal, _) | (_, Self::Open) => false,
            (Self::Existing(names), Self::Existing(others)) => !names.is_subset(others),
            _ => self != other,
        }
    }
}

impl fmt::Display for AccessRule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Open => f.write_str("open"),
            Self::Internal => f.write_str("internal"),
            Self::Permission(key) => write!(f, "permission:{key}"),
            Self::Existing(names) if names.is_empty() => f.write_str("existing"),
            Self::Existing(names) => {
                write!(f, "existing:{}", names.iter().map(ActorName::as_str).collect::<Vec<_>>().join(","))
            }
        }
    }
}

impl FromStr for AccessRule {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let text = text.trim_matches(' ');
        match (text, text.split_once(':')) {
            ("open", _) => Ok(Self::Open),
            ("internal", _) => Ok(Self::Internal),
            ("existing", _) => Ok(Self::Existing(BTreeSet::new())),
            (_, Some(("existing", names))) => {
                if names.split(',').count() > LISTED_NAMES_MAX {
                    return invalid(format!("a rule lists at most {LISTED_NAMES_MAX} names"));
                }
                let names = names.split(',').map(|name| name.trim_matches(' ').parse());
                names.collect::<Result<_>>().map(Self::Existing)
            }
            (_, Some(("permission", key))) if is_permission_key(key) => Ok(Self::Permission(key.to_owned())),
            (_, Some(("permission", key))) => {
                invalid(format!("{} is not one permission, such as `chat.room.join`", shown(key)))
            }
            _ => invalid(format!(
                "{} is not an access rule: write open, existing, existing:NAME,NAME, permission:KEY or internal",
                shown(text)
            )),
        }
    }
}

/// Checks only the shape. Whether the catalog has the key is the server's to say.
fn is_permission_key(key: &str) -> bool {
    let is_segment = |segment: &str| {
        !segment.is_empty()
            && segment.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'-'))
    };
    key.len() <= PERMISSION_BYTES_MAX && key.contains('.') && key.split('.').all(is_segment)
}

//! References by name, the names of grants, and the status of users.

use charter_events::{InvalidName, ObjectType, Slug};
use serde::{Deserialize, Deserializer, de};
use std::{borrow::Cow, fmt, str::FromStr};

/// The text is not a valid reference.
#[derive(Debug, thiserror::Error)]
pub enum InvalidReference {
    /// The text is not `user:<name>` or `group:<name>`.
    #[error("`{0}` is not a subject: write `user:<name>` or `group:<name>`")]
    Subject(String),
    /// The text is not `<type>:<name>`.
    #[error("`{0}` is not an object: write `<type>:<name>`")]
    Object(String),
    /// The text is not a valid name of a grant.
    #[error(
        "`{0}` is not a valid name for a grant: use 1 to 128 of `a-z`, `0-9`, `_`, `.`, `-` and `:`, starting with \
         a letter or digit"
    )]
    Grant(String),
    /// A part of the reference is not a valid name.
    #[error(transparent)]
    Name(#[from] InvalidName),
}

fn excerpt(text: &str) -> String {
    text.chars().take(64).flat_map(char::escape_debug).collect()
}

/// A reference to a user or group: `user:<name>` or `group:<name>`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SubjectRef {
    /// A user.
    User(Slug),
    /// A group.
    Group(Slug),
}

/// A reference to an object: `<type>:<name>`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ObjectRef {
    /// The object's type.
    pub object_type: ObjectType,
    /// The name of the object, unique within its type.
    pub name: Slug,
}

/// A reference to a container: `<type>:<name>`, or only the name for a folder.
#[derive(Debug, Clone)]
pub(crate) struct ParentRef(pub(crate) ObjectRef);

/// A reference to a scope: `<type>:<name>` or `global`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ScopeRef {
    /// The whole platform.
    Global,
    /// One object.
    Object(ObjectRef),
}

/// The name of a grant. It may contain colons.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct GrantName(String);

impl GrantName {
    /// Returns the name as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the name of the grant for the owner of an object.
    pub fn of_owner(object: &ObjectRef) -> Self {
        Self(format!("owner:{object}"))
    }
}

/// The status of a user's account.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    /// The account can be used.
    #[default]
    Active,
    /// The invitation was not accepted yet.
    Invited,
    /// The account is suspended.
    Suspended,
    /// The account is deactivated and will be erased.
    AwaitingDeletion,
    /// The account is erased.
    Erased,
}

impl FromStr for SubjectRef {
    type Err = InvalidReference;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.split_once(':') {
            Some(("user", name)) => Ok(Self::User(name.parse()?)),
            Some(("group", name)) => Ok(Self::Group(name.parse()?)),
            _ => Err(InvalidReference::Subject(excerpt(text))),
        }
    }
}

impl FromStr for ObjectRef {
    type Err = InvalidReference;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (object_type, name) =
            text.split_once(':').ok_or_else(|| InvalidReference::Object(excerpt(text)))?;
        Ok(Self { object_type: object_type.parse()?, name: name.parse()? })
    }
}

impl FromStr for ParentRef {
    type Err = InvalidReference;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        charter_events::reference::of_container(text).parse().map(Self)
    }
}

impl FromStr for ScopeRef {
    type Err = InvalidReference;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text == "global" { Ok(Self::Global) } else { text.parse().map(Self::Object) }
    }
}

impl FromStr for GrantName {
    type Err = InvalidReference;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let lower = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit();
        // The name of an owner's grant contains the type and name of the object, each of which may have the maximum
        // size.
        let valid = text.len() <= 264
            && text.bytes().next().is_some_and(lower)
            && text.bytes().all(|b| lower(b) || matches!(b, b'_' | b'.' | b'-' | b':'));
        if valid { Ok(Self(text.to_owned())) } else { Err(InvalidReference::Grant(excerpt(text))) }
    }
}

impl fmt::Display for ObjectRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.object_type, self.name)
    }
}

impl fmt::Display for SubjectRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::User(name) => write!(f, "user:{name}"),
            Self::Group(name) => write!(f, "group:{name}"),
        }
    }
}

impl fmt::Display for ScopeRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Global => f.write_str("global"),
            Self::Object(object) => object.fmt(f),
        }
    }
}

impl fmt::Display for GrantName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

macro_rules! from_text {
    ($($name:ty),+) => {$(
        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                Cow::<'de, str>::deserialize(deserializer)?.parse().map_err(de::Error::custom)
            }
        }
    )+};
}

from_text!(SubjectRef, ObjectRef, ParentRef, ScopeRef, GrantName);

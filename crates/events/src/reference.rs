//! References: the texts with which callers name objects, users and groups. Must not know what exists.

use uuid::Uuid;

/// The longest reference that is looked up, in bytes: a type, a colon and an external id.
pub const REFERENCE_BYTES_MAX: usize = 128 + 1 + 256;

/// Parses a name that is an id.
#[inline]
pub fn parse_id(text: &str) -> Option<Uuid> {
    // Only the hyphenated form is an id: 32 hexadecimal digits without hyphens may be an external id.
    (text.len() == 36).then(|| Uuid::try_parse(text).ok()).flatten()
}

/// An object as a caller names it, such as `folder:eu`. Neither part is validated: an invalid part names nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ObjectReference<'a> {
    /// The name of the object's type.
    pub object_type: &'a str,
    /// The object's id or external id. It may contain colons.
    pub name: &'a str,
}

impl<'a> ObjectReference<'a> {
    /// Returns `None` for a text without a colon.
    #[inline]
    pub fn parse(text: &'a str) -> Option<Self> {
        text.split_once(':').map(|(object_type, name)| Self { object_type, name })
    }
}

/// A user or a group as a caller names them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SubjectReference<'a> {
    /// The id, username or external id after `user:`.
    User(&'a str),
    /// The id or slug after `group:`.
    Group(&'a str),
}

impl<'a> SubjectReference<'a> {
    /// Returns `None` for a text that begins with neither `user:` nor `group:`.
    pub fn parse(text: &'a str) -> Option<Self> {
        match text.split_once(':')? {
            ("user", name) => Some(Self::User(name)),
            ("group", name) => Some(Self::Group(name)),
            _ => None,
        }
    }
}

/// Returns a container's name with a type in front. The type is `folder` unless the name already has a colon.
pub fn of_container(name: &str) -> String {
    if name.contains(':') { name.to_owned() } else { format!("folder:{name}") }
}

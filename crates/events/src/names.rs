//! Names: those used for look-ups (slugs, type names, external ids) and those only displayed.
//!
//! Names are never case-folded or normalised. Text outside the alphabet of its kind is refused, so two different texts
//! are two different names everywhere, in every database.

use crate::text::{as_text, string_schema};
use smol_str::SmolStr;

/// The text is not a valid name of its kind. The message states the rule.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("`{text}` is not a valid {kind}: {rule}")]
pub struct InvalidName {
    text: String,
    kind: &'static str,
    rule: &'static str,
}

/// The maximum number of characters of a refused text that the message repeats.
const ECHOED_CHARS_MAX: usize = 64;

pub(crate) fn invalid(text: &str, kind: &'static str, rule: &'static str) -> InvalidName {
    InvalidName {
        text: text.chars().take(ECHOED_CHARS_MAX).flat_map(char::escape_debug).collect(),
        kind,
        rule,
    }
}

macro_rules! name {
    ($(#[$doc:meta])* $name:ident, $kind:literal, $pattern:literal, $rule:literal, $valid:expr) => {
        $(#[$doc])*
        #[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(SmolStr);

        impl $name {
            /// Returns the name as text.
            pub fn as_str(&self) -> &str {
                &self.0
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(&self.0)
            }
        }

        impl std::str::FromStr for $name {
            type Err = InvalidName;

            fn from_str(text: &str) -> Result<Self, Self::Err> {
                let valid: fn(&str) -> bool = $valid;
                if valid(text) { Ok(Self(SmolStr::new(text))) } else { Err(invalid(text, $kind, $rule)) }
            }
        }

        impl std::borrow::Borrow<str> for $name {
            fn borrow(&self) -> &str {
                &self.0
            }
        }

        as_text!($name);
        string_schema!($name, "", $pattern);
    };
}

/// The maximum length of a segment of a permission key and of a type name, in bytes.
pub const SEGMENT_BYTES_MAX: usize = 128;

pub(crate) fn is_segment(text: &str) -> bool {
    (1..=SEGMENT_BYTES_MAX).contains(&text.len())
        && text.bytes().all(|b| matches!(b, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'-'))
}

fn is_slug(text: &str) -> bool {
    let lower = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit();
    text.len() <= 128
        && text.bytes().next().is_some_and(lower)
        && text.bytes().all(|b| lower(b) || matches!(b, b'_' | b'.' | b'-'))
}

fn is_alias(text: &str) -> bool {
    let is_allowed = |b: u8| b.is_ascii_alphanumeric() || matches!(b, b'_' | b'.' | b'-');
    (1..=128).contains(&text.len()) && text.bytes().all(is_allowed)
}

fn is_display_name(text: &str) -> bool {
    let chars = text.chars().count();
    (1..=128).contains(&chars) && !text.chars().any(|c| c.is_control()) && text.trim() == text
}

name! {
    /// A username, or the slug of a role or group. It is lower case, and unique among names of its kind.
    Slug, "name", r"^[a-z0-9][a-z0-9_.-]{0,127}$",
    "use 1 to 128 of `a-z`, `0-9`, `_`, `.` and `-`, starting with a letter or digit", is_slug
}

name! {
    /// The first segment of a permission key, owned by the module that registered it. `core` belongs to the control
    /// plane.
    Namespace, "namespace", r"^[a-z0-9_-]{1,128}$", "use 1 to 128 of `a-z`, `0-9`, `_` and `-`", is_segment
}

name! {
    /// The name of an object type. `folder` belongs to core; `any` is not a type and stands for every type.
    ObjectType, "object type", r"^[a-z0-9_-]{1,128}$", "use 1 to 128 of `a-z`, `0-9`, `_` and `-`", is_segment
}

name! {
    /// The id of an object or user in an external system. It is unique within its type, compared exactly, and never
    /// interpreted.
    ExternalId, "external id", r"^[\x20-\x7e]{1,256}$", "use 1 to 256 printable ASCII characters",
    |text| (1..=256).contains(&text.len()) && text.bytes().all(|b| (0x20..=0x7e).contains(&b))
}

name! {
    /// A name that is displayed and never used for look-ups.
    DisplayName, "display name", r"^.{1,128}$",
    "use 1 to 128 characters, without control characters, and without spaces at the ends", is_display_name
}

name! {
    /// A short action name of an object type (`view`, `GET`, `can_read`), an alias of a permission key.
    ActionAlias, "action alias", r"^[A-Za-z0-9_.-]{1,128}$",
    "use 1 to 128 of `A-Z`, `a-z`, `0-9`, `_`, `.` and `-`", is_alias
}

/// The namespace of the control plane's own keys.
pub const CORE: &str = "core";
/// The type of folders.
pub const FOLDER: &str = "folder";
/// The type of apps. An installation may have a type `app` of its own.
pub const APP: &str = "core-app";
/// The type of sets of access control lists.
pub const ACL_SET: &str = "acl-set";
/// Every type, also those registered later; used in the object types of a permission.
pub const ANY_TYPE: &str = "any";

impl Namespace {
    /// Whether this is the control plane's own namespace.
    pub fn is_core(&self) -> bool {
        self.as_str() == CORE
    }

    /// Returns the control plane's own namespace.
    pub fn core() -> Self {
        Self(SmolStr::new_static(CORE))
    }
}

impl DisplayName {
    /// Returns the name of an object that was given none: its external id, as far as it fits, or else its type.
    pub fn of_unnamed_object(object_type: &ObjectType, external_id: Option<&ExternalId>) -> Self {
        let key = external_id.map_or("", |id| id.as_str().trim());
        // An external id is ASCII, so each byte is a character.
        let key = key.get(..128).unwrap_or(key).trim_end();
        Self(SmolStr::new(if key.is_empty() { object_type.as_str() } else { key }))
    }
}

impl ObjectType {
    /// Whether this is the type `folder` itself. To learn whether objects of a type hold others, ask the policy's
    /// `is_container_type`.
    pub fn is_folder(&self) -> bool {
        self.as_str() == FOLDER
    }

    /// Returns the type of folders.
    pub fn folder() -> Self {
        Self(SmolStr::new_static(FOLDER))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slug_with_invalid_characters_is_rejected() {
        for text in ["alice", "a", "0", "ops.team_1-x", &"a".repeat(128)] {
            assert_eq!(text.parse::<Slug>().unwrap().as_str(), text);
        }
        for text in
            ["", "Admin", "-a", ".a", "a b", "admin ", "аdmin", "admin\u{200b}", "a\0", "é", &"a".repeat(129)]
        {
            assert!(text.parse::<Slug>().is_err(), "{text:?}");
        }
    }

    #[test]
    fn slug_with_a_special_meaning_elsewhere_is_rejected() {
        for text in ["*", "**", "?", "[a]", "a.*", "%", "_", ".", "..", ">", "$SYS"] {
            assert!(text.parse::<Slug>().is_err(), "{text:?}");
        }
    }

    #[test]
    fn name_of_an_unnamed_object_is_valid() {
        let long = format!("{} {}", "a".repeat(127), "b".repeat(128));
        for (key, name) in
            [(Some(" d-1 "), "d-1"), (Some("  "), "folder"), (None, "folder"), (Some(&long), &long[..127])]
        {
            let key: Option<ExternalId> = key.map(|key| key.parse().unwrap());
            assert_eq!(
                DisplayName::of_unnamed_object(&ObjectType::folder(), key.as_ref()),
                name.parse().unwrap()
            );
        }
    }

    #[test]
    fn invalid_name_error_escapes_and_cuts_the_text() {
        let error = "\u{1b}[31m".repeat(100).parse::<Slug>().unwrap_err().to_string();
        assert!(!error.contains('\u{1b}') && error.len() < 900, "{error}");
    }

    /// For each size from 1 to a mebibyte, doubling each time: `None` if a text of that size is accepted, else the
    /// length of the error message.
    fn at_each_size<T: std::str::FromStr<Err = InvalidName>>(unit: &str) -> Vec<(usize, Option<usize>)> {
        let sizes = std::iter::successors(Some(1_usize), |size| Some(size * 2)).take(21);
        sizes
            .map(|size| (size, unit.repeat(size).parse::<T>().err().map(|error| error.to_string().len())))
            .collect()
    }

    #[test]
    fn long_name_is_rejected_with_a_short_error() {
        for unit in ["a", "a.", "-", "\u{e9}", "\u{1b}", " "] {
            let kinds = [
                ("slug", at_each_size::<Slug>(unit)),
                ("namespace", at_each_size::<Namespace>(unit)),
                ("object type", at_each_size::<ObjectType>(unit)),
                ("alias", at_each_size::<ActionAlias>(unit)),
                ("external id", at_each_size::<ExternalId>(unit)),
                ("display name", at_each_size::<DisplayName>(unit)),
                ("key", at_each_size::<crate::PermissionKey>(unit)),
                ("pattern", at_each_size::<crate::Pattern>(unit)),
            ];
            for (kind, found) in kinds {
                for (size, error_length) in found {
                    match error_length {
                        None => assert!(size * unit.len() <= 1_024, "{kind} {unit:?} of {size}"),
                        Some(length) => assert!(length < 1_200, "{kind} {unit:?} of {size}: {length}"),
                    }
                }
            }
        }
    }
}

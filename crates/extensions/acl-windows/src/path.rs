//! The path of an object in a share or in a file of descriptors.

use serde::{Deserialize, Serialize};
use std::fmt;
use unicode_normalization::UnicodeNormalization;

/// The limits of Windows, in UTF-16 units. That of a path leaves space for the names of the server and the share.
const NAME_UNITS_MAX: usize = 255;
const PATH_UNITS_MAX: usize = 32_000;

/// Names from the top, separated by `/`. The top itself is empty. A folder sorts before everything in it.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct ObjectPath(String);

impl ObjectPath {
    /// Reads a path as users write it, with either kind of slash.
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let names: Vec<&str> = text.split(['/', '\\']).filter(|name| !name.is_empty()).collect();
        Self::try_from(names.join("/"))
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.0.split_terminator('/')
    }

    pub(crate) fn name(&self) -> &str {
        self.0.rsplit('/').next().unwrap_or_default()
    }

    pub(crate) fn parent(&self) -> Option<Self> {
        (!self.0.is_empty()).then(|| Self(self.0.rsplit_once('/').unwrap_or_default().0.to_owned()))
    }

    pub(crate) fn join(&self, name: &str) -> Result<Self, String> {
        if name.is_empty() || name.contains('/') {
            return Err(format!("{name:?} is not the name of a file"));
        }
        Self::try_from(if self.0.is_empty() { name.to_owned() } else { format!("{}/{name}", self.0) })
    }

    /// Returns the letter, if the path begins like `c:/`.
    pub(crate) fn drive(&self) -> Option<&str> {
        self.names().next()?.strip_suffix(':').filter(|letter| letter.len() == 1)
    }

    /// Returns the path without its first `count` names.
    pub(crate) fn skip(&self, count: usize) -> Self {
        Self(self.names().skip(count).collect::<Vec<_>>().join("/"))
    }
}

impl TryFrom<String> for ObjectPath {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let path = Self(text);
        if path.0.encode_utf16().count() > PATH_UNITS_MAX {
            Err(format!("a path has at most {PATH_UNITS_MAX} characters"))
        } else if path.names().any(|name| name.encode_utf16().count() > NAME_UNITS_MAX) {
            Err(format!("a name in a path has at most {NAME_UNITS_MAX} characters"))
        } else if path.names().any(|name| matches!(name, "" | "." | "..")) || path.0.ends_with('/') {
            Err("a path can't contain `.` or `..`".to_owned())
        } else {
            Ok(path)
        }
    }
}

impl fmt::Display for ObjectPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", if self.drive().is_some() { "" } else { "/" }, self.0)
    }
}

/// Returns the form in which names of files and accounts are compared.
pub(crate) fn fold(name: &str) -> String {
    name.nfc().flat_map(char::to_lowercase).collect()
}

//! Reads what people type and save: secrets, paths, durations and text files.

mod duration;
mod secret_file;
pub mod text_file;

pub use duration::parse_seconds;
pub(crate) use secret_file::{exposed_to_others, refuse_other_readers};

use clap::builder::TypedValueParser;
use std::{convert::Infallible, fmt, path::PathBuf, str::FromStr};

/// An argument that may hold a password. It is never shown, not even if it is invalid.
#[derive(Clone)]
pub struct SecretArg(pub(crate) String);

impl FromStr for SecretArg {
    type Err = Infallible;

    fn from_str(text: &str) -> Result<Self, Infallible> {
        Ok(Self(text.trim().to_owned()))
    }
}

impl fmt::Debug for SecretArg {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SecretArg(…)")
    }
}

impl SecretArg {
    /// Returns the text, unless it is empty or the word `none`.
    pub fn given(&self) -> Option<&str> {
        Some(self.0.as_str()).filter(|text| !text.is_empty() && !text.eq_ignore_ascii_case("none"))
    }
}

/// Parses a path. An empty path is accepted and counts as not set, because a variable may be set to an empty text.
pub fn path_or_empty() -> impl TypedValueParser<Value = PathBuf> {
    clap::builder::OsStringValueParser::new().map(PathBuf::from)
}

//! Tells a fault of one file from a fault of the whole place.

use super::BackupError;
use charter_store::error_chain;

/// A file that is damaged or archived.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BadFile {
    pub name: String,
    /// A sentence that names the file.
    pub why: String,
}

impl BadFile {
    /// Returns the error itself if a second attempt could succeed.
    pub(crate) fn of(name: &str, error: BackupError) -> Result<Self, BackupError> {
        let why = match &error {
            BackupError::Line { .. } | BackupError::Chain { .. } => format!("`{name}` is damaged: {error}"),
            _ if error.is_bad_file() => error_chain(&error),
            _ => return Err(error),
        };
        Ok(Self { name: name.to_owned(), why })
    }
}

//! How the files of a place are written: whether a whole backup is compressed, and what encrypts the secrets.

use super::BackupError;
use base64::{Engine, prelude::BASE64_STANDARD};
use charter_events::Timestamp;
use charter_store::{Store, WrappingKeys};
use std::io;
use zeroize::Zeroizing;

/// What is encrypted for a file can't be taken for a key in the store.
const PURPOSE: &[u8] = b"charter backup";

#[derive(Debug, Clone)]
pub enum Encoding {
    /// Version 1 of each format, without compression and encryption. Release 0.6.0 reads nothing else.
    Plain,
    /// A whole backup is compressed. With a wrapping key, the secrets in all files are encrypted.
    Compressed(WrappingKeys),
}

impl Encoding {
    /// Returns the encoding that all running servers can read. A server of 0.6.0 would take a newer file for damaged.
    pub(super) async fn for_servers_of(
        store: &dyn Store,
        wrapping: &WrappingKeys,
        now: Timestamp,
    ) -> Result<Self, BackupError> {
        let has_older_server = store.active_servers(now).await?.iter().any(|it| it.build.starts_with("0.6."));
        Ok(if has_older_server { Self::Plain } else { Self::Compressed(wrapping.clone()) })
    }

    pub(super) fn encryption(&self) -> Option<&WrappingKeys> {
        match self {
            Self::Compressed(wrapping) if wrapping.wraps() => Some(wrapping),
            Self::Compressed(_) | Self::Plain => None,
        }
    }

    /// Returns the text in a file's first line by which a reader tells a wrong wrapping key from damage.
    pub(super) fn key_check(&self) -> io::Result<Option<String>> {
        self.encryption().map(|wrapping| encrypt(wrapping, &[])).transpose()
    }
}

/// Whether a reader can use the secrets of a file.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Encryption {
    #[default]
    None,
    WithGivenKey,
    WithOtherKey,
}

impl Encryption {
    pub(super) fn of(key_check: Option<&str>, wrapping: &WrappingKeys) -> Self {
        match key_check.map(|text| decrypt(wrapping, text)) {
            None => Self::None,
            Some(Some(_)) => Self::WithGivenKey,
            Some(None) => Self::WithOtherKey,
        }
    }

    /// # Errors
    /// [`BackupError::OtherWrappingKey`], which names the file.
    pub fn require_key(self, file: &str) -> Result<(), BackupError> {
        match self {
            Self::WithOtherKey => Err(BackupError::OtherWrappingKey(file.to_owned())),
            Self::None | Self::WithGivenKey => Ok(()),
        }
    }
}

pub(super) fn encrypt(wrapping: &WrappingKeys, secret: &[u8]) -> io::Result<String> {
    let wrapped = wrapping.wrap(secret, PURPOSE);
    Ok(BASE64_STANDARD.encode(wrapped.ok_or_else(|| io::Error::other("the system has no random numbers"))?))
}

pub(super) fn decrypt(wrapping: &WrappingKeys, text: &str) -> Option<Zeroizing<Vec<u8>>> {
    wrapping.unwrapped(&BASE64_STANDARD.decode(text).ok()?, PURPOSE)
}

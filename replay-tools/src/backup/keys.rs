//! The file of the users' keys. It decrypts every name in the log, and without it no name can be decrypted. A user is
//! only erased when this file and all its copies have been replaced by one without the user's key.

use super::{
    BackupError, Encoding, Encryption,
    format::{Header, KEYS, LineReader, LineWriter, Row},
};
use crate::secrets::Hex;
use charter_events::{Hash, Head, LogId, Offset, Timestamp, UserId};
use charter_store::{EXPORT_ROWS_MAX, Store, UserKey, WrappingKeys};
use std::{collections::BTreeMap, io::BufRead};
use zeroize::Zeroizing;

const WARNING: &str = "keys to every name in the log: keep secret, and keep no older copy";
/// The most keys a file may hold.
const KEYS_MAX: usize = 10_000_000;

/// The result of writing a key file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KeysWritten {
    /// The number of keys.
    pub keys: u64,
}

/// The content of a key file.
#[derive(Debug)]
pub struct UserKeys {
    /// The id of the log.
    pub log_id: LogId,
    /// The log's head when the file was written.
    pub head: Offset,
    /// The hash of the event at `head`.
    pub head_hash: Hash,
    /// When the file was written.
    pub made_at: Timestamp,
    pub keys: BTreeMap<UserId, UserKey>,
}

impl UserKeys {
    /// Reads the keys of all current users.
    ///
    /// # Errors
    /// [`BackupError::Store`].
    pub async fn of_store(store: &dyn Store, made_at: Timestamp) -> Result<Self, BackupError> {
        let Head { log_id, offset, hash, .. } = store.head().await?;
        let mut keys = BTreeMap::new();
        let mut after = None;
        loop {
            let page = store.user_keys_after(after, EXPORT_ROWS_MAX).await?;
            let Some((last, _)) = page.last() else { break };
            after = Some(*last);
            keys.extend(page);
        }
        Ok(Self { log_id, head: offset, head_hash: hash, made_at, keys })
    }

    /// Returns the content of the key file.
    ///
    /// # Errors
    /// [`BackupError::File`] without random numbers.
    pub fn write(&self, encoding: &Encoding) -> Result<Zeroizing<Vec<u8>>, BackupError> {
        let Self { log_id, head, head_hash, made_at, .. } = *self;
        let mut file = Zeroizing::new(Vec::new());
        let mut lines = LineWriter::new(&mut *file);
        let key_check = encoding.key_check()?;
        let [plain_format, encrypted_format] = KEYS;
        lines.line(&Header {
            format: if key_check.is_some() { encrypted_format } else { plain_format }.to_owned(),
            warning: WARNING.to_owned(),
            log_id,
            head,
            head_hash,
            made_at,
            is_scheduled: false,
            key_check,
        })?;
        for (user, key) in &self.keys {
            lines.secret_row(&Row::UserKey { user: *user, key: Hex::new(key.expose()) }, encoding)?;
        }
        lines.end()?;
        Ok(file)
    }
}

/// Reads a whole key file.
///
/// # Errors
/// [`BackupError::Line`] with the first invalid line; [`BackupError::File`]; [`BackupError::OtherWrappingKey`] only
/// if the file is intact.
pub fn read_keys(input: &mut (dyn BufRead + Send), wrapping: &WrappingKeys) -> Result<UserKeys, BackupError> {
    let mut lines = LineReader::new(input);
    let first = lines.first(&KEYS)?;
    let encryption = Encryption::of(first.key_check.as_deref(), wrapping);
    let mut keys = BTreeMap::new();
    loop {
        let Some(row) = lines.secret_row(wrapping)? else {
            if encryption == Encryption::WithOtherKey {
                continue;
            }
            return Err(lines.wrong("it can't be decrypted"));
        };
        match row {
            Row::UserKey { user, key } if keys.len() < KEYS_MAX => {
                keys.insert(user, UserKey::new(key.bytes()));
            }
            Row::UserKey { .. } => return Err(lines.wrong(format!("more than {KEYS_MAX} keys"))),
            Row::End { rows, sha256 } => {
                lines.end(rows, sha256)?;
                encryption.require_key("the key file")?;
                let Header { log_id, head, head_hash, made_at, .. } = first;
                return Ok(UserKeys { log_id, head, head_hash, made_at, keys });
            }
            Row::Installation { .. } | Row::Password { .. } | Row::Record(_) => {
                return Err(lines.wrong("it does not belong there"));
            }
        }
    }
}

/// Reads only the header of a key file.
pub(super) fn read_first(input: &mut (dyn BufRead + Send)) -> Result<Header, BackupError> {
    LineReader::new(input).first(&KEYS)
}

//! The file of the users' keys. It decrypts every name in the log, and without it no name can be decrypted. A user is
//! only erased when this file and all its copies have been replaced by one without the user's key.

use super::{
    BackupError,
    format::{Header, KEYS, LineReader, LineWriter, Row},
};
use crate::secrets::Hex;
use charter_events::{Hash, Head, LogId, Offset, Timestamp, UserId};
use charter_store::{EXPORT_ROWS_MAX, Store, UserKey};
use std::{
    collections::BTreeMap,
    io::{BufRead, Write},
};

const WARNING: &str = "keys to every name in the log: keep secret, and keep no older copy";
/// The most keys a file may hold.
const KEYS_MAX: usize = 10_000_000;

/// The result of writing a key file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KeysWritten {
    /// The number of keys.
    pub keys: u64,
    /// SHA-256 of the file.
    pub digest: Hash,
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

/// Writes the keys of all current users.
///
/// # Errors
/// [`BackupError::Store`], [`BackupError::File`].
pub async fn write_keys(
    store: &dyn Store,
    made_at: Timestamp,
    out: &mut (dyn Write + Send),
) -> Result<KeysWritten, BackupError> {
    let Head { log_id, offset, hash, .. } = store.head().await?;
    let mut lines = LineWriter::new(out);
    lines.line(&Header {
        format: KEYS.to_owned(),
        warning: WARNING.to_owned(),
        log_id,
        head: offset,
        head_hash: hash,
        made_at,
    })?;
    let mut after = None;
    let mut keys = 0_u64;
    loop {
        let page = store.user_keys_after(after, EXPORT_ROWS_MAX).await?;
        let Some((last, _)) = page.last() else { break };
        after = Some(*last);
        for (user, key) in &page {
            lines.row(&Row::UserKey { user: *user, key: Hex::new(key.expose()) })?;
            keys = keys.saturating_add(1);
        }
    }
    Ok(KeysWritten { keys, digest: lines.end()?.digest })
}

/// Reads a whole key file.
///
/// # Errors
/// [`BackupError::Line`] with the first invalid line; [`BackupError::File`].
pub fn read_keys(input: &mut (dyn BufRead + Send)) -> Result<UserKeys, BackupError> {
    let mut lines = LineReader::new(input);
    let first = lines.first(KEYS)?;
    let mut keys = BTreeMap::new();
    loop {
        let row: Row = lines.row()?;
        match row {
            Row::UserKey { user, key } if keys.len() < KEYS_MAX => {
                keys.insert(user, UserKey::new(key.bytes()));
            }
            Row::UserKey { .. } => return Err(lines.wrong(format!("more than {KEYS_MAX} keys"))),
            Row::End { rows, sha256 } => {
                lines.end(rows, sha256)?;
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
    LineReader::new(input).first(KEYS)
}

//! Writes and reads the lines of all files of a place. Lines are JSON. The last line has the SHA-256 of all bytes
//! before it, so that a truncated or changed file is detected in one pass.

use super::BackupError;
use crate::secrets::{Hex, RecordRow};
use charter_events::{
    EventJson, Hash, LogId, Offset, StoredEvent, Timestamp, UserId, json::EVENT_JSON_BYTES_MAX,
};
use charter_store::Fault;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use sha2::{Digest, Sha256};
use std::io::{BufRead, Read, Write};
use zeroize::Zeroizing;

/// The format name of a backup.
pub(super) const BACKUP: &str = "charter-backup.v1";
/// The format name of a key file.
pub(super) const KEYS: &str = "charter-user-keys.v1";
/// The longest line, in bytes.
pub(super) const LINE_BYTES_MAX: usize = EVENT_JSON_BYTES_MAX;

/// The first line of a backup and of a key file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Header {
    pub(super) format: String,
    pub(super) warning: String,
    pub(super) log_id: LogId,
    pub(super) head: Offset,
    pub(super) head_hash: Hash,
    pub(super) made_at: Timestamp,
}

/// A line after the events, with data that is not in the log.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub(super) enum Row {
    /// The installation's keys that are restored: one tags names, the other signs checkpoints.
    Installation {
        tag_key: Hex,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        signing_key: Option<Hex>,
    },
    /// A user's password hash.
    Password { user: UserId, hash: String },
    /// A record of a second factor, of a proof that was used, of a key, of a sign-in or of decisions.
    Record(RecordRow),
    /// A user's key; only in key files.
    UserKey { user: UserId, key: Hex },
    /// The last line, with the number of lines before it and their digest.
    End { rows: u64, sha256: Hash },
}

/// Returns the SHA-256 of a file without its first and last line, which differ each time that it is written.
pub(super) fn digest_of_rows(file: &[u8]) -> Hash {
    let mut lines = file.split_inclusive(|byte| *byte == b'\n');
    lines.next();
    lines.next_back();
    Hash::new(lines.fold(Sha256::new(), |digest, line| digest.chain_update(line)).finalize().into())
}

/// Writes lines, and counts and digests them.
pub(super) struct LineWriter<'a> {
    out: &'a mut (dyn Write + Send),
    digest: Sha256,
    bytes: u64,
    rows: u64,
}

/// The digest and the size of a complete file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct FileDigest {
    /// SHA-256 of the file.
    pub(super) digest: Hash,
    /// The file's size, in bytes.
    pub(super) bytes: u64,
}

impl<'a> LineWriter<'a> {
    pub(super) fn new(out: &'a mut (dyn Write + Send)) -> Self {
        Self { out, digest: Sha256::new(), bytes: 0, rows: 0 }
    }

    /// Writes a line and counts it.
    pub(super) fn row(&mut self, line: &impl Serialize) -> Result<(), BackupError> {
        self.rows = self.rows.saturating_add(1);
        self.line(line)
    }

    /// Writes a line without counting it.
    pub(super) fn line(&mut self, line: &impl Serialize) -> Result<(), BackupError> {
        let mut text = Zeroizing::new(serde_json::to_vec(line).map_err(std::io::Error::from)?);
        text.push(b'\n');
        self.out.write_all(&text)?;
        self.digest.update(&*text);
        self.bytes = self.bytes.saturating_add(u64::try_from(text.len()).unwrap_or(u64::MAX));
        Ok(())
    }

    /// Writes the last line.
    pub(super) fn end(mut self) -> Result<FileDigest, BackupError> {
        let sha256 = Hash::new(self.digest.clone().finalize().into());
        self.line(&Row::End { rows: self.rows, sha256 })?;
        self.out.flush()?;
        Ok(FileDigest { digest: Hash::new(self.digest.finalize().into()), bytes: self.bytes })
    }
}

/// Reads lines, and counts and digests them.
pub(super) struct LineReader<'a> {
    input: &'a mut (dyn BufRead + Send),
    text: Zeroizing<Vec<u8>>,
    /// The digest of all lines before the current one.
    digest: Sha256,
    line: u64,
    rows: u64,
    bytes: u64,
}

impl<'a> LineReader<'a> {
    pub(super) fn new(input: &'a mut (dyn BufRead + Send)) -> Self {
        Self { input, text: Zeroizing::default(), digest: Sha256::new(), line: 0, rows: 0, bytes: 0 }
    }

    /// Reads the first line of a file of this format.
    pub(super) fn first(&mut self, format: &str) -> Result<Header, BackupError> {
        self.header(format, |header: &Header| &header.format)
    }

    /// Like [`Self::first`], for a format whose first line has other members.
    pub(super) fn header<T: DeserializeOwned>(
        &mut self,
        format: &str,
        format_of: fn(&T) -> &String,
    ) -> Result<T, BackupError> {
        let first = self.next::<T>().ok().filter(|header| format_of(header) == format);
        first.ok_or_else(|| self.wrong(format!("it is not the first line of a `{format}` file")))
    }

    /// Reads the next line, which must exist.
    pub(super) fn row<T: DeserializeOwned>(&mut self) -> Result<T, BackupError> {
        self.rows = self.rows.saturating_add(1);
        self.next()
    }

    /// Reads the next line as an event.
    pub(super) fn event(&mut self) -> Result<StoredEvent, BackupError> {
        self.rows = self.rows.saturating_add(1);
        self.read()?;
        let event: Result<EventJson<'_>, _> = serde_json::from_slice(&self.text);
        event.map(EventJson::into_event).map_err(|error| self.wrong(format!("it is not an event: {error}")))
    }

    /// Reads the next line, which must be the last line, and checks it.
    pub(super) fn read_end(&mut self) -> Result<FileDigest, BackupError> {
        match self.row()? {
            Row::End { rows, sha256 } => self.end(rows, sha256),
            _ => Err(self.wrong("it does not belong there")),
        }
    }

    /// Checks the last line, which was just read, and that nothing follows it.
    pub(super) fn end(&mut self, rows: u64, sha256: Hash) -> Result<FileDigest, BackupError> {
        // The last line itself is not counted.
        self.rows = self.rows.saturating_sub(1);
        if self.rows != rows {
            return Err(self.wrong(format!("{} rows precede it, not {rows}", self.rows)));
        }
        if Hash::new(self.digest.clone().finalize().into()) != sha256 {
            return Err(self.wrong("the lines before it were changed: their SHA-256 differs"));
        }
        // The last line must match byte for byte, because no digest in the file covers it.
        let mut written = serde_json::to_vec(&Row::End { rows, sha256 }).map_err(std::io::Error::from)?;
        written.push(b'\n');
        if *self.text != written {
            return Err(self.wrong("it was changed"));
        }
        let mut digest = self.digest.clone();
        digest.update(&*self.text);
        let bytes = self.bytes;
        if self.input.fill_buf()?.is_empty() {
            return Ok(FileDigest { digest: Hash::new(digest.finalize().into()), bytes });
        }
        self.line = self.line.saturating_add(1);
        Err(self.wrong("something follows the last line"))
    }

    pub(super) fn wrong(&self, why: impl Into<String>) -> BackupError {
        BackupError::Line { line: self.line.max(1), why: why.into() }
    }

    /// Returns a chain error at the current line.
    pub(super) const fn chain_error(&self, fault: Fault) -> BackupError {
        BackupError::Chain { line: self.line, fault }
    }

    fn next<T: DeserializeOwned>(&mut self) -> Result<T, BackupError> {
        self.read()?;
        // An error of serde may quote a secret.
        serde_json::from_slice(&self.text).map_err(|_| self.wrong("it is not what belongs there"))
    }

    fn read(&mut self) -> Result<(), BackupError> {
        self.digest.update(&*self.text);
        self.text.clear();
        self.line = self.line.saturating_add(1);
        let max = u64::try_from(LINE_BYTES_MAX).unwrap_or(u64::MAX);
        let bytes = (&mut *self.input).take(max).read_until(b'\n', &mut self.text)?;
        self.bytes = self.bytes.saturating_add(u64::try_from(bytes).unwrap_or(u64::MAX));
        if bytes >= LINE_BYTES_MAX {
            return Err(self.wrong(format!("it is longer than {LINE_BYTES_MAX} bytes")));
        }
        if bytes == 0 || self.text.last() != Some(&b'\n') {
            return Err(self.wrong("the file was cut: its last line is missing"));
        }
        Ok(())
    }
}

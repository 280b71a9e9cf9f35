//! Writes and reads the lines of all files of a place. Lines are JSON. The last line has the SHA-256 of all bytes
//! before it, so that a truncated or changed file is detected in one pass.

use super::{
    BackupError, Encoding,
    encoding::{decrypt, encrypt},
};
use crate::secrets::{Hex, RecordRow};
use charter_events::{
    EventJson, Hash, LogId, Offset, StoredEvent, Timestamp, UserId, json::EVENT_JSON_BYTES_MAX,
};
use charter_store::{Fault, WrappingKeys};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use sha2::{Digest, Sha256};
use std::io::{self, BufRead, Read, Write};
use zeroize::Zeroizing;

/// The names of a backup's formats. Version 2 is compressed, and its secrets may be encrypted.
pub(super) const BACKUP: [&str; 2] = ["charter-backup.v1", "charter-backup.v2"];
/// The names of a key file's formats. Version 2 is encrypted.
pub(super) const KEYS: [&str; 2] = ["charter-user-keys.v1", "charter-user-keys.v2"];
/// Hashes and ids make up most of a compressed event, so higher levels gain little.
pub(super) const COMPRESSION_LEVEL: u32 = 3;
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
    /// Whether a server's schedule has taken the backup.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_scheduled: bool,
    /// Present if the secrets are encrypted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) key_check: Option<String>,
}

/// A line that hides another line. Each line is encrypted by itself, so that damage loses only one secret.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct EncryptedRow {
    encrypted: String,
}

/// Parses a line, which may be encrypted. Returns `None` for an invalid line, and `Some(None)` for another key.
pub(super) fn parse_secret_row<T: DeserializeOwned>(
    line: &[u8],
    wrapping: &WrappingKeys,
) -> Option<Option<T>> {
    let Ok(EncryptedRow { encrypted }) = serde_json::from_slice(line) else {
        return serde_json::from_slice(line).ok().map(Some);
    };
    decrypt(wrapping, &encrypted).map(|plain| serde_json::from_slice(&plain)).transpose().ok()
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

    /// Writes a line that is encrypted if the encoding has a key, and counts it.
    pub(super) fn secret_row(
        &mut self,
        line: &impl Serialize,
        encoding: &Encoding,
    ) -> Result<(), BackupError> {
        let Some(wrapping) = encoding.encryption() else { return self.row(line) };
        let text = Zeroizing::new(serde_json::to_vec(line).map_err(io::Error::from)?);
        self.row(&EncryptedRow { encrypted: encrypt(wrapping, &text)? })
    }

    /// Writes a line without counting it.
    pub(super) fn line(&mut self, line: &impl Serialize) -> Result<(), BackupError> {
        let mut text = Zeroizing::new(serde_json::to_vec(line).map_err(io::Error::from)?);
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
pub(super) struct LineReader<R> {
    input: R,
    text: Zeroizing<Vec<u8>>,
    /// The digest of all lines before the current one.
    digest: Sha256,
    line: u64,
    rows: u64,
}

impl<R: BufRead> LineReader<R> {
    pub(super) fn new(input: R) -> Self {
        Self { input, text: Zeroizing::default(), digest: Sha256::new(), line: 0, rows: 0 }
    }

    pub(super) const fn input(&self) -> &R {
        &self.input
    }

    /// Reads the first line of a file that has one of these formats.
    pub(super) fn first(&mut self, formats: &[&str]) -> Result<Header, BackupError> {
        self.header(formats, |header: &Header| &header.format)
    }

    /// Like [`Self::first`], for a format whose first line has other members.
    pub(super) fn header<T: DeserializeOwned>(
        &mut self,
        formats: &[&str],
        format_of: fn(&T) -> &String,
    ) -> Result<T, BackupError> {
        let first = self.next::<T>().ok().filter(|header| formats.contains(&format_of(header).as_str()));
        let format = formats.join("` or `");
        first.ok_or_else(|| self.wrong(format!("it is not the first line of a `{format}` file")))
    }

    /// Reads the next line, which must exist.
    pub(super) fn row<T: DeserializeOwned>(&mut self) -> Result<T, BackupError> {
        self.rows = self.rows.saturating_add(1);
        self.next()
    }

    /// Like [`Self::row`], for a line that may be encrypted. Returns `None` if no given key decrypts the line.
    pub(super) fn secret_row<T: DeserializeOwned>(
        &mut self,
        wrapping: &WrappingKeys,
    ) -> Result<Option<T>, BackupError> {
        self.rows = self.rows.saturating_add(1);
        self.read()?;
        parse_secret_row(&self.text, wrapping).ok_or_else(|| self.wrong("it is not what belongs there"))
    }

    /// Reads the next line as an event.
    pub(super) fn event(&mut self) -> Result<StoredEvent, BackupError> {
        self.rows = self.rows.saturating_add(1);
        self.read()?;
        let event: Result<EventJson<'_>, _> = serde_json::from_slice(&self.text);
        event.map(EventJson::into_event).map_err(|error| self.wrong(format!("it is not an event: {error}")))
    }

    /// Reads the next line, which must be the last line, and checks it.
    pub(super) fn read_end(&mut self) -> Result<(), BackupError> {
        match self.row()? {
            Row::End { rows, sha256 } => self.end(rows, sha256),
            _ => Err(self.wrong("it does not belong there")),
        }
    }

    /// Checks the last line, which was just read, and that nothing follows it.
    pub(super) fn end(&mut self, rows: u64, sha256: Hash) -> Result<(), BackupError> {
        // The last line itself is not counted.
        self.rows = self.rows.saturating_sub(1);
        if self.rows != rows {
            return Err(self.wrong(format!("{} rows precede it, not {rows}", self.rows)));
        }
        if Hash::new(self.digest.clone().finalize().into()) != sha256 {
            return Err(self.wrong("the lines before it were changed: their SHA-256 differs"));
        }
        // The last line must match byte for byte, because no digest in the file covers it.
        let mut written = serde_json::to_vec(&Row::End { rows, sha256 }).map_err(io::Error::from)?;
        written.push(b'\n');
        if *self.text != written {
            return Err(self.wrong("it was changed"));
        }
        let is_at_end = self.input.fill_buf().map(<[u8]>::is_empty);
        if is_at_end.map_err(|error| self.unreadable(error))? {
            return Ok(());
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

    /// Tells the errors of the decompression, which show a damaged file, from the errors of the disk.
    fn unreadable(&self, error: io::Error) -> BackupError {
        match error.kind() {
            io::ErrorKind::InvalidInput | io::ErrorKind::UnexpectedEof => {
                self.wrong(format!("the file was cut or changed, and can't be decompressed: {error}"))
            }
            _ => error.into(),
        }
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
        let read = (&mut self.input).take(max).read_until(b'\n', &mut self.text);
        let bytes = read.map_err(|error| self.unreadable(error))?;
        if bytes >= LINE_BYTES_MAX {
            return Err(self.wrong(format!("it is longer than {LINE_BYTES_MAX} bytes")));
        }
        if bytes == 0 || self.text.last() != Some(&b'\n') {
            return Err(self.wrong("the file was cut: its last line is missing"));
        }
        Ok(())
    }
}

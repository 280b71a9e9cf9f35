//! Reads a backup, and verifies that it is complete and unchanged, that its events form one chain, and that this build
//! can apply them.

use super::{
    BackupError, Encryption, ProgressCallback,
    format::{BACKUP, FileDigest, Header, LineReader, Row},
    stored_bytes::BackupText,
    write::LASTING_RECORDS,
};
use crate::{
    Progress,
    replay::{self, NotApplied},
    secrets::Hex,
};
use charter_events::{Event, Hash, Head, StoredEvent, Timestamp, UserId};
use charter_policy::Policy;
use charter_store::{Key32, PasswordHash, Record, RecordKind, WrappingKeys, chain, chain::Verifier};
use charter_transparency::{Signer, origin};
use std::{
    collections::BTreeMap,
    io::{self, BufRead, BufReader},
};

/// The contents of a backup.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Contents {
    /// The head of the log in the backup.
    pub head: Head,
    /// When the backup was started.
    pub made_at: Timestamp,
    /// SHA-256 of the file.
    pub digest: Hash,
    /// The file's size, in bytes.
    pub bytes: u64,
}

/// A backup that can be restored.
#[derive(Debug, Clone)]
pub struct Verified {
    pub contents: Contents,
    /// The policy that results from its events.
    pub policy: Policy,
    pub(crate) passwords: BTreeMap<UserId, PasswordHash>,
    /// The records that every backup has, such as second factors and replaced keys.
    pub(crate) records: Vec<Record>,
    /// The public key that verifies signatures after the backup's last event.
    pub(crate) verifier_key: Option<String>,
    /// Whether it has the sign-ins and decisions of its time. Version 1 of the format has them only on request.
    pub has_activity: bool,
    pub encryption: Encryption,
    /// A restore reads the file again with these keys.
    pub(crate) wrapping: WrappingKeys,
}

impl Verified {
    /// Returns the number of password hashes, unless they can't be decrypted.
    pub fn password_count(&self) -> Option<usize> {
        (self.encryption != Encryption::WithOtherKey).then_some(self.passwords.len())
    }
}

/// Checks that a backup is complete, unchanged, and one chain of events. That needs no wrapping key.
///
/// # Errors
/// [`BackupError::Line`], [`BackupError::Chain`] with the first invalid line; [`BackupError::File`];
/// [`BackupError::Cancelled`].
pub fn check(
    input: &mut (dyn BufRead + Send),
    progress: ProgressCallback<'_>,
) -> Result<Contents, BackupError> {
    let mut file = BackupReader::begin(input, &WrappingKeys::default())?;
    while let Some(entry) = file.next()? {
        file.report_progress(&entry, progress)?;
    }
    file.contents()
}

/// Like [`check`], and applies the events. A verified backup can be restored by this build.
///
/// # Errors
/// As [`check`]; [`BackupError::Replay`].
pub fn verify(
    input: &mut (dyn BufRead + Send),
    wrapping: &WrappingKeys,
    progress: ProgressCallback<'_>,
) -> Result<Verified, BackupError> {
    let mut file = BackupReader::begin(input, wrapping)?;
    let mut policy = Policy::new();
    let mut passwords = BTreeMap::new();
    let mut records = Vec::new();
    let [plain_format, _] = BACKUP;
    let mut has_activity = file.first.format != plain_format;
    let mut verifier_key = None;
    while let Some(entry) = file.next()? {
        file.report_progress(&entry, progress)?;
        match entry {
            Entry::Event(stored) => {
                let new_key =
                    replay::inspect_and_apply(&mut policy, &stored, |_, event| Ok(new_verifier_key(event)))
                        .map_err(|NotApplied { offset, why }| BackupError::Replay { offset, why })?;
                verifier_key = new_key.or(verifier_key);
            }
            Entry::Installation { signing_key, .. } => {
                let signer = signing_key
                    .map(|key| Signer::new(&origin(file.empty().log_id), &Key32::new(key.bytes())));
                verifier_key = verifier_key.or_else(|| Some(signer?.verifier_key().to_string()));
            }
            Entry::Password { user, hash } => {
                passwords.insert(user, hash);
            }
            Entry::Record(record) => {
                has_activity |= record.kind == RecordKind::SignIn;
                records.extend(Some(record).filter(|record| LASTING_RECORDS.contains(&record.kind)));
            }
            Entry::Encrypted => {}
        }
    }
    Ok(Verified {
        contents: file.contents()?,
        policy,
        passwords,
        records,
        verifier_key,
        has_activity,
        encryption: file.encryption,
        wrapping: wrapping.clone(),
    })
}

fn new_verifier_key(event: &Event) -> Option<String> {
    let Event::KeyRotated(rotation) = event else { return None };
    rotation.verifier_key.clone()
}

/// Like [`check`], and passes each event on. The events are only known to be intact if the result is `Ok`.
pub(crate) fn read_events(
    input: &mut (dyn BufRead + Send),
    mut take: impl FnMut(StoredEvent) -> io::Result<()>,
) -> Result<Contents, BackupError> {
    let mut file = BackupReader::begin(input, &WrappingKeys::default())?;
    while let Some(entry) = file.next()? {
        if let Entry::Event(event) = entry {
            take(event)?;
        }
    }
    file.contents()
}

/// How many events are read between two reports of the progress.
const EVENTS_BETWEEN_REPORTS: u64 = 5_000;

/// A line after the header.
pub(super) enum Entry {
    /// An event, which continues the chain.
    Event(StoredEvent),
    Installation {
        tag_key: Hex,
        signing_key: Option<Hex>,
    },
    Password {
        user: UserId,
        hash: PasswordHash,
    },
    Record(Record),
    /// A secret that needs a wrapping key which was not given.
    Encrypted,
}

/// Reads a backup line by line.
pub(super) struct BackupReader<'a> {
    lines: LineReader<BufReader<BackupText<'a>>>,
    wrapping: WrappingKeys,
    pub(super) encryption: Encryption,
    first: Header,
    verifier: Verifier,
    has_keys: bool,
    end: Option<FileDigest>,
}

impl<'a> BackupReader<'a> {
    pub(super) fn begin(
        input: &'a mut (dyn BufRead + Send),
        wrapping: &WrappingKeys,
    ) -> Result<Self, BackupError> {
        let mut lines = LineReader::new(BackupText::open(input)?);
        let first = lines.first(&BACKUP)?;
        let encryption = Encryption::of(first.key_check.as_deref(), wrapping);
        let verifier = Verifier::from_start(first.log_id);
        Ok(Self {
            lines,
            wrapping: wrapping.clone(),
            encryption,
            first,
            verifier,
            has_keys: false,
            end: None,
        })
    }

    /// Reads the next line; `None` after the last line was checked.
    pub(super) fn next(&mut self) -> Result<Option<Entry>, BackupError> {
        if self.end.is_some() {
            return Ok(None);
        }
        if self.verifier.head().offset < self.first.head {
            let event = self.lines.event()?;
            self.verifier.next(&event).map_err(|fault| self.lines.chain_error(fault))?;
            return Ok(Some(Entry::Event(event)));
        }
        self.read_row()
    }

    fn read_row(&mut self) -> Result<Option<Entry>, BackupError> {
        let Some(row) = self.lines.secret_row(&self.wrapping)? else {
            if self.encryption != Encryption::WithOtherKey {
                return Err(self.lines.wrong("it can't be decrypted"));
            }
            self.has_keys = true;
            return self.require_head().map(|()| Some(Entry::Encrypted));
        };
        match row {
            Row::Installation { tag_key, signing_key } if !self.has_keys => {
                self.has_keys = true;
                self.require_head()?;
                Ok(Some(Entry::Installation { tag_key, signing_key }))
            }
            Row::Password { user, hash } if self.has_keys => {
                Ok(Some(Entry::Password { user, hash: PasswordHash::new(hash) }))
            }
            Row::Record(row) if self.has_keys => Ok(Some(Entry::Record(row.into()))),
            Row::End { rows, sha256 } if self.has_keys => {
                self.lines.end(rows, sha256)?;
                self.end = Some(self.lines.input().get_ref().file_digest());
                Ok(None)
            }
            Row::Installation { .. }
            | Row::Password { .. }
            | Row::Record(_)
            | Row::UserKey { .. }
            | Row::End { .. } => Err(self.lines.wrong("it does not belong there")),
        }
    }

    /// Checks that the events end at the head that the header names, and not within a command.
    fn require_head(&self) -> Result<(), BackupError> {
        if self.verifier.head().hash != self.first.head_hash || self.verifier.within_command() {
            return Err(self.lines.wrong("the events before it do not end where the first line says"));
        }
        Ok(())
    }

    /// Reports the progress from time to time.
    pub(super) fn report_progress(
        &self,
        entry: &Entry,
        progress: ProgressCallback<'_>,
    ) -> Result<(), BackupError> {
        let Entry::Event(event) = entry else { return Ok(()) };
        let due =
            event.offset.get().is_multiple_of(EVENTS_BETWEEN_REPORTS) || event.offset == self.first.head;
        if due && !progress(Progress { at: event.offset, end: self.first.head }) {
            return Err(BackupError::Cancelled);
        }
        Ok(())
    }

    /// Returns whether the next event begins a command.
    pub(super) const fn between_commands(&self) -> bool {
        !self.verifier.within_command()
    }

    /// Returns the head of an empty log with the file's log id.
    pub(super) fn empty(&self) -> Head {
        chain::empty(self.first.log_id)
    }

    /// Returns the contents, after the last line was read.
    pub(super) fn contents(&self) -> Result<Contents, BackupError> {
        let FileDigest { digest, bytes } = self.end.ok_or(BackupError::Changed)?;
        Ok(Contents { head: self.verifier.head(), made_at: self.first.made_at, digest, bytes })
    }
}

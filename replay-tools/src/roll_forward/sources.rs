//! Collects the events that follow a backup, the heads that may prove them, and the secrets beside them.

use super::{
    chains::{Chains, Link, back},
    proof::{TrustedHead, Witness},
    secret_events::concerns_secrets,
    spool::Spool,
};
use crate::backup::{BackupError, BadFiles, Secrets, Timeline, UserKeys, Verified, read_events};
use charter_events::{Event, KeyRotated, Offset, StoredEvent, Timestamp, UserId};
use charter_store::UserKey;
use std::{
    collections::{BTreeMap, BTreeSet},
    io::{self, BufRead},
    path::Path,
};

const ROTATIONS_MAX: usize = 100_000;

/// An event, of any source, that replaces the signing key.
pub(super) struct Rotation {
    pub(super) link: Link,
    pub(super) replaced_key: String,
    pub(super) new_key: String,
}

pub struct Sources {
    pub(super) backup: Verified,
    pub(super) spool: Spool,
    pub(super) heads: Vec<TrustedHead>,
    pub(super) timelines: Vec<Timeline>,
    pub(super) signed_notes: Vec<String>,
    pub(super) rotations: Vec<Rotation>,
    pub(super) secrets: Vec<Secrets>,
    pub(super) user_keys: BTreeMap<UserId, UserKey>,
    /// The backup's events that may have ended a secret in `secrets`, because that secret is older than the backup.
    pub(super) secret_events_in_backup: Vec<StoredEvent>,
    /// How far the files of the place continue the backup without a gap.
    pub(super) place_end: Offset,
    /// The last event that a source should have had, and that could not be read.
    pub(super) last_unreadable: Offset,
    pub(super) old_store_head: Option<Link>,
    /// The segments and whole backups that were passed over.
    pub(super) bad_files: BadFiles,
    /// Why files are unusable that no other file makes up for: the key file, the secrets file or a timeline.
    pub(super) lost_files: Vec<String>,
    /// The last event whose users' keys a source has. `None` if the operator has given no keys.
    pub(super) keys_head: Option<Offset>,
    /// When the key file was written.
    pub(super) key_file_made_at: Option<Timestamp>,
    /// What else could not be read, each with the reason.
    pub unread: Vec<String>,
}

impl Sources {
    /// The events are kept in unnamed files in `folder`, or in the system's temporary folder if that fails.
    ///
    /// # Errors
    /// If the files can't be created.
    pub fn new(backup: Verified, folder: &Path) -> io::Result<Self> {
        let head = backup.contents.head;
        let made_at = backup.contents.made_at;
        let mut sources = Self {
            spool: Spool::new(head, folder)?,
            backup,
            heads: Vec::new(),
            timelines: Vec::new(),
            signed_notes: Vec::new(),
            rotations: Vec::new(),
            secrets: Vec::new(),
            user_keys: BTreeMap::new(),
            secret_events_in_backup: Vec::new(),
            place_end: head.offset,
            last_unreadable: Offset::ZERO,
            old_store_head: None,
            bad_files: BadFiles::default(),
            lost_files: Vec::new(),
            keys_head: None,
            key_file_made_at: None,
            unread: Vec::new(),
        };
        let undecrypted = sources.backup.encryption.require_key("the backup").err();
        sources.lost_files.extend(undecrypted.as_ref().map(ToString::to_string));
        sources.trust(Witness::Backup, "the backup", head.into(), made_at);
        Ok(sources)
    }

    pub fn trust(&mut self, witness: Witness, name: &str, link: Link, seen_at: Timestamp) {
        if link.offset > Offset::ZERO {
            self.heads.push(TrustedHead { witness, name: name.to_owned(), link, seen_at });
        }
    }

    /// Adds an event without trusting it.
    ///
    /// # Errors
    /// If the event can't be kept, or a limit is reached.
    pub fn add_event(&mut self, event: &StoredEvent) -> io::Result<()> {
        if event.offset <= self.spool.base().offset {
            return Ok(());
        }
        if event.type_name == KeyRotated::TYPE
            && let Ok(Event::KeyRotated(rotation)) = event.decode()
            && let Some(new_key) = rotation.verifier_key
        {
            if self.rotations.len() == ROTATIONS_MAX {
                return Err(io::Error::other(format!(
                    "more than {ROTATIONS_MAX} events replace the signing key"
                )));
            }
            let hash = charter_store::chain::hash(self.backup.contents.head.log_id, event);
            let replaced_key = rotation.replaced_verifier_key.unwrap_or_default();
            self.rotations.push(Rotation {
                link: Link { offset: event.offset, hash },
                replaced_key,
                new_key,
            });
        }
        self.spool.push(event)
    }

    /// Notes that a source has something unreadable in the place of an event.
    pub fn add_unreadable(&mut self, offset: Offset) {
        self.last_unreadable = self.last_unreadable.max(offset);
    }

    /// Adds texts that claim to be signed heads.
    pub fn add_signed_heads(&mut self, notes: Vec<String>) {
        self.signed_notes.extend(notes);
        self.signed_notes.sort();
        self.signed_notes.dedup();
    }

    /// Adds a trusted key file.
    ///
    /// # Errors
    /// [`BackupError::OtherKeys`].
    pub fn add_key_file(&mut self, file: UserKeys) -> Result<(), BackupError> {
        let log_id = self.backup.contents.head.log_id;
        if file.log_id != log_id {
            return Err(BackupError::OtherKeys { keys: file.log_id, backup: log_id });
        }
        self.trust(
            Witness::HeadFile,
            "the key file",
            Link { offset: file.head, hash: file.head_hash },
            file.made_at,
        );
        self.keys_head = self.keys_head.max(Some(file.head));
        self.key_file_made_at = Some(file.made_at);
        self.user_keys.extend(file.keys);
        Ok(())
    }

    /// Adds a trusted secrets file.
    pub fn add_secrets(&mut self, secrets: Secrets) {
        let link = Link { offset: secrets.head, hash: secrets.head_hash };
        self.trust(Witness::HeadFile, "the secrets file", link, secrets.made_at);
        self.secrets.push(secrets);
    }

    /// Returns how far the place continues the backup. Another source that agrees there need only be read from there.
    pub const fn place_end(&self) -> Offset {
        self.place_end
    }

    /// Whether all events from the backup up to this event were found.
    ///
    /// # Errors
    /// If the collected events can't be read.
    pub fn reaches(&self, event: Link) -> io::Result<bool> {
        Ok(self.spool.continues_backup(&self.spool.trace(event)?))
    }

    pub(super) fn trust_if_restore(&mut self, event: &StoredEvent) {
        if event.type_name == "operations.backup_restored" {
            self.trust(Witness::Restore, "an earlier restore", event.into(), event.recorded_at);
        }
    }

    /// Reads the backup again if a head, a timeline or secrets are older than its end, so that they can be compared.
    pub(super) fn look_into_backup(&mut self, input: &mut (dyn BufRead + Send)) -> Result<(), BackupError> {
        let mut wanted: BTreeSet<Offset> = self.heads.iter().map(|head| head.link.offset).collect();
        wanted.extend(self.secrets.iter().map(|secrets| secrets.head));
        wanted.retain(|offset| *offset < self.spool.base().offset);
        wanted.extend(self.backup.policy.restores());
        let starts = self.timelines.iter().filter_map(|timeline| timeline.fork.plus(1));
        for start in starts.filter(|start| *start <= self.spool.base().offset) {
            wanted.extend([back(start, 1), start]);
        }
        if wanted.is_empty() {
            return Ok(());
        }
        self.secret_events_in_backup.clear();
        let oldest_secrets = self.secrets.iter().map(|secrets| secrets.head).min().unwrap_or(Offset::MAX);
        let contents = read_events(input, |event| {
            if wanted.contains(&event.offset) {
                self.spool.hashes_in_backup.insert(event.offset, event.hash);
                self.trust_if_restore(&event);
            }
            if event.offset > oldest_secrets && concerns_secrets(&event) {
                self.secret_events_in_backup.push(event);
            }
            Ok(())
        })?;
        if contents == self.backup.contents { Ok(()) } else { Err(BackupError::Changed) }
    }
}

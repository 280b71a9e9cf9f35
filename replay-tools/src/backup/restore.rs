//! Writes a backup into an empty store, together with the events and secrets that the caller adds, in one transaction.
//! The log keeps its id, offsets, times and hashes.

use super::{
    BackupError, Contents, ProgressCallback, Verified,
    read::{BackupReader, Entry},
    write::LASTING_RECORDS,
};
use crate::{Progress, secrets::Hex};
use charter_events::{Head, Offset, StoredEvent, UserId};
use charter_store::{Append, Batch, Key32, Record, SecretWrite, Store};
use std::{
    collections::BTreeSet,
    io::{self, BufReader, Read, Seek},
};

/// How many events are written to the store at once.
const BATCH_EVENTS: usize = 5_000;
/// How many secrets are written to the store at once.
const BATCH_ROWS: usize = 1_000;

/// What a restore writes besides the backup's events and the installation's first keys.
pub(crate) struct Additions<'a> {
    /// Whole commands that continue the backup.
    pub(crate) events: &'a mut (dyn Iterator<Item = io::Result<StoredEvent>> + Send),
    /// These take the place of the backup's passwords, and of the records that every backup has.
    pub(crate) secrets: &'a [SecretWrite],
    /// Only these users get their further records, because a user's records are destroyed with their key.
    pub(crate) users_with_key: &'a BTreeSet<UserId>,
    /// Without this key, the new store keeps its own key for cursors.
    pub(crate) cursor_key: Option<Key32>,
}

/// Reads a verified backup again from its beginning, and returns the store's new head.
///
/// # Errors
/// [`BackupError::NotEmpty`]; [`BackupError::Line`], [`BackupError::Chain`], [`BackupError::Changed`] if the file has
/// changed since the verification; [`BackupError::Store`]. Nothing is written then.
pub(crate) async fn restore_file(
    store: &dyn Store,
    file: &mut (impl Read + Seek + Send),
    verified: &Verified,
    additions: Additions<'_>,
    progress: ProgressCallback<'_>,
) -> Result<Head, BackupError> {
    require_empty(store).await?;
    file.rewind()?;
    let mut input = BufReader::new(file);
    let mut file = BackupReader::begin(&mut input, &verified.wrapping)?;
    let contents = verified.contents;
    let original_id = store.head().await?.log_id;
    if original_id == file.empty().log_id {
        return write_all(store, &mut file, contents, additions, progress).await;
    }
    store.adopt_log_id(file.empty().log_id).await?;
    let done = write_all(store, &mut file, contents, additions, progress).await;
    if done.is_err() {
        // The log id was changed before the transaction. If this fails too, the store is still empty, and can be used
        // for another restore.
        drop(store.adopt_log_id(original_id).await);
    }
    done
}

/// Checks that a store is empty.
///
/// # Errors
/// [`BackupError::NotEmpty`], [`BackupError::Store`].
pub async fn require_empty(store: &dyn Store) -> Result<(), BackupError> {
    let head = store.head().await?;
    if head.offset == Offset::ZERO && store.user_keys_after(None, 1).await?.is_empty() {
        return Ok(());
    }
    Err(BackupError::NotEmpty { log_id: head.log_id, head: head.offset })
}

/// Writes everything in one transaction, into an empty log that already has the backup's id.
async fn write_all(
    store: &dyn Store,
    file: &mut BackupReader<'_>,
    contents: Contents,
    additions: Additions<'_>,
    progress: ProgressCallback<'_>,
) -> Result<Head, BackupError> {
    let own_cursor_key = store.installation_secrets().await?.cursor_key;
    let cursor_key = additions.cursor_key.clone().unwrap_or(own_cursor_key);
    let mut append = store.append().await?;
    let transaction = async {
        if append.head() != file.empty() {
            let Head { log_id, offset, .. } = append.head();
            return Err(BackupError::NotEmpty { log_id, head: offset });
        }
        let mut writer = RestoreWriter { append: append.as_mut(), cursor_key, events: Vec::new() };
        let of_users = writer.backup(file, additions.users_with_key, progress).await?;
        if file.contents()? != contents {
            return Err(BackupError::Changed);
        }
        writer.secrets(additions.secrets).await?;
        writer.secrets(&of_users).await?;
        writer.later_events(additions.events, progress).await
    };
    match transaction.await {
        Ok(()) => Ok(append.commit().await?),
        Err(error) => {
            // If this fails, the transaction is still rolled back.
            drop(append.rollback().await);
            Err(error)
        }
    }
}

struct RestoreWriter<'a> {
    append: &'a mut dyn Append,
    cursor_key: Key32,
    /// The events that are not written yet.
    events: Vec<StoredEvent>,
}

impl RestoreWriter<'_> {
    /// Returns the records of users, which have to wait for the users' keys.
    async fn backup(
        &mut self,
        file: &mut BackupReader<'_>,
        users_with_key: &BTreeSet<UserId>,
        progress: ProgressCallback<'_>,
    ) -> Result<Vec<SecretWrite>, BackupError> {
        let has_key = |record: &Record| record.user.is_some_and(|user| users_with_key.contains(&user));
        let mut of_users = Vec::new();
        while let Some(entry) = file.next()? {
            file.report_progress(&entry, progress)?;
            match entry {
                Entry::Event(event) => self.event(event).await?,
                Entry::Installation { tag_key, signing_key } => {
                    self.flush().await?;
                    self.installation(&tag_key, signing_key.as_ref()).await?;
                }
                Entry::Encrypted => self.flush().await?,
                Entry::Record(record) if LASTING_RECORDS.contains(&record.kind) => {}
                // The blocks of decisions may not fit into memory.
                Entry::Record(record) if record.user.is_none() => {
                    self.secrets(&[SecretWrite::PutRecord(record)]).await?
                }
                Entry::Record(record) if has_key(&record) => of_users.push(SecretWrite::PutRecord(record)),
                Entry::Password { .. } | Entry::Record(_) => {}
            }
        }
        Ok(of_users)
    }

    async fn later_events(
        &mut self,
        events: &mut (dyn Iterator<Item = io::Result<StoredEvent>> + Send),
        progress: ProgressCallback<'_>,
    ) -> Result<(), BackupError> {
        for event in events {
            let event = event?;
            let at = event.offset;
            self.event(event).await?;
            if self.events.is_empty() && !progress(Progress { at, end: at }) {
                return Err(BackupError::Cancelled);
            }
        }
        self.flush().await
    }

    async fn event(&mut self, event: StoredEvent) -> Result<(), BackupError> {
        let ends_command = event.ends_command();
        self.events.push(event);
        if ends_command && self.events.len() >= BATCH_EVENTS {
            self.flush().await?;
        }
        Ok(())
    }

    async fn flush(&mut self) -> Result<(), BackupError> {
        if self.events.is_empty() {
            return Ok(());
        }
        let events = std::mem::take(&mut self.events);
        Ok(self.append.write(&Batch { events, ..Batch::default() }).await?)
    }

    async fn installation(&mut self, tag_key: &Hex, signing_key: Option<&Hex>) -> Result<(), BackupError> {
        let mut secrets = vec![SecretWrite::PutInstallationKeys {
            tag_key: Key32::new(tag_key.bytes()),
            cursor_key: self.cursor_key.clone(),
        }];
        secrets.extend(signing_key.map(|key| SecretWrite::PutSigningKey { key: Key32::new(key.bytes()) }));
        self.secrets(&secrets).await
    }

    async fn secrets(&mut self, secrets: &[SecretWrite]) -> Result<(), BackupError> {
        for batch in secrets.chunks(BATCH_ROWS) {
            self.append.write(&Batch { secrets: batch.to_vec(), ..Batch::default() }).await?;
        }
        Ok(())
    }
}

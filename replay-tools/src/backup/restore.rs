//! Restores a backup into an empty store. The whole backup, and the event that records the restore, are written in one
//! transaction.
//!
//! The log keeps its id, offsets, times and hashes. Sessions, tokens, setup codes and idempotency records are not in a
//! backup, so none of them is valid afterwards. The new store keeps its own key for cursors.

use super::{
    BackupError, Contents, ProgressCallback, UserKeys,
    read::{BackupReader, Entry, Verified},
};
use crate::secrets::Hex;
use charter_commands::{Command, Context, Limits, RecordRestore, decide};
use charter_events::{
    BackupRestored, CommandId, CommandMeta, Head, Offset, StoredEvent, Timestamp, UserId, Via,
};
use charter_policy::{Caller, Policy, UserView};
use charter_store::{Append, Batch, Chain, Key32, Record, SecretWrite, Store};
use std::{
    collections::BTreeSet,
    io::{BufRead, BufReader, Read, Seek, SeekFrom},
};
use uuid::Uuid;

/// How many events are written to the store at once.
const BATCH_EVENTS: usize = 5_000;
/// How many keys and password hashes are written to the store at once.
const BATCH_ROWS: usize = 1_000;
/// How many users without a key are listed.
const LISTED_USERS_MAX: usize = 100;

/// What is restored besides the log.
#[derive(Debug, Default)]
pub struct Options {
    /// The users' keys. Without them all names remain encrypted.
    pub keys: Option<UserKeys>,
    /// Whether users whose key is available keep their passwords.
    pub keep_passwords: bool,
    /// The users who are known to have changed or lost their password after the backup. They don't keep it.
    pub outdated_passwords: BTreeSet<UserId>,
    /// The reason for the restore, which is recorded in the log.
    pub reason: Option<String>,
}

/// The result of a restore.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Restored {
    /// The contents of the backup.
    pub contents: Contents,
    /// The log's new head: the event that records the restore.
    pub head: Head,
    /// The number of users whose names can be decrypted.
    pub keys: u64,
    /// The number of restored passwords.
    pub passwords: u64,
    /// The number of users without a key, whose names remain encrypted.
    pub names_encrypted: u64,
    /// The first of these users.
    pub encrypted_users: Vec<UserId>,
}

/// Restores a backup that was [verified](super::verify) into an empty store. The file is read again from its beginning.
///
/// # Errors
/// [`BackupError::NotEmpty`]; [`BackupError::OtherKeys`]; [`BackupError::Line`], [`BackupError::Chain`],
/// [`BackupError::Changed`] if the file has changed since the verification; [`BackupError::Store`]. Nothing is written
/// then.
pub async fn restore<F: Read + Seek + Send>(
    store: &dyn Store,
    file: &mut F,
    verified: Verified,
    options: &Options,
    now: Timestamp,
    progress: ProgressCallback<'_>,
) -> Result<Restored, BackupError> {
    let Verified { contents, policy, .. } = verified;
    if let Some(keys) = options.keys.as_ref().filter(|keys| keys.log_id != contents.head.log_id) {
        return Err(BackupError::OtherKeys { keys: keys.log_id, backup: contents.head.log_id });
    }
    require_empty(store).await?;
    file.seek(SeekFrom::Start(0))?;
    let mut input = BufReader::new(&mut *file);
    write(store, &mut input, RestoreData { contents, policy, options, now }, progress).await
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

/// The data for a restore.
struct RestoreData<'a> {
    contents: Contents,
    policy: Policy,
    options: &'a Options,
    now: Timestamp,
}

async fn write(
    store: &dyn Store,
    input: &mut (dyn BufRead + Send),
    data: RestoreData<'_>,
    progress: ProgressCallback<'_>,
) -> Result<Restored, BackupError> {
    let mut file = BackupReader::begin(input)?;
    let original_id = store.head().await?.log_id;
    if original_id == file.empty().log_id {
        return write_all(store, &mut file, &data, progress).await;
    }
    store.adopt_log_id(file.empty().log_id).await?;
    let done = write_all(store, &mut file, &data, progress).await;
    if done.is_err() {
        // The log id was changed before the transaction. If this fails too, the store is still empty, and can be used
        // for another restore.
        drop(store.adopt_log_id(original_id).await);
    }
    done
}

/// Writes everything in one transaction, into an empty log that already has the backup's id.
async fn write_all(
    store: &dyn Store,
    file: &mut BackupReader<'_>,
    data: &RestoreData<'_>,
    progress: ProgressCallback<'_>,
) -> Result<Restored, BackupError> {
    let cursor_key = store.installation_secrets().await?.cursor_key;
    let mut append = store.append().await?;
    let transaction = async {
        if append.head() != file.empty() {
            let Head { log_id, offset, .. } = append.head();
            return Err(BackupError::NotEmpty { log_id, head: offset });
        }
        let mut writer = RestoreWriter { append: append.as_mut(), data, cursor_key, passwords: Vec::new() };
        writer.all(file, progress).await
    };
    match transaction.await {
        Ok(mut restored) => {
            restored.head = append.commit().await?;
            Ok(restored)
        }
        Err(error) => {
            // If this fails, the transaction is still rolled back.
            drop(append.rollback().await);
            Err(error)
        }
    }
}

struct RestoreWriter<'a> {
    append: &'a mut dyn Append,
    data: &'a RestoreData<'a>,
    cursor_key: Key32,
    passwords: Vec<SecretWrite>,
}

impl RestoreWriter<'_> {
    async fn all(
        &mut self,
        file: &mut BackupReader<'_>,
        progress: ProgressCallback<'_>,
    ) -> Result<Restored, BackupError> {
        let mut events = Vec::new();
        let mut records = Vec::new();
        while let Some(entry) = file.next()? {
            file.report_progress(&entry, progress)?;
            match entry {
                Entry::Event(event) => events.push(event),
                Entry::Installation { tag_key, signing_key } => {
                    self.events(&mut events).await?;
                    self.installation(&tag_key, signing_key.as_ref()).await?;
                }
                Entry::Password { user, hash } if self.keeps_password(user) => {
                    self.passwords.push(SecretWrite::PutPassword { user, hash });
                }
                // The blocks of decisions may not fit into memory, and need not wait for the key of a user.
                Entry::Record(record) if record.user.is_none() => {
                    self.secrets(vec![SecretWrite::PutRecord(record)]).await?;
                }
                Entry::Record(record) if self.keeps_record(&record) => {
                    records.push(SecretWrite::PutRecord(record))
                }
                Entry::Password { .. } | Entry::Record(_) => {}
            }
            if events.len() >= BATCH_EVENTS && file.between_commands() {
                self.events(&mut events).await?;
            }
        }
        if file.contents()? != self.data.contents {
            return Err(BackupError::Changed);
        }
        let keys = self.user_keys().await?;
        let passwords = count(self.passwords.len());
        let writes = std::mem::take(&mut self.passwords);
        self.secrets(writes).await?;
        self.secrets(records).await?;
        self.events(&mut record(self.data)?).await?;
        let users_without_key = self.users_without_key();
        let encrypted_users = users_without_key.iter().copied().take(LISTED_USERS_MAX).collect();
        let head = self.append.head();
        let contents = self.data.contents;
        Ok(Restored {
            contents,
            head,
            keys,
            passwords,
            names_encrypted: count(users_without_key.len()),
            encrypted_users,
        })
    }

    async fn events(&mut self, events: &mut Vec<StoredEvent>) -> Result<(), BackupError> {
        let events = std::mem::take(events);
        Ok(self.append.write(&Batch { events, ..Batch::default() }).await?)
    }

    async fn installation(&mut self, tag_key: &Hex, signing_key: Option<&Hex>) -> Result<(), BackupError> {
        let mut secrets = vec![SecretWrite::PutInstallationKeys {
            tag_key: Key32::new(tag_key.bytes()),
            cursor_key: self.cursor_key.clone(),
        }];
        secrets.extend(signing_key.map(|key| SecretWrite::PutSigningKey { key: Key32::new(key.bytes()) }));
        self.secrets(secrets).await
    }

    /// Writes the keys of users that exist in the restored log and have a name there.
    async fn user_keys(&mut self) -> Result<u64, BackupError> {
        let Some(keys) = &self.data.options.keys else { return Ok(0) };
        let named = keys.keys.iter().filter(|(user, _)| self.named(**user).is_some());
        let writes: Vec<_> =
            named.map(|(user, key)| SecretWrite::PutUserKey { user: *user, key: key.clone() }).collect();
        let written = count(writes.len());
        self.secrets(writes).await?;
        Ok(written)
    }

    async fn secrets(&mut self, mut secrets: Vec<SecretWrite>) -> Result<(), BackupError> {
        while !secrets.is_empty() {
            let rest = secrets.split_off(secrets.len().min(BATCH_ROWS));
            self.append.write(&Batch { secrets, ..Batch::default() }).await?;
            secrets = rest;
        }
        Ok(())
    }

    fn named(&self, user: UserId) -> Option<UserView<'_>> {
        self.data.policy.user(user).filter(|user| user.profile.is_some())
    }

    /// Returns whether a user keeps their password. Without a key the user may have been erased since, so no sign-in is
    /// allowed.
    fn keeps_password(&self, user: UserId) -> bool {
        let options = self.data.options;
        options.keep_passwords
            && !options.outdated_passwords.contains(&user)
            && self.has_key(user)
            && self.named(user).is_some_and(|user| user.has_password)
    }

    /// Returns whether a record is restored. That of a user is removed with their key, so it needs one.
    fn keeps_record(&self, record: &Record) -> bool {
        record.user.is_none_or(|user| self.has_key(user) && self.named(user).is_some())
    }

    fn has_key(&self, user: UserId) -> bool {
        self.data.options.keys.as_ref().is_some_and(|keys| keys.keys.contains_key(&user))
    }

    fn users_without_key(&self) -> Vec<UserId> {
        let users = self.data.policy.users().filter(|user| user.profile.is_some() && !self.has_key(user.id));
        users.map(|user| user.id).collect()
    }
}

/// Creates the events that record the restore.
fn record(data: &RestoreData<'_>) -> Result<Vec<StoredEvent>, BackupError> {
    let Contents { head, digest, .. } = data.contents;
    let refused = |why: String| BackupError::Record(why);
    let restored = BackupRestored { head: head.offset, hash: head.hash, digest };
    let caller = Caller::System;
    let limits = Limits::default();
    let mut ids = Uuid::now_v7;
    let now = data.now.max(head.recorded_at);
    let mut context = Context::new(&caller, now, &mut ids, &limits);
    let command: Command = RecordRestore { restored }.into();
    let decided = decide(&data.policy, &command, &mut context).map_err(|refusal| refused(refusal.detail))?;
    let meta = CommandMeta {
        command_id: CommandId::new(Uuid::now_v7()),
        actor: caller.attribution(&data.policy),
        via: Via::Cli,
        request_id: None,
        reason: data.options.reason.clone(),
    };
    let events = Chain::new(head).extend(&meta, &decided.events, now, &mut Uuid::now_v7);
    events.map_err(|error| refused(error.to_string()))
}

fn count(rows: usize) -> u64 {
    u64::try_from(rows).unwrap_or(u64::MAX)
}

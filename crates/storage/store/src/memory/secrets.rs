//! The secrets of a store in memory.

use crate::{
    error::StoreError,
    limits::{DELETE_ROWS_MAX, SESSIONS_LISTED_MAX},
    records::{Record, RecordKind, RecordQuery},
    secrets::{
        CredentialKind, CredentialRef, CredentialRow, InstallationSecrets, Key32, PasswordHash, SecretHash,
        SecretWrite, UserKey,
    },
};
use charter_events::{Timestamp, UserId};
use std::{cmp::Reverse, collections::BTreeMap};
use uuid::Uuid;

#[derive(Clone)]
pub(super) struct Secrets {
    tag_key: Key32,
    cursor_key: Key32,
    signing_key: Key32,
    setup_code: Option<SecretHash>,
    pub(super) user_keys: BTreeMap<UserId, UserKey>,
    pub(super) passwords: BTreeMap<UserId, PasswordHash>,
    pub(super) credentials: Vec<(SecretHash, CredentialRow)>,
    records: BTreeMap<(RecordKind, Uuid), Record>,
}

impl Secrets {
    pub(super) fn new([tag_key, cursor_key, signing_key]: [Key32; 3]) -> Self {
        Self {
            tag_key,
            cursor_key,
            signing_key,
            setup_code: None,
            user_keys: BTreeMap::new(),
            passwords: BTreeMap::new(),
            credentials: Vec::new(),
            records: BTreeMap::new(),
        }
    }

    pub(super) fn installation(&self) -> InstallationSecrets {
        InstallationSecrets {
            tag_key: self.tag_key.clone(),
            cursor_key: self.cursor_key.clone(),
            signing_key: Some(self.signing_key.clone()),
            setup_code_hash: self.setup_code.clone(),
        }
    }

    pub(super) fn user_key(&self, user: UserId) -> Option<UserKey> {
        self.user_keys.get(&user).cloned()
    }

    pub(super) fn password(&self, user: UserId) -> Option<PasswordHash> {
        self.passwords.get(&user).cloned()
    }

    pub(super) fn credential(&self, hash: &SecretHash) -> Option<CredentialRow> {
        self.credentials.iter().find(|(known, _)| known == hash).map(|(_, row)| row.clone())
    }

    pub(super) fn credentials_of(&self, user: UserId, kind: CredentialKind) -> Vec<CredentialRow> {
        let of = |row: &&CredentialRow| row.user == user && row.kind == kind;
        let mut rows: Vec<_> = self.credentials.iter().map(|(_, row)| row).filter(of).cloned().collect();
        rows.sort_by_key(|row| Reverse((row.created_at, row.id)));
        rows.truncate(SESSIONS_LISTED_MAX);
        rows
    }

    pub(super) fn delete_expired_before(&mut self, time: Timestamp) -> usize {
        let mut deleted = 0;
        self.credentials.retain(|(_, row)| {
            let expired = deleted < DELETE_ROWS_MAX && row.expires_at.is_some_and(|end| end < time);
            deleted += usize::from(expired);
            !expired
        });
        deleted
    }

    pub(super) fn record(&self, kind: RecordKind, id: Uuid) -> Option<Record> {
        self.records.get(&(kind, id)).cloned()
    }

    pub(super) fn records(&self, query: RecordQuery) -> Vec<Record> {
        let Some(highest) = query.highest_id() else { return Vec::new() };
        let of_kind = self.records.range((query.kind, Uuid::nil())..=(query.kind, highest));
        let is_selected = |record: &&Record| query.user.is_none() || record.user == query.user;
        of_kind.rev().map(|(_, record)| record).filter(is_selected).take(query.rows_max()).cloned().collect()
    }

    pub(super) fn delete_records_expired_before(&mut self, time: Timestamp) -> usize {
        let mut deleted = 0;
        self.records.retain(|_, record| {
            let expired = deleted < DELETE_ROWS_MAX && record.expires_at.is_some_and(|end| end < time);
            deleted += usize::from(expired);
            !expired
        });
        deleted
    }

    fn insert_record(&mut self, record: &Record) -> Result<(), StoreError> {
        if self.records.contains_key(&(record.kind, record.id)) {
            return Err(StoreError::Refused("a record that is there already".into()));
        }
        self.put_record(record);
        Ok(())
    }

    fn put_record(&mut self, record: &Record) {
        self.records.insert((record.kind, record.id), record.clone());
    }

    fn destroy_user_key(&mut self, user: UserId) {
        self.user_keys.remove(&user);
        self.records.retain(|_, record| record.user != Some(user));
    }

    pub(super) fn apply(&mut self, write: &SecretWrite) -> Result<(), StoreError> {
        match write {
            SecretWrite::PutUserKey { user, key } => {
                if self.user_keys.contains_key(user) {
                    return Err(StoreError::Refused("a user's key is never replaced".into()));
                }
                self.user_keys.insert(*user, key.clone());
            }
            SecretWrite::DestroyUserKey { user } => self.destroy_user_key(*user),
            SecretWrite::PutPassword { user, hash } => drop(self.passwords.insert(*user, hash.clone())),
            SecretWrite::ReplacePassword { user, old, new } => {
                if let Some(known) =
                    self.passwords.get_mut(user).filter(|known| known.expose() == old.expose())
                {
                    *known = new.clone();
                }
            }
            SecretWrite::RemovePassword { user } => drop(self.passwords.remove(user)),
            SecretWrite::PutCredential { hash, row } => {
                if self.credentials.iter().any(|(known, old)| known == hash || old.id == row.id) {
                    return Err(StoreError::Refused("a session or token that is there already".into()));
                }
                self.credentials.push((hash.clone(), row.clone()));
            }
            SecretWrite::RemoveCredential(CredentialRef::Hash(hash)) => {
                self.credentials.retain(|(known, _)| known != hash);
            }
            SecretWrite::RemoveCredential(CredentialRef::Id(id)) => {
                self.credentials.retain(|(_, row)| row.id != *id)
            }
            SecretWrite::RemoveCredentialsOf { user, kind } => {
                self.credentials
                    .retain(|(_, row)| row.user != *user || kind.is_some_and(|kind| kind != row.kind));
            }
            SecretWrite::TouchCredential { id, at } => {
                for (_, row) in self.credentials.iter_mut().filter(|(_, row)| row.id == *id) {
                    row.last_used = row.last_used.max(Some(*at));
                }
            }
            SecretWrite::PutSetupCode { hash } => self.setup_code = Some(hash.clone()),
            SecretWrite::ClearSetupCode => self.setup_code = None,
            SecretWrite::PutInstallationKeys { tag_key, cursor_key } => {
                if !self.user_keys.is_empty() {
                    return Err(StoreError::Refused("names are tagged with the installation's keys".into()));
                }
                self.tag_key = tag_key.clone();
                self.cursor_key = cursor_key.clone();
            }
            SecretWrite::PutSigningKey { key } => {
                if !self.user_keys.is_empty() {
                    return Err(StoreError::Refused(
                        "checkpoints are signed with the installation's key".into(),
                    ));
                }
                self.signing_key = key.clone();
            }
            SecretWrite::InsertRecord(record) => self.insert_record(record)?,
            SecretWrite::PutRecord(record) => self.put_record(record),
            SecretWrite::RemoveRecord { kind, id } => drop(self.records.remove(&(*kind, *id))),
            SecretWrite::RemoveRecordsOf { kind, user } => {
                self.records.retain(|_, record| record.kind != *kind || record.user != Some(*user));
            }
        }
        Ok(())
    }
}

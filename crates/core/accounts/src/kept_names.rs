//! The names of erased users, which an installation can keep for its audit period.
//!
//! The erasure itself is as without the setting: the user's key is destroyed, and with it their address and every
//! earlier profile. The kept names are one record beside the log, which expires.

use crate::{
    accounts::Accounts,
    profile_encryption::{open, seal},
    sign_in_records::entry::DAY_MICROS,
};
use charter_events::{Profile, Timestamp, UserId};
use charter_policy::UserStatus;
use charter_store::{Record, RecordKind, RecordValue, SecretWrite, StoreError, UserKey};
use std::collections::HashMap;

const KIND: RecordKind = RecordKind::KeptNames;
/// A deletion usually waits 30 days. An erasure that was set for an earlier day is explicit, and keeps no names.
const USUAL_WAIT_DAYS_MIN: i64 = 29;

impl Accounts {
    /// Whether the installation keeps the names of deleted users.
    pub fn keeps_names(&self) -> bool {
        self.config.deleted_name_days > 0
    }

    /// Returns what must be written with a user's erasure to keep their names, if they are to be kept.
    ///
    /// # Errors
    /// [`StoreError`]. The erasure must wait then, because it would destroy the names.
    pub async fn keep_names_of(&self, user: UserId) -> Result<Option<SecretWrite>, StoreError> {
        let policy = self.engine.policy();
        let Some(account) = policy.user(user).filter(|_| self.keeps_names()) else { return Ok(None) };
        let deleted_at = policy.deleted_at(user);
        let usual_from = deleted_at.map(|at| at.saturating_add_micros(USUAL_WAIT_DAYS_MIN * DAY_MICROS));
        let refusal = self.store.record(KIND, user.as_uuid()).await?;
        if account.erase_at < usual_from
            || refusal.is_some_and(|record| Some(record.created_at) >= deleted_at)
        {
            return Ok(None);
        }
        let Some(encrypted) = account.profile else { return Ok(None) };
        let Some(profile) = self.decrypt_profile(user, &encrypted.sealed).await? else { return Ok(None) };
        let names = Profile { email: None, login_name: None, identity: None, ..profile };
        let plain = serde_json::to_vec(&names).ok();
        let sealed = plain.and_then(|plain| seal(&self.key_of_kept_names(user), &[], &plain).ok());
        let sealed =
            sealed.ok_or_else(|| StoreError::unavailable("keeping names", "they can't be encrypted"))?;
        let now = self.engine.time();
        Ok(Some(SecretWrite::PutRecord(Record {
            kind: KIND,
            id: user.as_uuid(),
            user: None,
            created_at: now,
            expires_at: Some(self.end_of_keeping(now)),
            value: RecordValue::new(sealed),
        })))
    }

    /// Erases the kept names of a user now. If the account still awaits its erasure, no names will be kept.
    ///
    /// # Errors
    /// [`StoreError`].
    pub async fn erase_kept_names(&self, user: UserId) -> Result<(), StoreError> {
        let id = user.as_uuid();
        let write = match self.engine.policy().user(user).map(|account| account.status) {
            Some(UserStatus::Erased) => SecretWrite::RemoveRecord { kind: KIND, id },
            // This empty record takes the place of the names, and is destroyed with the user's key.
            _ => SecretWrite::PutRecord(Record {
                kind: KIND,
                id,
                user: Some(user),
                created_at: self.engine.time(),
                expires_at: None,
                value: RecordValue::new(Vec::new()),
            }),
        };
        self.store.write_secrets(&[write]).await
    }

    /// Returns the kept names of those users who are erased.
    ///
    /// # Errors
    /// [`StoreError`].
    pub async fn kept_names(&self, users: &[UserId]) -> Result<HashMap<UserId, Profile>, StoreError> {
        let mut found = HashMap::new();
        if !self.keeps_names() {
            return Ok(found);
        }
        let policy = self.engine.policy();
        let now = self.engine.time();
        let is_erased =
            |user: &&UserId| policy.user(**user).is_some_and(|it| it.status == UserStatus::Erased);
        for &user in users.iter().filter(is_erased) {
            let Some(record) = self.store.record(KIND, user.as_uuid()).await? else { continue };
            // A lower setting hides older names at once.
            if record.expires_at.is_none_or(|end| end.min(self.end_of_keeping(record.created_at)) <= now) {
                continue;
            }
            let plain = open(&self.key_of_kept_names(user), &[], record.value.expose());
            match plain.and_then(|plain| serde_json::from_slice(&plain).ok()) {
                Some(names) => drop(found.insert(user, names)),
                None => tracing::error!(%user, "the kept names of an erased user can't be decrypted"),
            }
        }
        Ok(found)
    }

    fn end_of_keeping(&self, erased_at: Timestamp) -> Timestamp {
        erased_at.saturating_add_micros(i64::from(self.config.deleted_name_days) * DAY_MICROS)
    }

    fn key_of_kept_names(&self, user: UserId) -> UserKey {
        UserKey::new(*self.profile_cipher.purpose_tag("kept names", &user.to_string()).as_bytes())
    }
}

//! A new key as a record of the store. Such a record never changes.

use charter_events::{KeyPurpose, KeyRotated, Offset, Timestamp};
use charter_store::{Fault, FaultKind, Key32, Record, RecordKind, RecordValue, StoreError, WrappingKeys};
use serde::{Deserialize, Serialize};
use uuid::Uuid;
use zeroize::{Zeroize, Zeroizing};

/// What is not secret stays readable without the wrapping key.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct StoredKey {
    pub(super) rotation: KeyRotated,
    pub(super) is_wrapped: bool,
    /// In hexadecimal digits.
    secret: String,
}

impl Drop for StoredKey {
    fn drop(&mut self) {
        self.secret.zeroize();
    }
}

impl StoredKey {
    /// Returns the record of a new key. `None` without random numbers.
    pub(super) fn record(
        rotation: &KeyRotated,
        secret: &Key32,
        wrapping: &WrappingKeys,
        now: Timestamp,
    ) -> Option<Record> {
        let id = record_id(rotation);
        let is_wrapped = wrapping.wraps();
        let secret = if is_wrapped {
            hex::encode(wrapping.wrap(secret.expose(), id.as_bytes())?)
        } else {
            hex::encode(secret.expose())
        };
        let value = serde_json::to_vec(&Self { rotation: rotation.clone(), is_wrapped, secret }).ok()?;
        let value = RecordValue::new(value);
        Some(Record { kind: RecordKind::Key, id, user: None, created_at: now, expires_at: None, value })
    }

    pub(super) fn read(record: &Record) -> Result<Self, StoreError> {
        // The parser's message could quote the key.
        let stored = serde_json::from_slice::<Self>(record.value.expose()).ok();
        let stored = stored.filter(|stored| record_id(&stored.rotation) == record.id);
        let why = || FaultKind::File(format!("the record of the key {} can't be read", record.id));
        stored.ok_or_else(|| Fault::new(Offset::ZERO, why()).into())
    }

    /// Returns `None` if it is wrapped by another key.
    pub(super) fn secret(&self, wrapping: &WrappingKeys) -> Option<Key32> {
        let mut bytes = Zeroizing::new(hex::decode(&self.secret).ok()?);
        if self.is_wrapped {
            bytes = wrapping.unwrapped(&bytes, record_id(&self.rotation).as_bytes())?;
        }
        bytes.as_slice().try_into().ok().map(Key32::new)
    }
}

/// A generation has one id, so the store lets only one of two servers replace the same key.
fn record_id(rotation: &KeyRotated) -> Uuid {
    let purpose = match rotation.key {
        KeyPurpose::AgentAuthority => 1,
        KeyPurpose::LogSigning => 2,
        KeyPurpose::Servers => 3,
        KeyPurpose::Clients => 4,
    };
    Uuid::from_u64_pair(purpose, rotation.generation.into())
}

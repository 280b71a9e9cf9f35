//! All keys that an installation has had, and which of them count.

use super::stored::StoredKey;
use charter_events::{KeyPurpose, LogId, Timestamp};
use charter_store::{
    InstallationSecrets, Key32, Record, RecordKind, RecordQuery, Store, StoreError, WrappingKeys,
};
use charter_transparency::{Signer, origin};
use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;

/// How many replaced keys of one purpose overlap at most. Each makes the handshake of a node longer.
const OVERLAPPING_KEYS_MAX: usize = 8;

/// A key can't be used, because it can't be unwrapped.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("generation {generation} of the key `{}` is wrapped by a key that was not given", purpose.as_str())]
pub struct KeyUnavailable {
    pub purpose: KeyPurpose,
    pub generation: u32,
}

/// Whether a key counts at some time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyState {
    /// It is the newest one.
    Current,
    /// It was replaced, and is accepted until just before this time.
    Overlapping(Timestamp),
    /// It was replaced, and is not accepted.
    Ended,
}

/// One generation of a key.
#[derive(Debug, Clone)]
pub struct InstallationKey {
    pub purpose: KeyPurpose,
    /// 0 for the key that was made with the store.
    pub generation: u32,
    /// `None` for generation 0.
    pub created_at: Option<Timestamp>,
    pub is_wrapped: bool,
    /// The public key, if it signs checkpoints.
    pub verifier_key: Option<String>,
    /// What it is unless its overlap has run out.
    state: KeyState,
    secret: Option<Key32>,
}

impl InstallationKey {
    pub fn state(&self, now: Timestamp) -> KeyState {
        match self.state {
            KeyState::Overlapping(until) if until <= now => KeyState::Ended,
            state => state,
        }
    }

    /// # Errors
    /// [`KeyUnavailable`].
    pub fn secret(&self) -> Result<&Key32, KeyUnavailable> {
        self.secret.as_ref().ok_or(KeyUnavailable { purpose: self.purpose, generation: self.generation })
    }

    /// A later rotation can shorten an overlap, and never prolongs or revives one.
    fn replace(&mut self, overlap_until: Option<Timestamp>) {
        self.state = match (self.state, overlap_until) {
            (KeyState::Current, Some(until)) => KeyState::Overlapping(until),
            (KeyState::Overlapping(before), Some(until)) => KeyState::Overlapping(before.min(until)),
            (KeyState::Ended, _) | (_, None) => KeyState::Ended,
        };
    }
}

/// The generations of one key.
#[derive(Debug, Clone)]
pub struct KeyHistory {
    pub current: InstallationKey,
    /// The oldest first.
    replaced: Vec<InstallationKey>,
}

impl KeyHistory {
    fn original(purpose: KeyPurpose, secret: Option<Key32>) -> Self {
        let current = InstallationKey {
            purpose,
            generation: 0,
            created_at: None,
            is_wrapped: false,
            verifier_key: None,
            state: KeyState::Current,
            secret,
        };
        Self { current, replaced: Vec::new() }
    }

    fn push(&mut self, key: InstallationKey, overlap_until: Option<Timestamp>) {
        self.replaced.push(std::mem::replace(&mut self.current, key));
        for (newer, replaced) in self.replaced.iter_mut().rev().enumerate() {
            replaced.replace(overlap_until.filter(|_| newer < OVERLAPPING_KEYS_MAX));
        }
    }

    /// Returns all generations, the newest first.
    pub fn all(&self) -> impl Iterator<Item = &InstallationKey> {
        std::iter::once(&self.current).chain(self.replaced.iter().rev())
    }

    /// Returns the current key, and then those that overlap with it.
    pub fn accepted(&self, now: Timestamp) -> impl Iterator<Item = &InstallationKey> {
        self.all().take_while(move |key| key.state(now) != KeyState::Ended)
    }
}

/// The keys that can be replaced, as they were stored at one time.
#[derive(Debug, Clone)]
pub struct KeyRing {
    agent_authority: KeyHistory,
    log_signing: KeyHistory,
    servers: KeyHistory,
    clients: KeyHistory,
}

impl KeyRing {
    /// Reads the keys of a store. One that can't be unwrapped fails when it is used.
    ///
    /// # Errors
    /// [`StoreError`].
    pub async fn read(store: &dyn Store, wrapping: &WrappingKeys) -> Result<Self, StoreError> {
        let log_id = store.head().await?.log_id;
        let originals = Self::originals(log_id, &store.installation_secrets().await?);
        originals.with_records(&read_records(store).await?, wrapping)
    }

    /// Reads the keys in the records of a backup. Those of generation 0 can't be used.
    ///
    /// # Errors
    /// [`StoreError::Damaged`].
    pub fn of_records(records: &[Record], wrapping: &WrappingKeys) -> Result<Self, StoreError> {
        let originals = Self {
            agent_authority: KeyHistory::original(KeyPurpose::AgentAuthority, None),
            log_signing: KeyHistory::original(KeyPurpose::LogSigning, None),
            servers: KeyHistory::original(KeyPurpose::Servers, None),
            clients: KeyHistory::original(KeyPurpose::Clients, None),
        };
        originals.with_records(records, wrapping)
    }

    /// Returns the keys of an installation that has never replaced one.
    pub(super) fn originals(log_id: LogId, secrets: &InstallationSecrets) -> Self {
        let mut log_signing = KeyHistory::original(KeyPurpose::LogSigning, secrets.signing_key.clone());
        log_signing.current.verifier_key = secrets.signing_key.as_ref().map(|key| verifier_key(log_id, key));
        let authority = derive(&secrets.tag_key, "charter agent authority");
        Self {
            agent_authority: KeyHistory::original(KeyPurpose::AgentAuthority, authority),
            log_signing,
            servers: KeyHistory::original(KeyPurpose::Servers, derive(&secrets.tag_key, "charter peer key")),
            clients: KeyHistory::original(KeyPurpose::Clients, Some(secrets.cursor_key.clone())),
        }
    }

    pub(super) fn with_records(
        mut self,
        records: &[Record],
        wrapping: &WrappingKeys,
    ) -> Result<Self, StoreError> {
        let mut oldest_first: Vec<&Record> = records.iter().collect();
        oldest_first.sort_by_key(|record| record.id);
        for record in oldest_first {
            let stored = StoredKey::read(record)?;
            let key = InstallationKey {
                purpose: stored.rotation.key,
                generation: stored.rotation.generation,
                created_at: Some(record.created_at),
                is_wrapped: stored.is_wrapped,
                verifier_key: stored.rotation.verifier_key.clone(),
                state: KeyState::Current,
                secret: stored.secret(wrapping),
            };
            let history = match key.purpose {
                KeyPurpose::AgentAuthority => &mut self.agent_authority,
                KeyPurpose::LogSigning => &mut self.log_signing,
                KeyPurpose::Servers => &mut self.servers,
                KeyPurpose::Clients => &mut self.clients,
            };
            history.push(key, stored.rotation.overlap_until);
        }
        Ok(self)
    }

    pub const fn of(&self, purpose: KeyPurpose) -> &KeyHistory {
        match purpose {
            KeyPurpose::AgentAuthority => &self.agent_authority,
            KeyPurpose::LogSigning => &self.log_signing,
            KeyPurpose::Servers => &self.servers,
            KeyPurpose::Clients => &self.clients,
        }
    }

    /// Returns the keys of all purposes that count at a time.
    pub fn accepted(&self, now: Timestamp) -> impl Iterator<Item = &InstallationKey> {
        KeyPurpose::ALL.into_iter().flat_map(move |purpose| self.of(purpose).accepted(now))
    }

    /// Checks that every wrapped key that counts could be unwrapped.
    ///
    /// # Errors
    /// [`KeyUnavailable`].
    pub fn require_unwrapped(&self, now: Timestamp) -> Result<(), KeyUnavailable> {
        self.accepted(now).filter(|key| key.is_wrapped).try_for_each(|key| key.secret().map(drop))
    }
}

pub(super) async fn read_records(store: &dyn Store) -> Result<Vec<Record>, StoreError> {
    let mut query = RecordQuery::of_kind(RecordKind::Key);
    let mut records = Vec::new();
    loop {
        let page = store.records(query).await?;
        let is_last = page.len() < query.rows_max();
        query.before = page.last().map(|record| record.id);
        records.extend(page);
        if is_last {
            return Ok(records);
        }
    }
}

pub(super) fn verifier_key(log_id: LogId, secret: &Key32) -> String {
    Signer::new(&origin(log_id), secret).verifier_key().to_string()
}

fn derive(tag_key: &Key32, purpose: &str) -> Option<Key32> {
    let mac = Hmac::<Sha256>::new_from_slice(tag_key.expose()).ok()?;
    // The first byte is not UTF-8, so the tag of no name can equal the result.
    Some(Key32::new(mac.chain_update(b"\xff").chain_update(purpose).finalize().into_bytes().into()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_events::KeyRotated;

    fn at(second: u32) -> Timestamp {
        Timestamp::from_micros(0).unwrap().plus_seconds(second)
    }

    /// Rotates the key for clients once for each end of an overlap, and returns the generations that count.
    fn accepted_after(overlaps: &[Option<u32>], now: u32) -> Vec<u32> {
        let wrapping = WrappingKeys::default();
        let record = |(overlap, generation): (&Option<u32>, u32)| {
            let rotation = KeyRotated {
                key: KeyPurpose::Clients,
                generation,
                overlap_until: overlap.map(at),
                verifier_key: None,
                replaced_verifier_key: None,
            };
            StoredKey::record(&rotation, &Key32::new([1; 32]), &wrapping, at(0)).unwrap()
        };
        let mut records: Vec<Record> = overlaps.iter().zip(1..).map(record).collect();
        records.reverse();
        let ring = KeyRing::of_records(&records, &wrapping).unwrap();
        ring.of(KeyPurpose::Clients).accepted(at(now)).map(|key| key.generation).collect()
    }

    #[test]
    fn replaced_key_counts_until_the_earliest_end_of_any_later_overlap() {
        assert_eq!(accepted_after(&[], 0), [0]);
        assert_eq!(accepted_after(&[Some(10)], 9), [1, 0]);
        assert_eq!(accepted_after(&[Some(10)], 10), [1]);
        assert_eq!(accepted_after(&[Some(10), Some(20)], 15), [2, 1]);
        assert_eq!(accepted_after(&[Some(20), Some(10)], 15), [2]);
        assert_eq!(accepted_after(&[Some(20), None, Some(20)], 0), [3, 2]);
        assert_eq!(accepted_after(&[Some(20); 20], 0).len(), 1 + OVERLAPPING_KEYS_MAX);
    }
}

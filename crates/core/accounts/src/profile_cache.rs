//! The cache of decrypted profiles.
//!
//! An entry is valid only while the policy holds the encrypted profile it came from, so a change or an erasure on any
//! server invalidates it.

use crate::{cache::Cache, name_index::NameIndex};
use charter_events::{Profile, Sealed, UserId};
use std::sync::Arc;

/// The cache drops its older half when it is full, so this keeps the profiles of an application's million users. A
/// profile is cached only once a response has named its user.
const PROFILES_MAX: usize = 2_000_000;

pub(crate) struct ProfileCache {
    pub(crate) decrypted: Cache<UserId, (Sealed, Arc<Profile>)>,
    /// The index in which users are searched by name.
    pub(crate) name_index: NameIndex,
}

impl ProfileCache {
    pub(crate) fn new() -> Self {
        Self { decrypted: Cache::new(PROFILES_MAX), name_index: NameIndex::default() }
    }

    pub(crate) fn cached(&self, user: UserId, encrypted: &Sealed) -> Option<Arc<Profile>> {
        // The policy usually holds the very same bytes, and comparing their addresses reads no further memory.
        let is_current =
            |source: &Sealed| std::ptr::eq(source.as_bytes(), encrypted.as_bytes()) || source == encrypted;
        self.decrypted.read(&user, |(source, profile)| is_current(source).then(|| Arc::clone(profile)))?
    }

    pub(crate) fn evict(&self, user: UserId) {
        self.decrypted.remove(&user);
        self.name_index.remove(user);
    }
}

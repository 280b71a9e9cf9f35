//! The cache of decrypted profiles.
//!
//! An entry is valid only while the policy holds the encrypted profile it came from, so a change or an erasure on any
//! server invalidates it.

use crate::{cache::Cache, name_index::NameIndex};
use charter_events::{Profile, Sealed, UserId};
use std::sync::Arc;

const PROFILES_MAX: usize = 50_000;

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
        self.decrypted.get(&user).filter(|(source, _)| source == encrypted).map(|(_, profile)| profile)
    }

    pub(crate) fn evict(&self, user: UserId) {
        self.decrypted.remove(&user);
        self.name_index.remove(user);
    }
}

//! What tests of the whole control plane need to see of this crate. It is not compiled into the product.

use crate::{
    accounts::Accounts,
    error::IdentityError,
    secret::{SecretText, new_secret},
};
use charter_events::{Profile, SealedProfile, UserId};
use charter_store::{SecretHash, SecretWrite};
use std::sync::atomic::Ordering;

impl Accounts {
    /// Creates a bearer secret and its hash.
    pub fn new_secret(prefix: &str) -> Option<(SecretText, SecretHash)> {
        new_secret(prefix)
    }

    /// Returns how many passwords were hashed or compared.
    pub fn password_hash_count(&self) -> usize {
        self.passwords.hash_count.load(Ordering::SeqCst)
    }

    /// Returns what would be submitted to the writer for a new account.
    ///
    /// # Errors
    /// If the profile is invalid.
    pub fn prepare_for_tests(
        &self,
        profile: &Profile,
    ) -> Result<(SealedProfile, SecretWrite), IdentityError> {
        self.prepare_user(profile).map(|prepared| (prepared.profile, prepared.key))
    }

    /// Whether a user's profile is in memory.
    pub fn is_profile_cached(&self, user: UserId) -> bool {
        self.profiles.decrypted.get(&user).is_some()
    }

    /// Locks the index of names until the result is dropped.
    pub fn lock_name_index(&self) -> impl Sized {
        self.profiles.name_index.lock()
    }
}

//! Decrypted profiles, for display. They are decrypted on request and cached in memory.

use crate::{accounts::Accounts, name_index::encrypted_profile_of};
use charter_events::{Profile, Sealed, UserId};
use charter_policy::Policy;
use charter_store::{StoreError, causes};
use std::{collections::HashMap, sync::Arc};

impl Accounts {
    /// A user's profile. None when the user is unknown or erased, or the store is unreachable.
    pub async fn profile(&self, user: UserId) -> Option<Profile> {
        self.profiles(&[user]).await.remove(&user)
    }

    /// Decrypts a current or an earlier profile of a user. None when their key is destroyed or does not fit.
    pub(crate) async fn decrypt_profile(
        &self,
        user: UserId,
        encrypted: &Sealed,
    ) -> Result<Option<Profile>, StoreError> {
        let key = self.store.user_key(user).await?;
        Ok(key.and_then(|key| self.profile_cipher.decrypt(user, &key, encrypted)))
    }

    /// The profiles of several users. Unknown and erased users are left out.
    pub async fn profiles(&self, users: &[UserId]) -> HashMap<UserId, Profile> {
        let policy = self.engine.policy();
        let mut found = HashMap::with_capacity(users.len());
        let mut missing = Vec::new();
        for user in users {
            let Some(encrypted) = encrypted_profile_of(&policy, *user) else { continue };
            match self.profiles.cached(*user, encrypted) {
                Some(profile) => drop(found.insert(*user, (*profile).clone())),
                None => missing.push(*user),
            }
        }
        for users in missing.chunks(charter_store::SECRET_WRITES_MAX) {
            self.decrypt_profiles(&policy, users, &mut found).await;
        }
        found
    }

    async fn decrypt_profiles(
        &self,
        policy: &Policy,
        users: &[UserId],
        found: &mut HashMap<UserId, Profile>,
    ) {
        let keys = match self.store.user_keys(users).await {
            Ok(keys) => keys,
            Err(error) => return tracing::error!(error = %causes(&error), "the names of users can't be read"),
        };
        for (user, key) in keys {
            let Some(encrypted) = encrypted_profile_of(policy, user) else { continue };
            match self.profile_cipher.decrypt(user, &key, encrypted) {
                Some(profile) => {
                    self.profiles.decrypted.insert(user, (encrypted.clone(), Arc::new(profile.clone())));
                    // The user may have been erased meanwhile. No later read would find and remove the entry, so it
                    // would stay in memory.
                    if encrypted_profile_of(&self.engine.policy(), user).is_none() {
                        self.profiles.evict(user);
                    }
                    found.insert(user, profile);
                }
                None => tracing::error!(%user, "a profile can't be decrypted with its user's key"),
            }
        }
    }
}

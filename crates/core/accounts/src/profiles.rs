//! Decrypted profiles, for display. They are decrypted on request and cached in memory.

use crate::{accounts::Accounts, name_index::encrypted_profile_of};
use charter_engine::Preview;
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
        let shared = self.shared_profiles(users).await;
        shared.into_iter().map(|(user, profile)| (user, Arc::unwrap_or_clone(profile))).collect()
    }

    /// Like [`Self::profiles`], without a copy of each profile.
    pub async fn shared_profiles(&self, users: &[UserId]) -> HashMap<UserId, Arc<Profile>> {
        let mut found = HashMap::with_capacity(users.len());
        if let Err(error) = self.find_profiles(users, &mut found).await {
            tracing::error!(error = %causes(&error), "the names of users can't be read");
        }
        found
    }

    /// Returns the profiles of the users whom a previewed command would create.
    pub fn profiles_of_new_users(&self, preview: &Preview) -> HashMap<UserId, Arc<Profile>> {
        let profiles = preview.new_user_keys.iter().filter_map(|(user, key)| {
            let encrypted = encrypted_profile_of(&preview.after, *user)?;
            Some((*user, Arc::new(self.profile_cipher.decrypt(*user, key, encrypted)?)))
        });
        profiles.collect()
    }

    /// Brings profiles into the cache, for a caller that must fail rather than show users without their names.
    ///
    /// # Errors
    /// If the users' keys can't be read.
    pub async fn load_profiles(&self, users: &[UserId]) -> Result<(), StoreError> {
        self.find_profiles(users, &mut HashMap::new()).await
    }

    async fn find_profiles(
        &self,
        users: &[UserId],
        found: &mut HashMap<UserId, Arc<Profile>>,
    ) -> Result<(), StoreError> {
        let policy = self.engine.policy();
        let mut missing = Vec::new();
        // Read the policy in a loop of its own, so that the processor can overlap its cache misses.
        let with_profile =
            users.iter().filter_map(|user| Some((*user, encrypted_profile_of(&policy, *user)?)));
        for (user, encrypted) in with_profile.collect::<Vec<_>>() {
            match self.profiles.cached(user, encrypted) {
                Some(profile) => drop(found.insert(user, profile)),
                None => missing.push(user),
            }
        }
        for users in missing.chunks(charter_store::SECRET_WRITES_MAX) {
            self.decrypt_profiles(&policy, users, found).await?;
        }
        Ok(())
    }

    async fn decrypt_profiles(
        &self,
        policy: &Policy,
        users: &[UserId],
        found: &mut HashMap<UserId, Arc<Profile>>,
    ) -> Result<(), StoreError> {
        for (user, key) in self.store.user_keys(users).await? {
            let Some(encrypted) = encrypted_profile_of(policy, user) else { continue };
            match self.profile_cipher.decrypt(user, &key, encrypted).map(Arc::new) {
                Some(profile) => {
                    self.profiles.decrypted.insert(user, (encrypted.clone(), Arc::clone(&profile)));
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
        Ok(())
    }
}

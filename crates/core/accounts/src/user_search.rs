//! Searches and sorts users, with the index of their names.

use crate::{
    accounts::Accounts,
    name_index::{IndexedUser, encrypted_profile_of},
};
use charter_events::{Profile, UserId, UserKind, unicode::search_key};
use charter_policy::{Policy, UserStatus, UserView};
use charter_store::{SECRET_WRITES_MAX, StoreError, UserKey};
use std::{collections::HashMap, sync::Arc};

/// The number of users up to which they can be searched and sorted by name.
pub const NAMED_USERS_MAX: usize = 200_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UserOrder {
    /// By the creation of the account.
    Created,
    /// By the last change of the account.
    Changed,
    /// By display name or, without one, by username, in lower case. Erased users have neither and come last.
    Name,
}

/// Selects and orders users.
#[derive(Debug, Clone, Copy)]
pub struct UserQuery<'a> {
    /// A text that one of their names, their e-mail address or their external id contains, in any case.
    pub search: Option<&'a str>,
    pub kind: Option<UserKind>,
    pub status: Option<UserStatus>,
    pub order: UserOrder,
    pub descending: bool,
}

/// Why users could not be searched or sorted by name.
#[derive(Debug, thiserror::Error)]
pub enum NameSearchError {
    /// There are more users than the index may hold.
    #[error("there are {users} users, and at most {NAMED_USERS_MAX} can be searched or sorted by name")]
    TooMany { users: usize },
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Runs work that takes long with many users on a blocking thread.
async fn spawn_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, NameSearchError> {
    let cancelled = |error| NameSearchError::Store(StoreError::unavailable("searching users", error));
    tokio::task::spawn_blocking(work).await.map_err(cancelled)
}

impl Accounts {
    /// Finds the users of a policy that a query selects, in its order. Names are the current ones, even for a
    /// historical policy, so erased users have none.
    ///
    /// # Errors
    /// [`NameSearchError::TooMany`] when names are needed and there are too many; [`NameSearchError::Store`].
    pub async fn find_users(
        self: &Arc<Self>,
        policy: &Arc<Policy>,
        query: UserQuery<'_>,
    ) -> Result<Vec<UserId>, NameSearchError> {
        let named = query.search.is_some() || query.order == UserOrder::Name;
        let names = if named { self.indexed_users(policy).await? } else { HashMap::new() };
        let search = query.search.map(search_key);
        let UserQuery { kind, status, order, descending, .. } = query;
        let policy = Arc::clone(policy);
        let found = move || {
            let fits = |user: &UserView<'_>| {
                kind.is_none_or(|kind| user.kind == kind)
                    && status.is_none_or(|status| user.status == status)
                    && search
                        .as_ref()
                        .is_none_or(|text| names.get(&user.id).is_some_and(|entry| entry.text.contains(text)))
            };
            let mut found: Vec<UserView<'_>> = policy.users().filter(fits).collect();
            match order {
                UserOrder::Created => {}
                UserOrder::Changed => found.sort_by_key(|user| (user.changed_at, user.position)),
                UserOrder::Name => {
                    let name = |user: &UserView<'_>| names.get(&user.id).map(|entry| entry.name.as_str());
                    found.sort_by(|one, other| {
                        let first = name(one);
                        let second = name(other);
                        let named = second.is_some().cmp(&first.is_some());
                        named.then(first.cmp(&second)).then(one.position.cmp(&other.position))
                    });
                }
            }
            if descending {
                found.reverse();
            }
            found.iter().map(|user| user.id).collect()
        };
        spawn_blocking(found).await
    }

    /// Finds users who can be given access, by their username or display name. Addresses and ids are not searched, so
    /// that a caller can't find out what the result does not show. An equal username comes first.
    ///
    /// # Errors
    /// [`NameSearchError`].
    pub async fn suggest_users(
        self: &Arc<Self>,
        policy: &Arc<Policy>,
        text: &str,
        users_max: usize,
    ) -> Result<Vec<UserId>, NameSearchError> {
        let names = self.indexed_users(policy).await?;
        let text = search_key(text);
        let policy = Arc::clone(policy);
        spawn_blocking(move || {
            let present =
                policy.users().filter(|user| matches!(user.status, UserStatus::Active | UserStatus::Invited));
            let mut found: Vec<_> = present
                .filter(|user| policy.integration_of_user(user.id).is_none())
                .filter_map(|user| {
                    let entry = names.get(&user.id)?;
                    let username = entry.profile.username.as_str();
                    (entry.name.contains(&text) || username.contains(&text)).then_some((
                        username != text,
                        &entry.name,
                        user.id,
                    ))
                })
                .collect();
            found.sort_unstable();
            found.into_iter().take(users_max).map(|(.., user)| user).collect()
        })
        .await
    }

    /// The current profiles of all users in a policy. Erased users have none.
    ///
    /// # Errors
    /// [`NameSearchError`].
    pub async fn all_profiles(
        self: &Arc<Self>,
        policy: &Arc<Policy>,
    ) -> Result<HashMap<UserId, Arc<Profile>>, NameSearchError> {
        let names = self.indexed_users(policy).await?;
        let profiles =
            move || names.into_iter().map(|(user, entry)| (user, Arc::clone(&entry.profile))).collect();
        spawn_blocking(profiles).await
    }

    async fn indexed_users(
        self: &Arc<Self>,
        policy: &Arc<Policy>,
    ) -> Result<HashMap<UserId, Arc<IndexedUser>>, NameSearchError> {
        let _one = self.profiles.name_index.decrypting.lock().await;
        let accounts = self.clone();
        let shared_policy = Arc::clone(policy);
        let missing = spawn_blocking(move || {
            let users = shared_policy.users().filter(|user| user.profile.is_some()).count();
            let fits = users <= NAMED_USERS_MAX;
            if fits {
                Ok(accounts.profiles.name_index.find_missing(&shared_policy))
            } else {
                Err(NameSearchError::TooMany { users })
            }
        });
        for users in missing.await??.chunks(SECRET_WRITES_MAX) {
            let keys = self.store.user_keys(users).await?;
            let accounts = self.clone();
            let shared_policy = Arc::clone(policy);
            spawn_blocking(move || {
                keys.into_iter().for_each(|(user, key)| accounts.index_user(&shared_policy, user, &key))
            })
            .await?;
        }
        let accounts = self.clone();
        let shared_policy = Arc::clone(policy);
        spawn_blocking(move || accounts.profiles.name_index.entries_of(&shared_policy)).await
    }

    fn index_user(&self, policy: &Policy, user: UserId, key: &UserKey) {
        let index = &self.profiles.name_index;
        let Some(encrypted) = encrypted_profile_of(policy, user) else { return };
        match self.profile_cipher.decrypt(user, key, encrypted) {
            Some(profile) => index.insert(user, encrypted, &profile),
            None => tracing::error!(%user, "a profile can't be decrypted with its user's key"),
        }
        // The user may have been erased meanwhile, and nothing else would remove the entry.
        if encrypted_profile_of(&self.engine.policy(), user).is_none() {
            index.remove(user);
        }
    }
}

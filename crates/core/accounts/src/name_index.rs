//! The index for searching users by name. Names are encrypted in the log and in every table, so it is in memory only.
//! Each profile is decrypted once, stays in the index while the policy holds the same encrypted profile, and is removed
//! when its user is erased.
//!
//! The index is never written to disk.

use charter_events::{Profile, Sealed, UserId, unicode::search_key};
use charter_policy::Policy;
use std::{
    collections::HashMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

/// How many users are processed at once under the lock, so that an erasure waits no longer for it.
pub(crate) const USERS_PER_LOCK_MAX: usize = 1_000;

/// The profile of a user, prepared for searching and sorting.
pub(crate) struct IndexedUser {
    /// All searchable values, one a line, in lower case.
    pub(crate) text: String,
    /// The name by which the user is sorted, in lower case.
    pub(crate) name: String,
    pub(crate) profile: Arc<Profile>,
}

impl IndexedUser {
    pub(crate) fn new(profile: &Profile) -> Self {
        let username = profile.username.to_string();
        let display_name = profile.display_name.as_ref().map(ToString::to_string);
        let external_id = profile.external_id.as_ref().map(ToString::to_string);
        let rest = [&display_name, &profile.email, &profile.login_name, &external_id];
        let lines: Vec<&str> = std::iter::once(username.as_str())
            .chain(rest.into_iter().flatten().map(String::as_str))
            .collect();
        let name = search_key(display_name.as_deref().unwrap_or(&username));
        Self { text: search_key(&lines.join("\n")), name, profile: Arc::new(profile.clone()) }
    }
}

pub(crate) type Entries = HashMap<UserId, (Sealed, Arc<IndexedUser>)>;

/// The profiles of all users, from the first search on.
#[derive(Default)]
pub(crate) struct NameIndex {
    pub(crate) entries: Mutex<Entries>,
    /// Held while profiles are decrypted, so that concurrent searches don't repeat the work.
    pub(crate) decrypting: tokio::sync::Mutex<()>,
}

impl NameIndex {
    /// Removes a user at once.
    pub(crate) fn remove(&self, user: UserId) {
        self.lock().remove(&user);
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, Entries> {
        self.entries.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Removes outdated entries, and finds the users without an entry.
    pub(crate) fn find_missing(&self, policy: &Policy) -> Vec<UserId> {
        let known: Vec<UserId> = self.lock().keys().copied().collect();
        for users in known.chunks(USERS_PER_LOCK_MAX) {
            let mut entries = self.lock();
            for user in users {
                let is_current = entries
                    .get(user)
                    .is_some_and(|(source, _)| encrypted_profile_of(policy, *user) == Some(source));
                if !is_current {
                    entries.remove(user);
                }
            }
        }
        let mut missing = Vec::new();
        for users in encrypted_profiles(policy).chunks(USERS_PER_LOCK_MAX) {
            let entries = self.lock();
            missing.extend(users.iter().map(|(user, _)| *user).filter(|user| !entries.contains_key(user)));
        }
        missing
    }

    pub(crate) fn insert(&self, user: UserId, encrypted: &Sealed, profile: &Profile) {
        self.lock().insert(user, (encrypted.clone(), Arc::new(IndexedUser::new(profile))));
    }

    /// The entries of all users in a policy.
    pub(crate) fn entries_of(&self, policy: &Policy) -> HashMap<UserId, Arc<IndexedUser>> {
        let mut found = HashMap::new();
        for users in encrypted_profiles(policy).chunks(USERS_PER_LOCK_MAX) {
            let entries = self.lock();
            let known = |(user, encrypted): &(UserId, &Sealed)| {
                let (source, entry) = entries.get(user)?;
                (source == *encrypted).then(|| (*user, Arc::clone(entry)))
            };
            found.extend(users.iter().filter_map(known));
        }
        found
    }
}

/// The users with a profile, and its encrypted form.
pub(crate) fn encrypted_profiles(policy: &Policy) -> Vec<(UserId, &Sealed)> {
    policy.users().filter_map(|user| Some((user.id, &user.profile?.sealed))).collect()
}

pub(crate) fn encrypted_profile_of(policy: &Policy, user: UserId) -> Option<&Sealed> {
    policy.user(user)?.profile.map(|profile| &profile.sealed)
}

//! Finds a user by id or by one of their names. Names are compared by their tags, so nothing is decrypted.

use crate::accounts::Accounts;
use charter_events::{
    Identity, NameTag, ObjectId, SealedProfile, UserId,
    reference::{REFERENCE_BYTES_MAX, parse_id},
    unicode::{composed, decomposed},
};
use charter_policy::{PastName, Policy};

/// Whether a reference is an id, and not a name.
pub fn is_id(text: &str) -> bool {
    parse_id(text).is_some()
}

impl Accounts {
    /// Finds a user by id, username or external id. Erased users are found by id only.
    pub fn resolve_user(&self, policy: &Policy, text: &str) -> Option<UserId> {
        if text.len() > REFERENCE_BYTES_MAX {
            return None;
        }
        if let Some(user) = parse_id(text).and_then(|id| policy.user(UserId::new(id))) {
            return Some(user.id);
        }
        let tag = self.profile_cipher.tag(text);
        let id = policy.user_by_tag(&tag)?;
        let profile = policy.user(id)?.profile?;
        (profile.username == tag || profile.external_id == Some(tag)).then_some(id)
    }

    /// Finds a user by username only, not by id or external id.
    pub fn user_by_username(&self, policy: &Policy, username: &str) -> Option<UserId> {
        let tag = self.profile_cipher.tag(username);
        let id = policy.user_by_tag(&tag)?;
        (policy.user(id)?.profile?.username == tag).then_some(id)
    }

    /// Finds a user by the name they sign in with, in any case: their login name or, without one, their username.
    pub fn user_by_login_name(&self, policy: &Policy, name: &str) -> Option<UserId> {
        self.users_by_spelling(policy, name)
            .find(|(_, names, tag)| names.login_name.unwrap_or(names.username) == *tag)
            .map(|(id, ..)| id)
    }

    /// Finds the users who have a name in any case and Unicode form, each with the tag that matched. New login names
    /// are stored composed, but earlier builds stored them as they came.
    pub(crate) fn users_by_spelling<'a>(
        &self,
        policy: &'a Policy,
        name: &str,
    ) -> impl Iterator<Item = (UserId, &'a SealedProfile, NameTag)> + use<'a> {
        let tags =
            [name, &composed(name), &decomposed(name)].map(|form| self.profile_cipher.login_name_tag(form));
        tags.into_iter().filter_map(|tag| {
            let user = policy.user(policy.user_by_tag(&tag)?)?;
            Some((user.id, user.profile?, tag))
        })
    }

    /// Finds a user by external id only.
    pub fn user_by_external_id(&self, policy: &Policy, external_id: &str) -> Option<UserId> {
        let tag = self.profile_cipher.tag(external_id);
        let id = policy.user_by_tag(&tag)?;
        (policy.user(id)?.profile?.external_id == Some(tag)).then_some(id)
    }

    /// Finds the user who is linked to an identity at a provider. Names, e-mail addresses and ids are never compared
    /// with the identity.
    pub fn user_by_identity(&self, policy: &Policy, identity: &Identity) -> Option<UserId> {
        let tag = self.profile_cipher.identity_tag(identity);
        let id = policy.user_by_tag(&tag)?;
        (policy.user(id)?.profile?.identity == Some(tag)).then_some(id)
    }

    /// Returns the tag of a user's name in a cluster. No user can produce another's, and so test a guess of their name.
    pub fn cluster_name_tag(&self, cluster: ObjectId, user: UserId, name: &str) -> NameTag {
        self.profile_cipher.purpose_tag("cluster", &format!("{cluster}\0{user}\0{name}"))
    }

    /// Returns the tags with which [`Policy::holder_of_name`] finds a user.
    pub fn name_tags(&self, policy: &Policy, text: &str) -> Vec<NameTag> {
        self.profile_cipher.name_tags(policy, text)
    }

    /// Finds the user who had a name at an earlier version, or else the name's latest holder if they existed then.
    /// Users who were erased since are found only by id, as everywhere.
    pub fn resolve_historical_user(&self, historical: &Policy, text: &str) -> Option<UserId> {
        let newest = self.engine.policy();
        let name = PastName::User { text, tags: &self.name_tags(&newest, text), kept: &[] };
        let holder = newest.holder_of_name(name, Some(historical.version()..=historical.version())).ok()?;
        Some(historical.user(UserId::new(holder.id))?.id)
    }
}

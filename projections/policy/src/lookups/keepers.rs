//! Who can act as whom. A keeper is another user who has opened an account. Every rule about the people behind an
//! account asks these queries.

use crate::{
    Caller, Policy, RequiredDuration,
    containers::index::UserIx,
    state::keepers::{Openers, Opening},
};
use charter_events::{Actor, CorePermission, Pattern, Reach, Scope, Timestamp, UserId, UserKind};
use std::collections::BTreeSet;

impl Policy {
    /// Returns the other users who may be able to act as a user: all who have opened the account since its last
    /// handover, and the issuers of its valid tokens.
    pub fn keepers(&self, user: UserId, now: Timestamp) -> BTreeSet<UserId> {
        let valid_tokens = self.tokens_of(user).filter(|token| token.expires_at.is_none_or(|end| now < end));
        let issuers = valid_tokens.filter_map(|token| token.made_by);
        self.lasting_keepers(user).chain(issuers).collect()
    }

    /// Returns the keepers whom only a handover or an acceptance removes.
    pub(super) fn lasting_keepers(&self, user: UserId) -> impl Iterator<Item = UserId> {
        let keepers = self.openers(user).into_iter().flat_map(|openers| openers.keepers.iter());
        keepers.map(|keeper| self.user_id(keeper.user))
    }

    /// Whether a user may keep privileged accounts: they are a permanent administrator, or permanently hold
    /// `core.user.vouch`.
    pub fn is_trusted(&self, user: UserId, now: Timestamp) -> bool {
        let permanently = RequiredDuration::Until(None);
        let vouch = [Pattern::from(CorePermission::UserVouch)];
        self.require_held(&Caller::of(user), &vouch, Scope::Global, Reach::ALL, permanently, now).is_ok()
    }

    /// Whether a keeper is trusted, and has not [opened the account unvouched](Self::has_opened_unvouched).
    pub fn is_trusted_keeper(&self, keeper: UserId, account: UserId, now: Timestamp) -> bool {
        !self.has_opened_unvouched(keeper, account) && self.is_trusted(keeper, now)
    }

    /// Whether a keeper opened an account with a token or session that could not have opened a privileged account.
    /// Another person may hold that credential, so the trust in the keeper does not extend to the account.
    pub fn has_opened_unvouched(&self, keeper: UserId, account: UserId) -> bool {
        self.opening(keeper, account) == Some(Opening::Unvouched)
    }

    /// Whether a user is a keeper only because they created or invited the account as a permanent administrator, or
    /// accepted it. Tokens are not considered.
    pub fn has_only_created(&self, keeper: UserId, account: UserId) -> bool {
        self.opening(keeper, account) == Some(Opening::Creation)
    }

    /// Whether a user created a person's account, and the account has never had a password or an identity.
    pub fn is_unused_creation_of(&self, creator: UserId, account: UserId) -> bool {
        self.openers(account).is_some_and(|openers| openers.is_unused)
            && self.account_created_by(account) == Some(creator)
    }

    /// Returns the user who created or first invited an account, even if they are no longer its keeper.
    pub fn account_created_by(&self, user: UserId) -> Option<UserId> {
        self.opener(user, |openers| openers.creator)
    }

    /// Whether a directory created an account, or gave the account its external id. A directory that sends no external
    /// ids is known by the login names of its accounts.
    #[doc(hidden)]
    pub fn is_directory_of(&self, directory: UserId, account: UserId) -> bool {
        let is_service = self.user(directory).is_some_and(|user| user.kind == UserKind::Service);
        let has_login_name = self.user(account).and_then(|user| user.profile?.login_name).is_some();
        let sources = [self.account_created_by(account), self.opener(account, |openers| openers.external_id)];
        sources.contains(&Some(directory)) && (self.is_directory(directory) || (is_service && has_login_name))
    }

    /// Returns the keepers of an account who are not trusted.
    pub fn untrusted_keepers(&self, user: UserId, now: Timestamp) -> impl Iterator<Item = UserId> {
        self.keepers(user, now).into_iter().filter(move |keeper| !self.is_trusted_keeper(*keeper, user, now))
    }

    /// Whether all keepers of an account are trusted. Only such an account gains a privileged permission.
    pub fn is_confirmed(&self, user: UserId, now: Timestamp) -> bool {
        self.untrusted_keepers(user, now).next().is_none()
    }

    /// Whether two accounts count as one person: they are the same, or one is an untrusted keeper of the other.
    pub fn count_as_one(&self, one: UserId, other: UserId, now: Timestamp) -> bool {
        one == other || self.may_be_behind(one, other, now) || self.may_be_behind(other, one, now)
    }

    /// Whether one untrusted person may be able to act both as a keeper and as the account. If the keeper is trusted,
    /// that person is the holder of a limited token which opened the account.
    pub fn may_be_behind(&self, keeper: UserId, account: UserId, now: Timestamp) -> bool {
        let has_limited_token = || {
            self.tokens_of(keeper)
                .any(|token| token.mask.is_some() && token.expires_at.is_none_or(|end| now < end))
        };
        (self.has_opened_unvouched(keeper, account) && has_limited_token())
            || (self.keepers(account, now).contains(&keeper) && !self.is_trusted(keeper, now))
    }

    /// Returns the accounts that a user keeps, the oldest first. It reads all accounts.
    pub fn accounts_kept_by(&self, keeper: UserId, now: Timestamp) -> impl Iterator<Item = UserId> {
        self.users().map(|user| user.id).filter(move |user| self.keepers(*user, now).contains(&keeper))
    }

    /// Whether a privileged account has a temporary password from a user who is not trusted. It does not sign in.
    pub fn has_untrusted_password(&self, user: UserId, now: Timestamp) -> bool {
        self.password_set_by(user).is_some_and(|setter| !self.is_trusted_keeper(setter, user, now))
            && self.is_privileged(user, now)
    }

    /// Returns the other user who linked a user to their current identity at a provider.
    pub fn identity_set_by(&self, user: UserId) -> Option<UserId> {
        self.opener(user, |openers| openers.identity)
    }

    /// Returns the other user who set the address that one-time links are sent to, if there is one.
    pub fn address_set_by(&self, user: UserId) -> Option<UserId> {
        self.opener(user, |openers| openers.address)
    }

    /// Returns the other user who had a user's pending one-time links made, if there is one.
    pub fn links_made_by(&self, user: UserId) -> Option<UserId> {
        self.opener(user, |openers| openers.link.map(|maker| maker.user))
    }

    /// Returns the other user who set a user's password, if the user has not replaced it.
    pub fn password_set_by(&self, user: UserId) -> Option<UserId> {
        self.opener(user, |openers| openers.password)
    }

    pub(crate) fn acting_user_ix(&self, actor: &Actor) -> Option<UserIx> {
        match actor {
            Actor::User(id) | Actor::Service(id) => self.user_ix(*id),
            Actor::Module(_) | Actor::System => None,
        }
    }

    fn opening(&self, keeper: UserId, account: UserId) -> Option<Opening> {
        self.openers(account)?.opening_by(self.user_ix(keeper)?)
    }

    fn opener(&self, user: UserId, of: impl FnOnce(&Openers) -> Option<UserIx>) -> Option<UserId> {
        of(self.openers(user)?).map(|opener| self.user_id(opener))
    }

    fn openers(&self, user: UserId) -> Option<&Openers> {
        Some(&self.users.get(self.user_ix(user)?)?.openers)
    }
}

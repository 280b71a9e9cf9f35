//! Who can act as whom. A keeper is another user who has opened an account. Every rule about the people behind an
//! account asks these queries.

use crate::{Caller, Policy, RequiredDuration, containers::index::UserIx, state::keepers::Openers};
use charter_events::{Actor, CorePermission, Pattern, Reach, Scope, Timestamp, UserId, UserProfileChanged};
use std::collections::BTreeSet;

impl Policy {
    /// Returns the other users who may be able to act as a user: all who have opened the account since its last
    /// handover, and the issuers of its valid tokens.
    pub fn keepers(&self, user: UserId, now: Timestamp) -> BTreeSet<UserId> {
        let valid_tokens = self.tokens_of(user).filter(|token| token.expires_at.is_none_or(|end| now < end));
        let issuers = valid_tokens.filter_map(|token| token.made_by);
        self.lasting_keepers(user).chain(issuers).collect()
    }

    /// Returns the keepers whom only a handover removes.
    pub(super) fn lasting_keepers(&self, user: UserId) -> impl Iterator<Item = UserId> {
        let keepers = self.openers(user).into_iter().flat_map(|openers| openers.keepers.iter());
        keepers.map(|keeper| self.user_id(*keeper))
    }

    /// Whether a user may keep privileged accounts: they are a permanent administrator, or permanently hold
    /// `core.user.vouch`.
    pub fn is_trusted(&self, user: UserId, now: Timestamp) -> bool {
        let permanently = RequiredDuration::Until(None);
        let vouch = [Pattern::from(CorePermission::UserVouch)];
        self.require_held(&Caller::of(user), &vouch, Scope::Global, Reach::ALL, permanently, now).is_ok()
    }

    /// Returns the keepers of an account who are not trusted.
    pub fn untrusted_keepers(&self, user: UserId, now: Timestamp) -> impl Iterator<Item = UserId> {
        self.keepers(user, now).into_iter().filter(move |keeper| !self.is_trusted(*keeper, now))
    }

    /// Whether all keepers of an account are trusted. Only such an account gains a privileged permission.
    pub fn is_confirmed(&self, user: UserId, now: Timestamp) -> bool {
        self.untrusted_keepers(user, now).next().is_none()
    }

    /// Whether two accounts count as one person: they are the same, or one is an untrusted keeper of the other.
    pub fn count_as_one(&self, one: UserId, other: UserId, now: Timestamp) -> bool {
        let keeps =
            |keeper, account| self.keepers(account, now).contains(&keeper) && !self.is_trusted(keeper, now);
        one == other || keeps(one, other) || keeps(other, one)
    }

    /// Returns the accounts that a user keeps, the oldest first. It reads all accounts.
    pub fn accounts_kept_by(&self, keeper: UserId, now: Timestamp) -> impl Iterator<Item = UserId> {
        self.users().map(|user| user.id).filter(move |user| self.keepers(*user, now).contains(&keeper))
    }

    /// Whether a change by another user would leave no earlier way into an account: it sets the address and the
    /// identity together, while the account has no password, token or factor.
    pub fn is_handover(&self, change: &UserProfileChanged) -> bool {
        change.sets_address_and_identity()
            && self.user(change.user).is_some_and(|user| !user.has_password)
            && self.tokens_of(change.user).next().is_none()
            && !self.has_factor(change.user)
    }

    /// Whether an actor hands an account over with this change. Ask the policy just before the event, because the
    /// earlier events of the same command end the account's credentials.
    pub fn is_handover_by(&self, actor: &Actor, change: &UserProfileChanged) -> bool {
        let (Actor::User(user) | Actor::Service(user)) = actor else { return false };
        *user != change.user && self.user_ix(*user).is_some() && self.is_handover(change)
    }

    /// Whether a privileged account has a temporary password from a user who is not trusted. It does not sign in.
    pub fn has_untrusted_password(&self, user: UserId, now: Timestamp) -> bool {
        self.password_set_by(user).is_some_and(|setter| !self.is_trusted(setter, now))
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
        self.opener(user, |openers| openers.link)
    }

    /// Returns the other user who set a user's password, if the user has not replaced it.
    pub fn password_set_by(&self, user: UserId) -> Option<UserId> {
        self.opener(user, |openers| openers.password)
    }

    fn opener(&self, user: UserId, of: impl FnOnce(&Openers) -> Option<UserIx>) -> Option<UserId> {
        of(self.openers(user)?).map(|opener| self.user_id(opener))
    }

    fn openers(&self, user: UserId) -> Option<&Openers> {
        Some(&self.users.get(self.user_ix(user)?)?.openers)
    }
}

//! Keeps the record of who may know each credential. What is made with a credential inherits its makers.
//!
//! An event does not say which credential its actor used, so it inherits from all that they could have used.

use super::Fold;
use crate::{
    MakerLimit, UserStatus,
    containers::index::UserIx,
    state::makers::{AccountMakers, Maker, Makers},
};
use charter_events::Actor;

impl Fold<'_> {
    /// Returns the makers of a new account's credentials.
    pub(super) fn makers_of_new_account(&self, has_identity: bool, status: UserStatus) -> AccountMakers {
        let makers = self.makers_of_action(UserIx::NONE);
        let address = makers.at_most(MakerLimit::Administration);
        AccountMakers {
            password: Makers::default(),
            identity: if has_identity { address.clone() } else { Makers::default() },
            link: if status == UserStatus::Invited { makers } else { Makers::default() },
            address,
        }
    }

    /// Whoever accepts an invitation has its link, which was shown to its maker or sent to the address.
    pub(super) fn note_accepted_invitation(&mut self, user: UserIx, links_identity: bool) {
        let known = self.account_makers(user);
        let makers = self.inherited(known.link.iter().chain(known.address.iter()));
        self.change_makers(user, |account| {
            if links_identity {
                account.identity = makers.clone();
            }
            // A password follows in the same command.
            account.link = makers;
        });
    }

    /// Notes a new or confirmed identity, or that the account has none any more.
    pub(super) fn note_identity(&mut self, user: UserIx, has_identity: bool) {
        let makers = if !has_identity {
            Makers::default()
        } else if self.acting_user() == Some(user) {
            // Users confirm their identity with their password.
            self.inherited(self.account_makers(user).password.iter())
        } else {
            self.makers_of_action(user).at_most(MakerLimit::Administration)
        };
        self.change_makers(user, |account| account.identity = makers);
    }

    pub(super) fn note_address(&mut self, user: UserIx) {
        let makers = if self.acting_user() == Some(user) {
            let known = self.account_makers(user);
            self.inherited(known.password.iter().chain(known.identity.iter()))
        } else {
            self.makers_of_action(user).at_most(MakerLimit::Administration)
        };
        self.change_makers(user, |account| account.address = makers);
    }

    /// Call it before the account records whether it has a password.
    pub(super) fn note_password(&mut self, user: UserIx, has_password: bool) {
        if !has_password {
            self.change_makers(user, |account| account.password = Makers::default());
            return;
        }
        let makers = self.makers_of_password(user);
        self.change_makers(user, |account| {
            account.password = makers;
            account.link = Makers::default();
        });
    }

    /// The end of all sessions also ends all links, and is how the log shows that a new one is made.
    pub(super) fn note_end_of_links(&mut self, user: UserIx) {
        let status = self.policy.users.get(user).map(|facts| facts.status);
        let may_get_link = matches!(status, Some(UserStatus::Active | UserStatus::Invited));
        let makers = if may_get_link { self.makers_of_action(user) } else { Makers::default() };
        self.change_makers(user, |account| account.link = makers);
    }

    /// Users issue their own tokens in a session, which they opened with their password or their identity.
    pub(super) fn makers_of_token(&self, user: UserIx) -> Makers {
        let by_other = self.makers_of_action(user);
        if !by_other.is_empty() {
            return by_other;
        }
        let known = self.account_makers(user);
        known.password.iter().chain(self.inherited(known.identity.iter()).iter()).collect()
    }

    fn makers_of_password(&self, user: UserIx) -> Makers {
        let by_other = self.makers_of_action(user);
        if !by_other.is_empty() {
            return by_other;
        }
        let known = self.account_makers(user);
        let had_password = self.policy.users.get(user).is_some_and(|facts| facts.has_password);
        match (self.acting_user(), had_password) {
            // It takes the old password or a link. Earlier builds did not show which.
            (Some(_), true) => self.inherited(known.password.iter().chain(known.link.iter())),
            // A link that no other user had made was sent to the address.
            (Some(_), false) if known.link.is_empty() => self.inherited(known.address.iter()),
            (_, false) => self.inherited(known.link.iter()),
            // The operator of the host replaces it.
            (None, true) => Makers::default(),
        }
    }

    /// Returns who may know a credential that the actor makes for another account: the actor, and all who may have
    /// acted in their name. It is empty for the account's own user, modules and the control plane.
    fn makers_of_action(&self, account: UserIx) -> Makers {
        let Some(actor) = self.acting_user().filter(|actor| *actor != account) else {
            return Makers::default();
        };
        let direct = Maker { user: actor, limit: MakerLimit::EveryGain, is_direct: true };
        // Whoever can act as a permanent administrator needs no other credential.
        if self.is_permanent_administrator(actor) {
            return [direct].into_iter().collect();
        }
        let known = self.account_makers(actor);
        let credentials = &self.policy.credentials;
        let tokens = credentials.tokens_of(actor).filter_map(|id| credentials.tokens.get(&id));
        let valid_tokens =
            tokens.filter(|token| token.expires_at.is_none_or(|end| self.meta.recorded_at < end));
        let behind_actor = valid_tokens
            .flat_map(|token| token.makers.iter())
            .chain(known.password.iter())
            .chain(known.identity.iter())
            .filter(|maker| maker.user != account && maker.limit > MakerLimit::Approvals)
            .filter(|maker| !self.is_permanent_administrator(maker.user))
            .map(|maker| Maker { is_direct: false, ..maker });
        behind_actor.chain([direct]).collect()
    }

    /// Returns the makers of a credential that the account's user has chosen by means of others.
    fn inherited(&self, makers: impl Iterator<Item = Maker>) -> Makers {
        let inherit = |maker: Maker| {
            let is_trusted = self.is_permanent_administrator(maker.user);
            let strictest = if is_trusted { MakerLimit::Approvals } else { MakerLimit::Administration };
            Maker { user: maker.user, limit: maker.limit.min(strictest), is_direct: false }
        };
        makers.map(inherit).collect()
    }

    fn is_permanent_administrator(&self, user: UserIx) -> bool {
        self.policy.holds_everything(self.policy.user_id(user), self.meta.recorded_at)
    }

    fn acting_user(&self) -> Option<UserIx> {
        match &self.meta.actor {
            Actor::User(id) | Actor::Service(id) => self.policy.user_ix(*id),
            Actor::Module(_) | Actor::System => None,
        }
    }

    fn account_makers(&self, user: UserIx) -> AccountMakers {
        self.policy.users.get(user).map(|facts| facts.makers.clone()).unwrap_or_default()
    }

    fn change_makers(&mut self, user: UserIx, change: impl FnOnce(&mut AccountMakers)) {
        if let Some(Some(facts)) = self.policy.users.facts.get_mut(user.as_usize()) {
            change(&mut facts.makers);
        }
    }
}

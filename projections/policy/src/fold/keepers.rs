//! Derives the keepers of each account from who caused its events, and from its links and handovers.

use super::{Fold, FoldResult};
use crate::{
    UserStatus,
    containers::index::UserIx,
    state::keepers::{Keeper, Openers, Opening},
};
use charter_events::{
    Actor, CredentialLinkUsed, KeeperEvent, ProfileField, UserId, UserKind, UserProfileChanged,
};

impl Fold<'_> {
    /// The creator of a person chooses their address. A new service has no way in until it gets a token.
    pub(super) fn openers_of_new_account(
        &self,
        kind: UserKind,
        has_identity: bool,
        status: UserStatus,
    ) -> Openers {
        let creator = self.actor_other_than(UserIx::NONE);
        let opening = self.opening_of(creator, true);
        let mut openers = Openers {
            creator,
            is_unused: kind == UserKind::Person && !has_identity,
            identity: creator.filter(|_| has_identity),
            address: creator,
            link: creator.filter(|_| status == UserStatus::Invited).map(|user| Keeper { user, opening }),
            ..Openers::default()
        };
        openers.add_keeper(creator.filter(|_| kind == UserKind::Person), opening);
        openers
    }

    pub(super) fn note_used_link(&mut self, user: UserIx) {
        self.change_openers(user, |openers| {
            openers.is_unused = false;
            if let Some(maker) = openers.link.take() {
                openers.add_keeper(Some(maker.user), maker.opening);
            }
        });
    }

    pub(super) fn note_profile(&mut self, user: UserIx, change: &UserProfileChanged) {
        let other = self.actor_other_than(user);
        let was_service = self.policy.users.get(user).is_some_and(|facts| facts.kind == UserKind::Service);
        let sets_identity = change.changed.contains(&ProfileField::Identity);
        let sets_address = change.changed.contains(&ProfileField::Email);
        self.change_openers(user, |openers| {
            openers.is_unused &= change.kind == UserKind::Person && change.profile.identity.is_none();
            if change.profile.identity.is_none() {
                openers.identity = None;
            } else if sets_identity {
                openers.identity = other;
            }
            if change.changed.contains(&ProfileField::ExternalId) {
                openers.external_id = other.filter(|_| change.profile.external_id.is_some());
            }
            if sets_address {
                openers.address = other;
            }
            // Users who set an identity or an e-mail address could use it as a way in, so they become keepers. The
            // address of a service is no way in, so its setter becomes a keeper only once the service is a person.
            let becomes_person = was_service && change.kind == UserKind::Person;
            let identity_setter = openers.identity.filter(|_| sets_identity || becomes_person);
            openers.add_keeper(identity_setter, Opening::Ordinary);
            if change.kind == UserKind::Person {
                openers
                    .add_keeper(openers.address.filter(|_| sets_address || was_service), Opening::Ordinary);
            }
        });
    }

    pub(super) fn user_handed_over(&mut self, id: UserId) -> FoldResult {
        let user = self.unerased_user(id)?;
        self.change_openers(user, |openers| {
            *openers =
                Openers { creator: openers.creator, external_id: openers.external_id, ..Openers::default() }
        });
        self.policy.escalations.unlink_user(id);
        Ok(())
    }

    pub(super) fn keeper_event(&mut self, event: KeeperEvent<'_>) -> FoldResult {
        match event {
            KeeperEvent::Replaced(e) => {
                let user = self.unerased_user(e.user)?;
                let former_keeper = self.user(e.keeper)?;
                let successor = self.actor_other_than(user);
                self.change_openers(user, |openers| {
                    openers.remove_keeper(former_keeper);
                    openers.add_keeper(successor, Opening::Creation);
                });
            }
            KeeperEvent::Distrusted(e) => {
                let user = self.unerased_user(e.user)?;
                let keeper = self.user(e.keeper)?;
                self.change_openers(user, |openers| openers.add_keeper(Some(keeper), Opening::Unvouched));
            }
        }
        Ok(())
    }

    pub(super) fn note_password(&mut self, user: UserIx, has_password: bool) {
        let setter = self.actor_other_than(user).filter(|_| has_password);
        let opening = self.opening_of(setter, self.continues_creation(user));
        self.change_openers(user, |openers| {
            openers.is_unused &= !has_password;
            openers.password = setter;
            openers.add_keeper(setter, opening);
        });
    }

    pub(super) fn note_end_of_links(&mut self, user: UserIx) {
        self.change_openers(user, |openers| openers.link = None);
    }

    pub(super) fn link_made(&mut self, id: UserId) -> FoldResult {
        let user = self.unerased_user(id)?;
        let is_invited = self.policy.users.get(user).is_some_and(|facts| facts.status == UserStatus::Invited);
        let maker = self.actor_other_than(user);
        let opening = self.opening_of(maker, is_invited || self.continues_creation(user));
        self.change_openers(user, |openers| openers.link = maker.map(|user| Keeper { user, opening }));
        Ok(())
    }

    /// A reset link that was sent by e-mail gives its maker no way in.
    pub(super) fn link_used(&mut self, e: &CredentialLinkUsed) -> FoldResult {
        let user = self.unerased_user(e.user)?;
        if e.shown {
            self.note_used_link(user);
        }
        Ok(())
    }

    /// A token that is issued while the account has another user's password counts as issued by that user.
    pub(super) fn issuer_of_token(&self, user: UserIx) -> Option<UserIx> {
        self.actor_other_than(user).or_else(|| self.policy.users.get(user)?.openers.password)
    }

    fn continues_creation(&self, account: UserIx) -> bool {
        let actor = self.actor_other_than(account).map(|actor| self.policy.user_id(actor));
        actor.is_some_and(|actor| self.policy.is_unused_creation_of(actor, self.policy.user_id(account)))
    }

    fn opening_of(&self, opener: Option<UserIx>, is_new_account: bool) -> Opening {
        let is_administrator =
            |user: UserIx| self.policy.holds_everything(self.policy.user_id(user), self.meta.recorded_at);
        if is_new_account && opener.is_some_and(is_administrator) {
            Opening::Creation
        } else {
            Opening::Ordinary
        }
    }

    /// Returns `None` also for a module and for the control plane.
    fn actor_other_than(&self, account: UserIx) -> Option<UserIx> {
        match &self.meta.actor {
            Actor::User(id) | Actor::Service(id) => {
                self.policy.user_ix(*id).filter(|actor| *actor != account)
            }
            Actor::Module(_) | Actor::System => None,
        }
    }

    fn change_openers(&mut self, user: UserIx, change: impl FnOnce(&mut Openers)) {
        if let Some(Some(facts)) = self.policy.users.facts.get_mut(user.as_usize()) {
            change(&mut facts.openers);
        }
    }
}

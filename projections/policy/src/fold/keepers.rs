//! Derives the keepers of each account from who caused its events. No event names a keeper, so the logs of earlier
//! releases have keepers too.

use super::Fold;
use crate::{UserStatus, containers::index::UserIx, state::keepers::Openers};
use charter_events::{Actor, ProfileField, UserKind, UserProfileChanged};

impl Fold<'_> {
    /// The creator of a person chooses their address. A new service has no way in until it gets a token.
    pub(super) fn openers_of_new_account(
        &self,
        kind: UserKind,
        has_identity: bool,
        status: UserStatus,
    ) -> Openers {
        let creator = self.actor_other_than(UserIx::NONE);
        let mut openers = Openers {
            identity: creator.filter(|_| has_identity),
            address: creator,
            link: creator.filter(|_| status == UserStatus::Invited),
            ..Openers::default()
        };
        openers.add_keeper(creator.filter(|_| kind == UserKind::Person));
        openers
    }

    pub(super) fn note_used_link(&mut self, user: UserIx) {
        self.change_openers(user, |openers| {
            let shown_to = openers.link.take();
            openers.add_keeper(shown_to);
        });
    }

    pub(super) fn note_profile(&mut self, user: UserIx, change: &UserProfileChanged) {
        let other = self.actor_other_than(user);
        if self.policy.is_handover_by(&self.meta.actor, change) {
            self.change_openers(user, |openers| *openers = Openers::default());
            self.policy.escalations.unlink_user(change.user);
        }
        self.change_openers(user, |openers| {
            if change.profile.identity.is_none() {
                openers.identity = None;
            } else if change.changed.contains(&ProfileField::Identity) {
                openers.identity = other;
            }
            if change.changed.contains(&ProfileField::Email) {
                openers.address = other;
            }
            // Users who set a person's identity or e-mail address could sign in with it, so they become keepers. A
            // service can't sign in that way, so for a service this happens only once it is turned into a person.
            if change.kind == UserKind::Person {
                openers.add_keeper(openers.identity);
                openers.add_keeper(openers.address);
            }
        });
    }

    /// The log does not show whether users chose their password with a link. So a command that used no shown link ends
    /// the pending links first.
    pub(super) fn note_password(&mut self, user: UserIx, has_password: bool) {
        let setter = self.actor_other_than(user).filter(|_| has_password);
        if has_password && setter.is_none() {
            self.note_used_link(user);
        }
        self.change_openers(user, |openers| {
            openers.password = setter;
            openers.add_keeper(setter);
        });
    }

    /// The end of all sessions also ends all links, and is how the log shows that a new link is made.
    pub(super) fn note_end_of_links(&mut self, user: UserIx) {
        let status = self.policy.users.get(user).map(|facts| facts.status);
        let may_get_link = matches!(status, Some(UserStatus::Active | UserStatus::Invited));
        let other = self.actor_other_than(user).filter(|_| may_get_link);
        self.change_openers(user, |openers| openers.link = other);
    }

    /// A token that is issued while the account has another user's password counts as issued by that user.
    pub(super) fn issuer_of_token(&self, user: UserIx) -> Option<UserIx> {
        self.actor_other_than(user).or_else(|| self.policy.users.get(user)?.openers.password)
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

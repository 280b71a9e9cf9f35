//! Audit entries for offboardings, handovers, second suspensions and links. In an old log, such a fact adds its values
//! to the entry of the event that is its sign.

use super::entry::Entry;
use crate::projection::RecordedEvent;
use charter_events::{
    Actor, CredentialLinkMade, CredentialLinkUsed, Event, FeatureEvent, KeeperEvent, UserId, UserKind,
};
use charter_policy::{UserStatus, old_logs};

impl Entry<'_> {
    pub(super) fn offboarded(self, user: UserId) -> Self {
        self.user(user).new_value("offboarded", true).search_term("offboarded")
    }

    pub(super) fn suspended_again(self, user: UserId) -> Self {
        self.user(user).new_value("suspended_again", true)
    }

    pub(super) fn handed_over(self, user: UserId) -> Self {
        let summary = "handed over the account";
        self.user(user).new_value("handover", true).new_value("summary", summary).search_term(summary)
    }

    pub(super) fn link_made(self, e: &CredentialLinkMade) -> Self {
        let link = if self.is_invited(e.user) { "invitation" } else { "reset" };
        self.user(e.user).new_value("link", link).new_value("shown", e.shown)
    }

    pub(super) fn link_used(self, e: &CredentialLinkUsed) -> Self {
        let maker = self.before.links_made_by(e.user).filter(|_| e.shown);
        let entry = self.user(e.user).new_value("shown", e.shown);
        match maker {
            Some(maker) => entry.link_from(maker).new_value("link_proven", true),
            None => entry,
        }
    }

    /// Names the maker of the last link, if the user is accepting an invitation.
    pub(super) fn with_invitation_link(self, user: UserId) -> Self {
        match self.before.links_made_by(user).filter(|_| self.is_invited(user)) {
            Some(maker) => self.link_from(maker),
            None => self,
        }
    }

    /// Adds the fact for which an event of an old log is a sign. Such a log only shows that there may be a link.
    pub(super) fn with_fact_of_sign(self, RecordedEvent { stored, event }: RecordedEvent<'_>) -> Self {
        let before = self.before;
        let is_own = |user| stored.command.actor == Actor::User(user);
        let is_person = |user| before.user(user).is_some_and(|it| it.kind == UserKind::Person);
        match old_logs::fact_about_account(before, &stored.meta(), event) {
            // A command that made a link began with the end of the sessions.
            Some(Event::CredentialLinkMade(e))
                if stored.command_index == 0 && !is_own(e.user) && is_person(e.user) =>
            {
                self.new_value("may_make_link", true).search_term("link")
            }
            Some(Event::CredentialLinkUsed(e)) if is_own(e.user) => {
                match old_logs::link_of_own_password(before, e.user, stored.recorded_at) {
                    Some(link) => self.link_from(link.maker).new_value("link_proven", link.is_proven),
                    None => self,
                }
            }
            Some(Event::UserOffboarded(e)) => self.offboarded(e.user),
            Some(Event::UserSuspendedAgain(e)) => self.suspended_again(e.user),
            Some(Event::UserHandedOver(e)) => self.handed_over(e.user),
            Some(Event::KeeperDistrusted(e)) => {
                super::feature_entry(self, FeatureEvent::Keeper(KeeperEvent::Distrusted(&e)))
            }
            _ => self,
        }
    }

    fn is_invited(&self, user: UserId) -> bool {
        self.before.user(user).is_some_and(|it| it.status == UserStatus::Invited)
    }

    fn link_from(self, maker: UserId) -> Self {
        self.new_value("link_from", maker.to_string()).search_term("link")
    }
}

//! Records as values what an event means only together with the policy before it. Readers of the history lack that
//! policy, so they can't recognise these deeds themselves.

use super::entry::Entry;
use crate::projection::RecordedEvent;
use charter_events::{Actor, Event, StoredEvent, UserId, UserProfileChanged};
use charter_policy::{SessionsEnd, UserStatus};

impl Entry<'_> {
    pub(super) fn with_signs(self, recorded: RecordedEvent<'_>) -> Self {
        let stored = recorded.stored;
        match recorded.event {
            Event::UserProfileChanged(change) => self.opened_account(stored, change),
            Event::CredentialSessionsEnded(e) => self.ended_sessions(stored, e.user),
            Event::CredentialPasswordChanged(e) if e.has_password && is_own(stored, e.user) => {
                match self.before.link_of_own_password(e.user, stored.recorded_at) {
                    Some(link) => self.link_from(link.maker).new_value("link_proven", link.is_proven),
                    None => self,
                }
            }
            Event::UserRegistered(e) => {
                let is_invited = self.before.user(e.user).is_some_and(|it| it.status == UserStatus::Invited);
                match self.before.links_made_by(e.user).filter(|_| is_invited) {
                    Some(maker) => self.link_from(maker),
                    None => self,
                }
            }
            _ => self,
        }
    }

    fn opened_account(self, stored: &StoredEvent, change: &UserProfileChanged) -> Self {
        let (member, summary) = if self.before.marks_unvouched_opening(change) {
            ("untrusted_keeper", "opened the account with a limited token or without step-up")
        } else if self.before.is_handover_by(&stored.command.actor, change) {
            ("handover", "handed over the account")
        } else {
            return self;
        };
        self.new_value(member, true).new_value("summary", summary).search_term(summary)
    }

    fn ended_sessions(self, stored: &StoredEvent, user: UserId) -> Self {
        // A command that makes a link begins with this event.
        let may_be_link = stored.command_index == 0 && !is_own(stored, user);
        match self.before.meaning_of_ended_sessions(&stored.meta(), user) {
            SessionsEnd::Offboards => self.new_value("offboarded", true).search_term("offboarded"),
            SessionsEnd::SuspendsAgain => self.new_value("suspended_again", true),
            SessionsEnd::MayMakeLink if may_be_link => {
                self.new_value("may_make_link", true).search_term("link")
            }
            SessionsEnd::MayMakeLink | SessionsEnd::Plain => self,
        }
    }

    fn link_from(self, maker: UserId) -> Self {
        self.new_value("link_from", maker.to_string()).search_term("link")
    }
}

fn is_own(stored: &StoredEvent, user: UserId) -> bool {
    stored.command.actor == Actor::User(user)
}

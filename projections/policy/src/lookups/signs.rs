//! Reads the facts about credentials that the log records only by the order of ordinary events. The fold, the history
//! and the commands all ask here, with the policy just before the event. `docs/reference/events.md` lists all signs.

use crate::{Policy, UserStatus, containers::index::UserIx};
use charter_events::{Actor, CorePermission, EventMeta, Timestamp, UserId, UserKind};

/// What an event `credential.sessions_ended` means besides the end of sessions and links.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SessionsEnd {
    /// Nothing more.
    Plain,
    /// The account is that of an active or invited person, so the event's command may have made a new link.
    MayMakeLink,
    /// The account was already inactive, and the event's actor has suspended it too.
    SuspendsAgain,
    /// The event completes an offboarding.
    Offboards,
}

/// The pending link with which a user may have chosen their own password.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UsedLink {
    /// The user who made the link, or who ended the sessions without making a link.
    pub maker: UserId,
    /// Whether the log proves that the maker was shown the link, and that the link set the password.
    pub is_proven: bool,
}

impl Policy {
    /// Says what the next event means if it ends the sessions of a user.
    #[doc(hidden)]
    pub fn meaning_of_ended_sessions(&self, meta: &EventMeta, user: UserId) -> SessionsEnd {
        let Some(facts) = self.user_ix(user).and_then(|ix| self.users.get(ix)) else {
            return SessionsEnd::Plain;
        };
        let suspension = &facts.suspension;
        let only_by = match facts.status {
            UserStatus::Suspended => suspension.suspended_only_by,
            UserStatus::AwaitingDeletion => suspension.deleted_only_by,
            UserStatus::Active | UserStatus::Invited if facts.kind == UserKind::Person => {
                return SessionsEnd::MayMakeLink;
            }
            UserStatus::Active | UserStatus::Invited | UserStatus::Erased => return SessionsEnd::Plain,
        };
        let actor = self.acting_user_ix(&meta.actor);
        let is_previous_event = |offset| offset == Some(self.version) && self.recorded_at == meta.recorded_at;
        if is_previous_event(facts.sessions_ended) && suspension.sessions_ended_by == actor {
            return SessionsEnd::Offboards;
        }
        // Sessions also end with the suspension itself, and with a new password, a new identity or a removed factor.
        let follows_suspension = is_previous_event(Some(facts.changed_at)) && only_by == actor;
        if follows_suspension || is_previous_event(suspension.way_in_changed) {
            SessionsEnd::Plain
        } else {
            SessionsEnd::SuspendsAgain
        }
    }

    /// Returns the link with which a user may set their own password in the next event.
    ///
    /// A user who changes their password in another way ends the pending link first, if its use would give the account
    /// another keeper. So a link that is still pending then was used.
    #[doc(hidden)]
    pub fn link_of_own_password(&self, user: UserId, now: Timestamp) -> Option<UsedLink> {
        // Setting a user's password ends their sessions too, which looks like a new link.
        let maker = self.links_made_by(user).filter(|maker| self.password_set_by(user) != Some(*maker))?;
        // Release 0.4.0 brought both this permission and the rule that ends a pending link.
        let has_rule = self.permission(CorePermission::UserVouch.key().as_str()).is_some();
        Some(UsedLink { maker, is_proven: has_rule && self.would_link_change_keepers(user, now) })
    }

    /// Whether the use of a user's pending link would make its maker a keeper, or a keeper who did more than create.
    #[doc(hidden)]
    pub fn would_link_change_keepers(&self, user: UserId, now: Timestamp) -> bool {
        self.links_made_by(user).is_some_and(|maker| {
            !self.keepers(user, now).contains(&maker) || self.has_only_created(maker, user)
        })
    }

    pub(crate) fn acting_user_ix(&self, actor: &Actor) -> Option<UserIx> {
        match actor {
            Actor::User(id) | Actor::Service(id) => self.user_ix(*id),
            Actor::Module(_) | Actor::System => None,
        }
    }
}

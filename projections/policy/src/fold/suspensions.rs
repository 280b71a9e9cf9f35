//! Derives from ordinary events who has suspended an account, and whether its user has left.

use super::Fold;
use crate::{SessionsEnd, UserStatus, containers::index::UserIx, state::suspensions::Suspension};

impl Fold<'_> {
    /// Call this before the status changes.
    pub(super) fn note_new_status(&mut self, user: UserIx, new_status: UserStatus) {
        let actor = self.acting_user_ix();
        let Some(Some(facts)) = self.policy.users.facts.get_mut(user.as_usize()) else { return };
        let suspension = &mut facts.suspension;
        match new_status {
            UserStatus::Suspended if facts.status == UserStatus::Active => {
                suspension.suspended_only_by = actor
            }
            // A deletion is cancelled, and the earlier suspension applies again.
            UserStatus::Suspended => suspension.deleted_only_by = None,
            UserStatus::AwaitingDeletion => {
                suspension.deleted_only_by = actor;
                suspension.deleted_at = Some(self.meta.recorded_at);
            }
            UserStatus::Active | UserStatus::Invited | UserStatus::Erased => {
                *suspension = Suspension::default()
            }
        }
    }

    pub(super) fn note_changed_way_in(&mut self, user: UserIx) {
        let offset = self.meta.offset;
        if let Some(Some(facts)) = self.policy.users.facts.get_mut(user.as_usize())
            && matches!(facts.status, UserStatus::Suspended | UserStatus::AwaitingDeletion)
        {
            facts.suspension.way_in_changed = Some(offset);
        }
    }

    /// Call this before the event's offset is stored.
    pub(super) fn note_repeated_suspension(&mut self, user: UserIx) {
        let actor = self.acting_user_ix();
        let offset = Some(self.meta.offset);
        let meaning = self.policy.meaning_of_ended_sessions(self.meta, self.policy.user_id(user));
        let Some(Some(facts)) = self.policy.users.facts.get_mut(user.as_usize()) else { return };
        let suspension = &mut facts.suspension;
        let only_by = match facts.status {
            UserStatus::Suspended => suspension.suspended_only_by,
            UserStatus::AwaitingDeletion => suspension.deleted_only_by,
            UserStatus::Active | UserStatus::Invited | UserStatus::Erased => return,
        };
        suspension.sessions_ended_by = actor;
        match meaning {
            SessionsEnd::Plain | SessionsEnd::MayMakeLink => return,
            SessionsEnd::SuspendsAgain => {}
            SessionsEnd::Offboards => suspension.left_at = offset,
        }
        suspension.repeated_at = offset;
        if only_by != actor {
            suspension.suspended_only_by = None;
            suspension.deleted_only_by = None;
        }
    }

    /// Call this when a person or a group gets an external id.
    pub(super) fn note_giver_of_external_id(&mut self) {
        let Some(giver) = self.acting_user_ix() else { return };
        // Read first, because a write copies the page of the giver.
        if self.policy.users.get(giver).is_some_and(|facts| !facts.has_given_external_id)
            && let Some(Some(facts)) = self.policy.users.facts.get_mut(giver.as_usize())
        {
            facts.has_given_external_id = true;
        }
    }

    fn acting_user_ix(&self) -> Option<UserIx> {
        self.policy.acting_user_ix(&self.meta.actor)
    }
}

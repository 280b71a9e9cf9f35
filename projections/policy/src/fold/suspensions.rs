//! Records who has suspended an account, and whether its user has left.

use super::{Fold, FoldResult};
use crate::{UserStatus, containers::index::UserIx, state::suspensions::Suspension};
use charter_events::UserId;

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

    pub(super) fn user_suspended_again(&mut self, id: UserId) -> FoldResult {
        let user = self.user(id)?;
        let actor = self.acting_user_ix();
        let Some(Some(facts)) = self.policy.users.facts.get_mut(user.as_usize()) else { return Ok(()) };
        let suspension = &mut facts.suspension;
        let only_by = match facts.status {
            UserStatus::Suspended => suspension.suspended_only_by,
            UserStatus::AwaitingDeletion => suspension.deleted_only_by,
            UserStatus::Active | UserStatus::Invited | UserStatus::Erased => return Ok(()),
        };
        suspension.repeated_at = Some(self.meta.offset);
        if only_by != actor {
            suspension.suspended_only_by = None;
            suspension.deleted_only_by = None;
        }
        Ok(())
    }

    /// An offboarding also counts as a suspension by its actor. An invited leaver is erased at once.
    pub(super) fn user_offboarded(&mut self, id: UserId) -> FoldResult {
        self.user_suspended_again(id)?;
        let user = self.user(id)?;
        if let Some(Some(facts)) = self.policy.users.facts.get_mut(user.as_usize())
            && matches!(facts.status, UserStatus::Suspended | UserStatus::AwaitingDeletion)
        {
            facts.suspension.left_at = Some(self.meta.offset);
        }
        Ok(())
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

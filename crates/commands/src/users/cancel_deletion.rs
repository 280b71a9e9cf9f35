//! Cancels a scheduled deletion. The account returns to its previous status.
//!
//! Refusals: `forbidden` without `core.user.delete`; `not_found`; `invalid_state` unless the user awaits deletion;
//! `not_held` or `outlives_holder` for a present or future administrator, unless the caller is a permanent
//! administrator; `outlives_holder` unless the caller has `core.user.delete` permanently; `forbidden` for a directory
//! or an application, if another caller has deleted the user, or has suspended them since.

use super::{
    find_user, invalid_state, keys_first::require_not_released, reactivate::require_may_lift,
    require_may_restore,
};
use crate::{
    CommandEvents, Context,
    authorize::require_global,
    command::Decide,
    delegation::require_lasting_way_in,
    refusal::{Code, Refusal},
};
use charter_events::{CorePermission, UserDeletionCancelled, UserId};
use charter_policy::{Policy, UserStatus};

/// Cancels a scheduled deletion.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CancelDeletion {
    /// The user to restore.
    pub user: UserId,
}

impl Decide for CancelDeletion {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_global(policy, ctx, CorePermission::UserDelete)?;
        let user = find_user(policy, self.user)?;
        require_may_restore(policy, ctx, user.id)?;
        if user.status != UserStatus::AwaitingDeletion {
            return Err(invalid_state(&user));
        }
        if policy.is_of_removed_integration(user.id) {
            let detail = "this account is erased with its integration, and can't be restored";
            return Err(Refusal::for_field(Code::InvalidState, "user", detail));
        }
        require_not_released(&user)?;
        require_may_lift(policy, ctx, policy.deleted_only_by(user.id))?;
        require_lasting_way_in(policy, ctx, CorePermission::UserDelete, None)?;
        Ok(CommandEvents::single(UserDeletionCancelled { user: user.id }))
    }
}

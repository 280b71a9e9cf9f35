//! Reactivates a suspended account.
//!
//! Refusals: `forbidden` without `core.user.suspend`; `not_found`; `invalid_state` unless the user is suspended or
//! already active; `not_held` or `outlives_holder` for a present or future administrator, unless the caller is a
//! permanent administrator; `outlives_holder` unless the caller has `core.user.suspend` permanently; `forbidden` for a
//! directory or an application, if another caller has suspended the user.

use super::{find_user, invalid_state, require_may_restore};
use crate::{
    Code, CommandEvents, Context, Guard, authorize::require_global, command::Decide,
    delegation::require_lasting_way_in, refusal::Refusal,
};
use charter_events::{CorePermission, UserId, UserReactivated};
use charter_policy::{Policy, UserStatus};

/// Reactivates a suspended account.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReactivateUser {
    /// The user to reactivate.
    pub user: UserId,
}

impl Decide for ReactivateUser {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_global(policy, ctx, CorePermission::UserSuspend)?;
        let user = find_user(policy, self.user)?;
        // A caller who may suspend a user who is only eligible for an administrator's grant may also undo that.
        let lifts_own_suspension = user.status == UserStatus::Suspended
            && ctx.caller.user().is_some_and(|caller| policy.suspended_only_by(user.id) == Some(caller));
        if !lifts_own_suspension || policy.has_or_will_have_administrators_grant(user.id, ctx.now) {
            require_may_restore(policy, ctx, user.id)?;
        }
        match user.status {
            UserStatus::Suspended => {
                require_may_lift(policy, ctx, policy.suspended_only_by(user.id))?;
                require_lasting_way_in(policy, ctx, CorePermission::UserSuspend, None)?;
                Ok(CommandEvents::single(UserReactivated { user: user.id }))
            }
            UserStatus::Active => Ok(CommandEvents::unchanged()),
            UserStatus::Invited | UserStatus::AwaitingDeletion | UserStatus::Erased => {
                Err(invalid_state(&user))
            }
        }
    }
}

/// Refuses a directory or an application that would lift the suspension or deletion of another caller.
pub(super) fn require_may_lift(
    policy: &Policy,
    ctx: &Context<'_>,
    made_only_by: Option<UserId>,
) -> Result<(), Refusal> {
    ctx.guard(Guard::LiftsOnlyOwn, || {
        let Some(caller) = ctx.caller.user().filter(|caller| made_only_by != Some(*caller)) else {
            return Ok(());
        };
        let program = match policy.integration_served_by(ctx.caller) {
            Some(_) => "an application",
            None if policy.is_directory(caller) => "a directory",
            None => return Ok(()),
        };
        Err(suspended_by_another(program))
    })
}

/// Returns the refusal for a directory or an application that would lift what another caller has decided.
pub fn suspended_by_another(program: &str) -> Refusal {
    let detail = format!(
        "another user has suspended or deleted this account, and {program} can lift only its own suspensions and \
         deletions: ask an administrator"
    );
    Refusal::for_field(Code::Forbidden, "user", detail)
}

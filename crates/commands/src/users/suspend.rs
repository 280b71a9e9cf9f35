//! Suspends an account at once. All its sessions end permanently; nothing else is lost.
//!
//! Suspending an account that another user has suspended or deleted is recorded too, so that a directory can't lift it.
//!
//! Refusals: `forbidden` without `core.user.suspend`; `not_found`; `invalid_state` for an invited or erased user;
//! `not_held` for a present or future administrator, unless the caller is one or their directory; `last_administrator`.

use super::{find_user, invalid_state, require_may_suspend};
use crate::{CommandEvents, Context, command::Decide, refusal::Refusal};
use charter_events::{CredentialSessionsEnded, UserId, UserSuspended, UserSuspendedAgain};
use charter_policy::{Policy, UserStatus};

/// Suspends an account at once. Only its sessions are lost.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SuspendUser {
    /// The user to suspend.
    pub user: UserId,
}

impl Decide for SuspendUser {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_may_suspend(policy, ctx, self.user)?;
        let user = find_user(policy, self.user)?;
        match user.status {
            // End all sessions, so that no old session works again if the account is reactivated.
            UserStatus::Active => Ok(CommandEvents::new(vec![
                UserSuspended { user: user.id }.into(),
                CredentialSessionsEnded { user: user.id }.into(),
            ])),
            UserStatus::Suspended | UserStatus::AwaitingDeletion
                if self.repeats_that_of_another(policy, ctx) =>
            {
                Ok(CommandEvents::single(UserSuspendedAgain { user: user.id }))
            }
            UserStatus::Suspended | UserStatus::AwaitingDeletion => Ok(CommandEvents::unchanged()),
            UserStatus::Invited | UserStatus::Erased => Err(invalid_state(&user)),
        }
    }
}

impl SuspendUser {
    /// Whether the account is inactive only because of one other user, who could lift that as a directory.
    pub(crate) fn repeats_that_of_another(&self, policy: &Policy, ctx: &Context<'_>) -> bool {
        let only_by = match policy.user(self.user).map(|user| user.status) {
            Some(UserStatus::AwaitingDeletion) => policy.deleted_only_by(self.user),
            _ => policy.suspended_only_by(self.user),
        };
        // An integration's users are in no directory.
        only_by.is_some() && only_by != ctx.caller.user() && policy.integration_of_user(self.user).is_none()
    }
}

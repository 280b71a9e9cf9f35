//! Suspends an account at once. All its sessions end permanently; nothing else is lost.
//!
//! Refusals: `forbidden` without `core.user.suspend`; `not_found`; `invalid_state` unless the user is active or already
//! suspended; `not_held` for a present or future administrator, unless the caller is one; `last_administrator`.

use super::{find_user, invalid_state, require_may_change};
use crate::{CommandEvents, Context, authorize::require_global, command::Decide, refusal::Refusal};
use charter_events::{CorePermission, CredentialSessionsEnded, UserId, UserSuspended};
use charter_policy::{Policy, UserStatus};

/// Suspends an account at once. Only its sessions are lost.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SuspendUser {
    /// The user to suspend.
    pub user: UserId,
}

impl Decide for SuspendUser {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_global(policy, ctx, CorePermission::UserSuspend)?;
        let user = find_user(policy, self.user)?;
        require_may_change(policy, ctx, user.id)?;
        match user.status {
            // End all sessions, so that no old session works again if the account is reactivated.
            UserStatus::Active => Ok(CommandEvents::new(vec![
                UserSuspended { user: user.id }.into(),
                CredentialSessionsEnded { user: user.id }.into(),
            ])),
            UserStatus::Suspended => Ok(CommandEvents::unchanged()),
            UserStatus::Invited | UserStatus::AwaitingDeletion | UserStatus::Erased => {
                Err(invalid_state(&user))
            }
        }
    }
}

//! Ends all sessions of a user.
//!
//! Refusals: for another user, `forbidden` without `core.user.edit`, and `not_held` for an administrator unless the
//! caller is an administrator; `token_too_narrow` through a token with limited permissions; `not_found`;
//! `invalid_state`.

use super::require_may_end_credentials;
use crate::{CommandEvents, Context, command::Decide, refusal::Refusal};
use charter_events::{CredentialSessionsEnded, UserId};
use charter_policy::{Policy, UserStatus};

/// Ends all sessions of a user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndSessions {
    /// The user whose sessions end.
    pub user: UserId,
}

impl Decide for EndSessions {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_may_end_credentials(policy, ctx, self.user)?;
        // The sessions and links of an inactive account ended with its suspension.
        let status = policy.user(self.user).map(|user| user.status);
        if matches!(status, Some(UserStatus::Suspended | UserStatus::AwaitingDeletion)) {
            return Ok(CommandEvents::unchanged());
        }
        Ok(CommandEvents::single(CredentialSessionsEnded { user: self.user }))
    }
}

//! Ends an API token.
//!
//! Refusals: `not_found` for a token that does not exist, or that belongs to another user when the caller may not edit
//! users; `token_too_narrow` through a token with limited permissions; `not_held` for an administrator's token unless
//! the caller is an administrator.

use super::require_may_end_credentials;
use crate::{CommandEvents, Context, Guard, authorize::require_global, command::Decide, refusal::Refusal};
use charter_events::{CorePermission, CredentialTokenRevoked, TokenId};
use charter_policy::Policy;

/// Ends an API token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RevokeToken {
    /// The token to end.
    pub token: TokenId,
}

impl Decide for RevokeToken {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let token = policy.token(self.token).ok_or_else(|| Refusal::not_found("token"))?;
        let edits = || require_global(policy, ctx, CorePermission::UserEdit).is_ok();
        if ctx.caller.user() != Some(token.user) && ctx.is_guard_enabled(Guard::HideExistence) && !edits() {
            return Err(Refusal::not_found("token"));
        }
        require_may_end_credentials(policy, ctx, token.user)?;
        Ok(CommandEvents::single(CredentialTokenRevoked { token: token.id }))
    }
}

//! Lets a service's token stay valid although its issuer is inactive. Otherwise it is revoked after 30 days.
//!
//! Refusals: those of revoking the token; `invalid_state` unless another user issued it, and that user is inactive.

use super::RevokeToken;
use crate::{Code, CommandEvents, Context, command::Decide, refusal::Refusal};
use charter_events::{CredentialTokenKept, TokenId};
use charter_policy::Policy;

/// Keeps a token whose issuer is inactive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeepToken {
    /// The token to keep.
    pub token: TokenId,
}

impl Decide for KeepToken {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        // Only a caller who could end the token decides that it stays.
        RevokeToken { token: self.token }.decide(policy, ctx)?;
        let token = policy.token(self.token).ok_or_else(|| Refusal::not_found("token"))?;
        let issuer = token.made_by.and_then(|issuer| policy.user(issuer));
        // A leaver who holds the token must not keep it themselves.
        if issuer.is_none_or(|issuer| issuer.is_active()) || ctx.caller.user() == Some(token.user) {
            let detail =
                "only a token that an inactive user issued for another account than yours can be kept";
            return Err(Refusal::for_field(Code::InvalidState, "token", detail));
        }
        if token.is_kept {
            return Ok(CommandEvents::unchanged());
        }
        Ok(CommandEvents::single(CredentialTokenKept { token: token.id }))
    }
}

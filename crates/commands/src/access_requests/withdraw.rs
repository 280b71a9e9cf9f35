//! Withdraws one's own access request.
//!
//! Refusals: `not_found`; `forbidden` for the request of another user; `invalid_state`.

use super::{require_pending, visible};
use crate::{Code, CommandEvents, Context, Refusal, command::Decide};
use charter_events::{AccessRequestId, AccessRequestWithdrawn};
use charter_policy::Policy;

/// Withdraws a request of the caller.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WithdrawAccessRequest {
    /// The request.
    pub request: AccessRequestId,
}

impl Decide for WithdrawAccessRequest {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let request = visible(policy, ctx, self.request)?;
        if !policy.is_requester(ctx.caller, request) {
            return Err(Refusal::new(Code::Forbidden, "only its requester can withdraw a request"));
        }
        require_pending(request.state_for_requester(ctx.now))?;
        Ok(CommandEvents::single(AccessRequestWithdrawn { request: self.request }))
    }
}

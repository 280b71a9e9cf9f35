//! Refuses every command of a user whose account is not active.

use crate::{Code, Context, Guard, Refusal};
use charter_policy::Policy;

/// Checks the account itself, because a credential that was looked up just before a suspension still looks valid.
pub(crate) fn require_active_caller(policy: &Policy, ctx: &Context<'_>) -> Result<(), Refusal> {
    ctx.guard(Guard::ActiveCaller, || match ctx.caller.user() {
        Some(id) if !policy.user(id).is_some_and(|user| user.is_active()) => {
            Err(Refusal::new(Code::InactiveCaller, "your account is not active"))
        }
        _ => Ok(()),
    })
}

//! Sets the caller's password with a reset link, whose secret the control plane has checked.
//!
//! Refusals: those of a change of one's own password; `forbidden` for another user; `invalid_state` for a link that
//! no longer works.

use super::ChangePassword;
use crate::{
    CommandEvents, Context,
    command::Decide,
    refusal::{Code, Refusal},
    rules::privilege::require_usable_link,
};
use charter_events::{CredentialLinkUsed, UserId};
use charter_policy::Policy;

/// Sets the caller's password with a reset link. Ends their sessions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UseResetLink {
    /// The user whom the link is for.
    pub user: UserId,
    /// Whether the link was shown to its maker. Otherwise it was sent to the address on record.
    pub was_shown: bool,
}

impl Decide for UseResetLink {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let user = self.user;
        if ctx.caller.user() != Some(user) {
            return Err(Refusal::new(Code::Forbidden, "a reset link sets only the password of its own user"));
        }
        require_usable_link(policy, ctx, user, self.was_shown)?;
        let mut decided = ChangePassword { user, has_password: true }.decide(policy, ctx)?;
        decided.events.insert(0, CredentialLinkUsed { user, shown: self.was_shown }.into());
        Ok(decided)
    }
}

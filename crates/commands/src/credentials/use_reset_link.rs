//! Sets the caller's password with a reset link, whose secret the control plane has checked.
//!
//! Refusals: those of a change of one's own password; `forbidden` for another user.

use super::ChangePassword;
use crate::{
    CommandEvents, Context,
    command::Decide,
    issuer_limit::makers_other_than_administrators,
    refusal::{Code, Refusal},
    users::find_existing_user,
};
use charter_events::{CredentialPasswordChanged, CredentialSessionsEnded, Event, UserId};
use charter_policy::{AccountCredential, Policy};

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
        let change = ChangePassword { user, has_password: true }.events(policy, ctx)?;
        let has_makers =
            |credential| makers_other_than_administrators(policy, user, credential, ctx.now).next().is_some();
        let credentials = [AccountCredential::Password, AccountCredential::Link, AccountCredential::Address];
        // A new password inherits the makers of the old one and of the pending link. So what had no part in it ends
        // first.
        let mut events: Vec<Event> = Vec::new();
        if credentials.into_iter().any(has_makers) {
            if !self.was_shown {
                events.push(CredentialSessionsEnded { user }.into());
            }
            if find_existing_user(policy, user)?.has_password {
                events.push(CredentialPasswordChanged { user, has_password: false }.into());
            }
        }
        events.extend(change);
        Ok(CommandEvents::new(events))
    }
}

//! Confirms the identity at a provider that another user linked an account to. After that the identity counts as set by
//! the user who confirmed it. Without a confirmation the account can't become an administrator.
//!
//! Refusals: `forbidden` without `core.user.edit`, and `not_held` or `outlives_holder` unless the caller is a permanent
//! administrator; for the caller's own identity, `session_required` through a token, and `invalid_state` without a
//! password that only the caller may know, because the user who set the identity could sign in with it and confirm it;
//! `not_found`; `invalid_state`.

use super::find_existing_user;
use crate::{
    CommandEvents, Context,
    authorize::require_global,
    command::Decide,
    delegation::require_administrator,
    issuer_limit::untrusted_makers,
    refusal::{Code, Refusal},
};
use charter_events::{ProfileField, UserId, UserProfileChanged};
use charter_policy::{AccountCredential, Policy, RequiredDuration};

/// Confirms the identity that another user linked an account to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConfirmIdentity {
    /// The user whose identity is confirmed.
    pub user: UserId,
}

impl Decide for ConfirmIdentity {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let own = ctx.caller.user() == Some(self.user);
        if !own {
            require_global(policy, ctx, "core.user.edit")?;
            require_administrator(policy, ctx, RequiredDuration::Until(None))?;
        }
        let user = find_existing_user(policy, self.user)?;
        if own && ctx.caller.token().is_some() {
            return Err(Refusal::new(
                Code::SessionRequired,
                "a token can't confirm an identity: sign in first",
            ));
        }
        let is_trusted = |credential| untrusted_makers(policy, user.id, credential, ctx.now).next().is_none();
        let has_own_password = user.has_password
            && policy.password_set_by(user.id).is_none()
            && is_trusted(AccountCredential::Password);
        if own && !has_own_password {
            let detail = "to confirm it yourself you need a password that no other user may know: ask an administrator";
            return Err(Refusal::for_field(Code::InvalidState, "user", detail));
        }
        let Some(profile) = user.profile.filter(|profile| profile.identity.is_some()) else {
            return Err(Refusal::for_field(
                Code::InvalidState,
                "user",
                "the account is not linked to an identity",
            ));
        };
        if is_trusted(AccountCredential::Identity) {
            return Ok(CommandEvents::unchanged());
        }
        let kind = user.kind;
        let profile = profile.clone();
        let changed = vec![ProfileField::Identity];
        Ok(CommandEvents::single(UserProfileChanged { user: user.id, kind, profile, changed }))
    }
}

//! Sets, changes or removes the caller's own password or that of another user (a reset). The same command ends all
//! sessions of the user. A caller who changed their own password gets a new session.
//!
//! Refusals: for another user, `forbidden` without `core.user.edit`, and `not_held` or `outlives_holder` unless the
//! caller may recover the account (`recovery.rs`) and, to set a password, permanently has `core.user.edit`;
//! `token_too_narrow` for the caller's own password through a token with limited permissions; `not_found`;
//! `invalid_state`; `invalid_credential` for a service; `last_administrator`.

use crate::{
    CommandEvents, Context, Guard,
    authorize::require_global,
    authorize::require_unrestricted_token,
    command::Decide,
    delegation::require_lasting_way_in,
    recovery::require_may_recover,
    refusal::{Code, Refusal},
    users::find_existing_user,
};
use charter_events::{CorePermission, CredentialPasswordChanged, CredentialSessionsEnded, UserId, UserKind};
use charter_policy::Policy;

/// Sets, changes or removes the password of the caller or of another user. Ends the sessions of that user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChangePassword {
    /// The user whose password changes.
    pub user: UserId,
    /// Whether the user has a password after the command.
    pub has_password: bool,
}

impl Decide for ChangePassword {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let own = ctx.caller.user() == Some(self.user);
        if own {
            require_unrestricted_token(ctx)?;
        } else {
            require_global(policy, ctx, CorePermission::UserEdit)?;
        }
        let user = find_existing_user(policy, self.user)?;
        if !own {
            ctx.guard(Guard::HoldToReset, || require_may_recover(policy, ctx, user.id))?;
        }
        if user.kind == UserKind::Service && self.has_password {
            return Err(Refusal::for_field(
                Code::InvalidCredential,
                "password",
                "a service can't have a password: issue a token for it",
            ));
        }
        if !own && self.has_password {
            require_lasting_way_in(policy, ctx, CorePermission::UserEdit, None)?;
        }
        if !self.has_password && !user.has_password {
            return Ok(CommandEvents::unchanged());
        }
        let changed = CredentialPasswordChanged { user: user.id, has_password: self.has_password };
        let ended = CredentialSessionsEnded { user: user.id };
        Ok(CommandEvents::new(vec![changed.into(), ended.into()]))
    }
}

//! Creates a link with which a user sets a new password. The link is e-mailed to the user's address on record, or shown
//! to the caller. Sessions and links created earlier end.
//!
//! Refusals: `forbidden` without `core.user.edit`; `token_too_narrow` for the caller's own link through a token with
//! limited permissions; `not_found`; `invalid_state` unless the user is active, and for a privileged account unless the
//! link is shown to another, trusted user; `invalid_credential` for a service. `not_held` or `outlives_holder` unless
//! the caller may recover the account (`recovery.rs`): this applies if the link is shown to the caller, or if the user
//! is an administrator. A link is shown only to a caller who has `core.user.edit` permanently.

use crate::{
    CommandEvents, Context, Guard,
    authorize::require_global,
    authorize::require_unrestricted_token,
    command::Decide,
    delegation::require_lasting_way_in,
    recovery::require_may_recover,
    refusal::{Code, Refusal},
    rules::privilege::is_trusted_caller,
    users::{find_user, invalid_state},
};
use charter_events::{CorePermission, CredentialLinkMade, CredentialSessionsEnded, UserId, UserKind};
use charter_policy::{Policy, UserStatus};

/// Creates a link with which a user sets a new password.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SendResetLink {
    /// The user whose password the link replaces.
    pub user: UserId,
    /// Whether the link is shown to the caller. Otherwise it is sent to the address on record.
    pub show_link: bool,
}

impl Decide for SendResetLink {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_global(policy, ctx, CorePermission::UserEdit)?;
        if ctx.caller.user() == Some(self.user) {
            require_unrestricted_token(ctx)?;
        }
        let user = find_user(policy, self.user)?;
        let administrator = policy.is_or_will_be_administrator(user.id, ctx.now);
        ctx.guard(Guard::HoldToReset, || {
            if self.show_link || administrator {
                return require_may_recover(policy, ctx, user.id);
            }
            Ok(())
        })?;
        if user.kind == UserKind::Service {
            return Err(Refusal::for_field(
                Code::InvalidCredential,
                "user",
                "a service has no password to reset",
            ));
        }
        if user.status != UserStatus::Active {
            return Err(invalid_state(&user));
        }
        ctx.guard(Guard::NoLinkToPrivileged, || {
            let is_shown_to_other =
                self.show_link && ctx.caller.user().is_some_and(|caller| caller != user.id);
            if policy.is_privileged(user.id, ctx.now)
                && !(is_shown_to_other && is_trusted_caller(policy, ctx))
            {
                let detail =
                    "the reset link of a privileged account is shown only to another user who is trusted";
                return Err(Refusal::for_field(Code::InvalidState, "user", detail));
            }
            Ok(())
        })?;
        if self.show_link {
            require_lasting_way_in(policy, ctx, CorePermission::UserEdit, None)?;
        }
        // End all sessions, because that event also ends the earlier links.
        Ok(CommandEvents::new(vec![
            CredentialSessionsEnded { user: user.id }.into(),
            CredentialLinkMade { user: user.id, shown: self.show_link }.into(),
        ]))
    }
}

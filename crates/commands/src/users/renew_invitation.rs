//! Replaces the link of an invitation. The earlier link becomes invalid.
//!
//! Refusals: `forbidden` without `core.user.create`; `not_found`; `invalid_state` unless the user is invited;
//! `invalid_state` for a link that would be sent to a privileged account at an address that an untrusted user set.
//! `not_held` or `outlives_holder` unless the caller may recover the account (`recovery.rs`): this applies if
//! the link is shown to the caller, who could sign in with it, or if the account will be an administrator.
//! `outlives_holder` unless the caller has `core.user.create` permanently.

use super::{find_user, invalid_state};
use crate::{
    CommandEvents, Context, Guard,
    authorize::require_global,
    command::Decide,
    delegation::require_lasting_way_in,
    recovery::require_may_recover,
    refusal::{Code, Refusal},
    rules::privilege::has_untrusted_address,
};
use charter_events::{CorePermission, CredentialLinkMade, CredentialSessionsEnded, UserId};
use charter_policy::{Policy, UserStatus};

/// Replaces the link of an invitation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RenewInvitation {
    /// The invited account.
    pub user: UserId,
    /// Whether the new link is shown to the caller. Otherwise it is sent to the address on record.
    pub show_link: bool,
}

impl Decide for RenewInvitation {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_global(policy, ctx, CorePermission::UserCreate)?;
        let user = find_user(policy, self.user)?;
        if user.status != UserStatus::Invited {
            return Err(invalid_state(&user));
        }
        ctx.guard(Guard::HoldToReset, || {
            if self.show_link || policy.is_or_will_be_administrator(user.id, ctx.now) {
                return require_may_recover(policy, ctx, user.id);
            }
            Ok(())
        })?;
        ctx.guard(Guard::HoldToReset, || {
            let is_doubtful = has_untrusted_address(policy, user.id, ctx.now);
            if !self.show_link && is_doubtful && policy.is_privileged(user.id, ctx.now) {
                let detail =
                    "a user who is not trusted set the address of this privileged account: hand it over first";
                return Err(Refusal::for_field(Code::InvalidState, "user", detail));
            }
            Ok(())
        })?;
        require_lasting_way_in(policy, ctx, CorePermission::UserCreate, None)?;
        // End all sessions, because that event also ends the earlier invitation links.
        Ok(CommandEvents::new(vec![
            CredentialSessionsEnded { user: user.id }.into(),
            CredentialLinkMade { user: user.id, shown: self.show_link }.into(),
        ]))
    }
}

//! Activates an invited account.
//!
//! Refusals: `system_only`; `not_found`; `invalid_state` unless the user is invited; `invalid_credential`, also for an
//! identity if the account is already linked to another; `name_taken`; `limit_exceeded`.

use super::{find_user, invalid_state, require_identity_fits, require_names_free, require_password_fits};
use crate::{
    CommandEvents, Context,
    authorize::require_system,
    command::Decide,
    refusal::{Code, Refusal},
    rules::privilege::require_usable_link,
};
use charter_events::{CredentialPasswordChanged, Event, SealedProfile, UserId, UserRegistered};
use charter_policy::{Policy, UserStatus};

/// Activates an invited account. The control plane sends it after it has checked the secret of the invitation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AcceptInvitation {
    /// The invited account.
    pub user: UserId,
    /// The encrypted profile of the user.
    pub profile: SealedProfile,
    /// Whether a password is stored together with this command.
    pub has_password: bool,
}

impl Decide for AcceptInvitation {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        let user = find_user(policy, self.user)?;
        if user.status != UserStatus::Invited {
            return Err(invalid_state(&user));
        }
        // Check the link again only for a privileged account. For other accounts the result depends on whether the link
        // was shown, which the control plane knows and has checked.
        if policy.is_privileged(user.id, ctx.now) {
            require_usable_link(policy, ctx, user.id, true)?;
        }
        require_password_fits(user.kind, self.has_password)?;
        require_identity_fits(user.kind, &self.profile)?;
        // Refuse an identity that differs from the identity which a directory has linked already. Otherwise a forwarded
        // link would let another person take the account.
        let linked = user.profile.and_then(|profile| profile.identity);
        if linked.is_some() && self.profile.identity != linked {
            let detail = "the account is already linked to another identity";
            return Err(Refusal::for_field(Code::InvalidCredential, "identity", detail));
        }
        require_names_free(policy, ctx, user.id, &self.profile)?;
        let registered = UserRegistered { user: user.id, kind: user.kind, profile: self.profile.clone() };
        let mut events: Vec<Event> = vec![registered.into()];
        if self.has_password {
            events.push(CredentialPasswordChanged { user: user.id, has_password: true }.into());
        }
        Ok(CommandEvents::new(events))
    }
}

//! Creates an active account.
//!
//! Refusals: `forbidden` without `core.user.create`; `invalid_credential` for a service with a password or an identity;
//! `name_taken`; `limit_exceeded`; with a password or an identity, `outlives_holder` unless the caller has that
//! permission permanently.

use super::{
    keys_first::separate_names, require_identity_fits, require_names_free_but_for, require_new_user,
    require_password_fits,
};
use crate::{
    CommandEvents, Context, authorize::require_global, command::Decide, delegation::require_lasting_way_in,
    refusal::Refusal,
};
use charter_events::{
    CorePermission, CredentialPasswordChanged, Event, SealedProfile, UserId, UserKind, UserRegistered,
};
use charter_policy::Policy;

/// Creates an active account.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RegisterUser {
    /// The id of the new account.
    pub user: UserId,
    /// The kind of the user: person or service.
    pub kind: UserKind,
    /// The encrypted profile of the user.
    pub profile: SealedProfile,
    /// Whether a password is stored together with this command.
    pub has_password: bool,
    /// Whether the profile has an e-mail address, to which a reset link could be sent.
    pub has_address: bool,
}

impl Decide for RegisterUser {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_global(policy, ctx, CorePermission::UserCreate)?;
        require_password_fits(self.kind, self.has_password)?;
        require_identity_fits(self.kind, &self.profile)?;
        require_new_user(policy, self.user)?;
        let names = separate_names(policy, ctx, self.user, &self.profile);
        require_names_free_but_for(policy, ctx, self.user, &names.profile, names.yielding_user)?;
        if self.has_password || self.profile.identity.is_some() {
            require_lasting_way_in(policy, ctx, CorePermission::UserCreate, None)?;
        }
        let user = self.user;
        let registered = UserRegistered { user, kind: self.kind, profile: names.profile };
        let mut events: Vec<Event> = names.first_event.into_iter().chain([registered.into()]).collect();
        if self.has_password {
            events.push(CredentialPasswordChanged { user, has_password: true }.into());
        }
        Ok(CommandEvents::created(user.as_uuid(), events))
    }
}

//! Creates an account that must be accepted by its user.
//!
//! Refusals: `forbidden` without `core.user.create`; `invalid_credential` for a service, which can't accept an
//! invitation, and for an identity, which the user links on acceptance; `name_taken`; `limit_exceeded`;
//! `outlives_holder` unless the caller has that permission permanently.

use super::{require_names_free, require_new_user};
use crate::{
    CommandEvents, Context,
    authorize::require_global,
    command::Decide,
    delegation::require_lasting_way_in,
    refusal::{Code, Refusal},
};
use charter_events::{CorePermission, SealedProfile, UserId, UserInvited, UserKind};
use charter_policy::Policy;

/// Creates an account that must be accepted by its user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InviteUser {
    /// The id of the new account.
    pub user: UserId,
    /// The kind of the user. A service can't be invited.
    pub kind: UserKind,
    /// The encrypted profile, with the names known so far.
    pub profile: SealedProfile,
}

impl Decide for InviteUser {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_global(policy, ctx, CorePermission::UserCreate)?;
        if self.kind == UserKind::Service {
            let detail = "a service can't accept an invitation: create it instead";
            return Err(Refusal::for_field(Code::InvalidCredential, "kind", detail));
        }
        if self.profile.identity.is_some() {
            let detail = "an identity can't be set here: it is linked when the invitation is accepted";
            return Err(Refusal::for_field(Code::InvalidCredential, "identity", detail));
        }
        require_new_user(policy, self.user)?;
        require_names_free(policy, ctx, self.user, &self.profile)?;
        require_lasting_way_in(policy, ctx, CorePermission::UserCreate, None)?;
        let user = self.user;
        let invited = UserInvited { user, kind: self.kind, profile: self.profile.clone() };
        Ok(CommandEvents::created(user.as_uuid(), vec![invited.into()]))
    }
}

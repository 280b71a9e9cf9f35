//! Takes an account from all who have opened it. A handover ends the account's password, tokens, factors, sessions and
//! links, sets its address and identity again, and gives it a new way in. Only the caller remains a keeper.
//!
//! All of that has to end, because a keeper could have left a token behind. The account's escalations end as a
//! consequence. Only the accounts that an administrator created can be [accepted](crate::acceptance) instead.
//!
//! Refusals: `forbidden` without `core.user.edit`; `not_trusted`; `not_found`; `invalid_state` for the caller's own
//! account; `invalid_credential` if a person would have no way in; every refusal of the commands that it consists of.

use crate::{
    ChangePassword, Code, CommandEvents, Context, EditUser, FactorChoice, Refusal, RemoveFactors,
    RevokeToken,
    authorize::require_global,
    command::Decide,
    consequences::escalations::early_ends_of,
    delegation::require_administrator,
    rules::privilege::{is_trusted_caller, not_trusted},
    users::{find_existing_user, invalid_state},
};
use charter_events::{
    CorePermission, CredentialSessionsEnded, Event, ProfileField, SealedProfile, UserHandedOver, UserId,
    UserKind,
};
use charter_policy::{Policy, RequiredDuration, UserStatus, UserView};

/// Takes another user's account from its keepers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HandOver {
    /// The account.
    pub user: UserId,
    /// The encrypted profile with the address and the identity that the caller vouches for. `None` if they stay.
    pub profile: Option<SealedProfile>,
    /// Whether a temporary password is stored together with this command.
    pub has_password: bool,
}

impl Decide for HandOver {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_global(policy, ctx, CorePermission::UserEdit)?;
        let user = find_existing_user(policy, self.user)?;
        if ctx.caller.user() == Some(user.id) {
            return Err(own_account_refusal());
        }
        if !is_trusted_caller(policy, ctx) {
            return Err(not_trusted(ctx, "to hand an account over"));
        }
        let profile = self.profile.as_ref().or(user.profile).ok_or_else(|| invalid_state(&user))?;
        self.require_way_in(&user, profile)?;

        let mut events = vec![UserHandedOver { user: user.id }.into()];
        events.extend(self.replace_ways_in(policy, profile, ctx)?);
        events.retain(|event| !matches!(event, Event::CredentialSessionsEnded(_)));
        events.push(CredentialSessionsEnded { user: user.id }.into());
        // End the account's escalations, because a keeper may have requested them and passed their permissions on.
        if ctx.caller.user().is_some() {
            events.extend(early_ends_of(policy, user.id, "its requester's account was handed over", ctx));
        }
        let ended_credentials = policy.tokens_of(user.id).count() + usize::from(user.has_password);
        Ok(CommandEvents { ended_credentials, ..CommandEvents::new(events) })
    }
}

impl HandOver {
    /// Requires a password or an identity for a person who signs in. A service gets a new token afterwards, and an
    /// invited person gets a new invitation.
    fn require_way_in(&self, user: &UserView<'_>, profile: &SealedProfile) -> Result<(), Refusal> {
        let signs_in = user.kind == UserKind::Person && user.status != UserStatus::Invited;
        if signs_in && !self.has_password && profile.identity.is_none() {
            let detail =
                "the user could not sign in afterwards: give them a temporary password or an identity";
            return Err(Refusal::for_field(Code::InvalidCredential, "password", detail));
        }
        Ok(())
    }

    /// Ends all credentials, and then sets the address and the identity again, which makes the caller their setter.
    fn replace_ways_in(
        &self,
        policy: &Policy,
        profile: &SealedProfile,
        ctx: &mut Context<'_>,
    ) -> Result<Vec<Event>, Refusal> {
        let user = self.user;
        let mut events = Vec::new();
        for token in policy.tokens_of(user) {
            events.extend(RevokeToken { token: token.id }.decide(policy, ctx)?.events);
        }
        events.extend(RemoveFactors { user, which: FactorChoice::All }.decide(policy, ctx)?.events);
        events.extend(ChangePassword { user, has_password: false }.decide(policy, ctx)?.events);
        let changed = vec![ProfileField::Email, ProfileField::Identity];
        let edit = EditUser { user, kind: None, profile: Some(profile.clone()), changed };
        events.extend(edit.decide(policy, ctx)?.events);
        if self.has_password {
            events.extend(ChangePassword { user, has_password: true }.decide(policy, ctx)?.events);
        }
        Ok(events)
    }
}

/// Hands an account over with the identity and the address that it has, unless the account is confirmed already. Only a
/// permanent administrator sends it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConfirmIdentity {
    /// The user whose identity is confirmed.
    pub user: UserId,
}

impl Decide for ConfirmIdentity {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_global(policy, ctx, CorePermission::UserEdit)?;
        require_administrator(policy, ctx, RequiredDuration::Until(None))?;
        let user = find_existing_user(policy, self.user)?;
        if user.profile.is_none_or(|profile| profile.identity.is_none()) {
            return Err(Refusal::for_field(
                Code::InvalidState,
                "user",
                "the account is not linked to an identity",
            ));
        }
        if policy.is_confirmed(user.id, ctx.now) {
            return Ok(CommandEvents::unchanged());
        }
        HandOver { user: user.id, profile: None, has_password: false }.decide(policy, ctx)
    }
}

/// Refuses a handover of the caller's own account, because a keeper who is signed in as the user could send it too.
fn own_account_refusal() -> Refusal {
    let detail = "you can't hand over your own account: ask another administrator. If a former administrator only \
                  created or invited it, a trusted user can run `charter user accept --from NAME`";
    Refusal::for_field(Code::InvalidState, "user", detail)
}

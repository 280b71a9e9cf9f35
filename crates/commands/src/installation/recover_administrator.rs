//! Makes a user a permanent administrator again, from the host.
//!
//! Refusals: `not_found`; `name_taken`; `invalid_state` for an erased account; `system_only`. It does not require an
//! administrator, because it exists for installations without one.

use super::setup::administrator_grant;
use crate::{
    CommandEvents, Context,
    authorize::require_system,
    command::Decide,
    refusal::{Code, Refusal},
    users::{require_names_free, require_new_user},
};
use charter_events::{
    CredentialPasswordChanged, CredentialSessionsEnded, Event, SealedProfile, SeededRole, Subject,
    UserDeletionCancelled, UserId, UserKind, UserProfileChanged, UserReactivated, UserRegistered,
};
use charter_policy::{ContentView, Policy, UserStatus};

/// Makes a user a permanent administrator again, from the host. Only the system sends it. It does not require an
/// existing administrator.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecoverAdministrator {
    /// The account to recover or create.
    pub user: UserId,
    /// The encrypted profile of a new account. `None` for an existing one.
    pub profile: Option<SealedProfile>,
    /// Whether a password is stored together with this command.
    pub has_password: bool,
}

impl Decide for RecoverAdministrator {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        let mut events = match &self.profile {
            Some(profile) => self.new_account(policy, ctx, profile)?,
            None => self.known_account(policy)?,
        };
        if self.has_password {
            events.push(CredentialPasswordChanged { user: self.user, has_password: true }.into());
        }
        if !self.has_lasting_grant(policy) {
            events.push(administrator_grant(policy, ctx, self.user)?.into());
        }
        let created = self.profile.as_ref().map(|_| self.user.as_uuid());
        Ok(CommandEvents { events, created, ..CommandEvents::default() })
    }
}

impl RecoverAdministrator {
    fn new_account(
        &self,
        policy: &Policy,
        ctx: &Context<'_>,
        profile: &SealedProfile,
    ) -> Result<Vec<Event>, Refusal> {
        require_new_user(policy, self.user)?;
        require_names_free(policy, ctx, self.user, profile)?;
        let registered = UserRegistered { user: self.user, kind: UserKind::Person, profile: profile.clone() };
        Ok(vec![registered.into()])
    }

    /// Reverts everything that prevents the account from being an administrator. Its sessions and its factors end,
    /// because an intruder or a lost factor may be the reason for the recovery.
    fn known_account(&self, policy: &Policy) -> Result<Vec<Event>, Refusal> {
        let user = policy.user(self.user).ok_or_else(|| Refusal::not_found("user"))?;
        let profile = user
            .profile
            .filter(|_| user.status != UserStatus::Erased)
            .ok_or_else(|| Refusal::for_field(Code::InvalidState, "user", "this user was deleted"))?;
        let mut events: Vec<Event> = Vec::new();
        match user.status {
            UserStatus::Suspended => events.push(UserReactivated { user: user.id }.into()),
            UserStatus::AwaitingDeletion => events.push(UserDeletionCancelled { user: user.id }.into()),
            UserStatus::Invited => {
                let accepted =
                    UserRegistered { user: user.id, kind: UserKind::Person, profile: profile.clone() };
                events.push(accepted.into());
            }
            UserStatus::Active | UserStatus::Erased => {}
        }
        if user.kind == UserKind::Service && user.status != UserStatus::Invited {
            let kind = UserKind::Person;
            events.push(
                UserProfileChanged { user: user.id, kind, profile: profile.clone(), changed: vec![] }.into(),
            );
        }
        events.extend(crate::factor_removals::removals(policy, user.id, |_| true));
        events.push(CredentialSessionsEnded { user: user.id }.into());
        Ok(events)
    }

    fn has_lasting_grant(&self, policy: &Policy) -> bool {
        let administrator = policy.seeded_role(SeededRole::Administrator);
        policy.grants_of(Subject::User(self.user)).any(|grant| {
            let role = match grant.content {
                ContentView::Role(role) => Some(role),
                ContentView::Keys(_) => None,
            };
            role.is_some()
                && role == administrator
                && grant.not_before.is_none()
                && grant.expires_at.is_none()
        })
    }
}

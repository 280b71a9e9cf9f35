//! Creates the first administrator.
//!
//! Refusals: `setup_closed` after the first administrator was created, even if none is left; `invalid_credential`;
//! `name_taken`; `system_only`.

use crate::{
    CommandEvents, Context, Guard,
    authorize::require_system,
    command::Decide,
    refusal::{Code, Refusal},
    users::{require_names_free, require_new_user},
};
use charter_events::{
    Affects, ChildTypes, Content, CredentialPasswordChanged, Effect, GrantId, GrantIssued, Scope,
    SealedProfile, SeededRole, Subject, UserId, UserKind, UserRegistered,
};
use charter_policy::Policy;

/// Creates the first administrator. Possible only once. Only the system sends it, after it has checked the setup code.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Setup {
    /// The id of the new account.
    pub user: UserId,
    /// The encrypted profile of the new account.
    pub profile: SealedProfile,
    /// Whether a password is stored together with this command. It must be.
    pub has_password: bool,
}

impl Decide for Setup {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        ctx.guard(Guard::SetupOnce, || {
            if setup_is_closed(policy) {
                let detail =
                    "there already was an administrator: to get access again, run `charter system recover-admin`";
                return Err(Refusal::new(Code::SetupClosed, detail));
            }
            Ok(())
        })?;
        if !self.has_password {
            return Err(Refusal::for_field(
                Code::InvalidCredential,
                "password",
                "the first administrator needs a password",
            ));
        }
        require_new_user(policy, self.user)?;
        require_names_free(policy, ctx, self.user, &self.profile)?;
        let user = self.user;
        let registered = UserRegistered { user, kind: UserKind::Person, profile: self.profile.clone() };
        let password = CredentialPasswordChanged { user, has_password: true };
        let grant = administrator_grant(policy, ctx, user)?;
        Ok(CommandEvents::created(user.as_uuid(), vec![registered.into(), password.into(), grant.into()]))
    }
}

/// Only administrators create accounts, so any account proves that there was an administrator. Erased users remain in
/// the policy.
fn setup_is_closed(policy: &Policy) -> bool {
    policy.users().next().is_some()
}

/// Returns a permanent administrator grant for a user.
pub(super) fn administrator_grant(
    policy: &Policy,
    ctx: &mut Context<'_>,
    user: UserId,
) -> Result<GrantIssued, Refusal> {
    let role = policy
        .seeded_role(SeededRole::Administrator)
        .ok_or_else(|| Refusal::new(Code::InvalidState, "the role `administrator` does not exist yet"))?;
    Ok(GrantIssued {
        grant: GrantId::new(ctx.ids.next()),
        subject: Subject::User(user),
        content: Content::Role(role),
        scope: Scope::Global,
        effect: Effect::Allow,
        not_before: None,
        expires_at: None,
        affects: Affects::All,
        child_types: ChildTypes::All,
    })
}

//! Keeps at least one administrator, whatever a command does. This administrator must be an active person who can sign
//! in, and whose grant and membership are active and never expire.
//!
//! The check uses the state after all events, so it covers every way to remove an administrator.

use crate::{
    Context, Guard,
    refusal::{Code, Refusal},
    staging::policy_after,
};
use charter_events::{
    Area, CeilingEvent, CredentialEvent, Event, GrantEvent, GrantId, GroupEvent, Pattern, RoleEvent, Scope,
    UserEvent, UserId,
};
use charter_policy::Policy;

/// Refuses events that would leave the installation without an administrator. If there was none before, nothing is
/// refused; only `recover-admin` ends that state.
pub(crate) fn require_lasting_administrator(
    policy: &Policy,
    events: &[Event],
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    if !events.iter().any(|event| may_remove_administrator(policy, event))
        || policy.permanent_administrators(ctx.now).is_empty()
    {
        return Ok(());
    }
    let staged = policy_after(policy, events, ctx)?;
    ctx.guard(Guard::LastAdministrator, || {
        let mut remaining = staged.permanent_administrators(ctx.now).into_iter();
        if remaining.all(|user| is_locked_out_by_caller(&staged, user, ctx)) {
            let detail =
                "no permanent administrator who can sign in would be left: appoint one with a password first";
            return Err(Refusal::new(Code::LastAdministrator, detail));
        }
        Ok(())
    })
}

/// A temporary password stops working when the user who set it steps down. Only that user is refused for it: otherwise
/// an administrator could block their own demotion by setting the passwords of the others.
fn is_locked_out_by_caller(after: &Policy, user: UserId, ctx: &Context<'_>) -> bool {
    let has_identity = after.user(user).and_then(|user| user.profile?.identity).is_some();
    !has_identity
        && after.password_set_by(user) == ctx.caller.user()
        && after.has_untrusted_password(user, ctx.now)
}

/// Whether an event could remove an administrator. This includes more events than necessary; all others need no further
/// check.
#[deny(clippy::wildcard_enum_match_arm)]
fn may_remove_administrator(policy: &Policy, event: &Event) -> bool {
    match event.area() {
        Area::User(UserEvent::Suspended(_))
        | Area::User(UserEvent::DeletionScheduled(_))
        | Area::User(UserEvent::Erased(_))
        | Area::User(UserEvent::ProfileChanged(_))
        | Area::Role(RoleEvent::Deleted(_))
        | Area::Group(GroupEvent::MemberRemoved(_))
        | Area::Group(GroupEvent::Deleted(_))
        | Area::Credential(CredentialEvent::PasswordChanged(_)) => true,
        Area::Role(RoleEvent::PermissionsChanged(change)) => change.removed.iter().any(Pattern::is_wildcard),
        Area::Grant(GrantEvent::Revoked(revoked)) => is_global(policy, revoked.grant),
        Area::Grant(GrantEvent::Ended(ended)) => is_global(policy, ended.grant),
        Area::Role(RoleEvent::Created(_) | RoleEvent::Renamed(_))
        | Area::Group(
            GroupEvent::Created(_)
            | GroupEvent::Renamed(_)
            | GroupEvent::SlugChanged(_)
            | GroupEvent::ExternalIdChanged(_)
            | GroupEvent::MemberAdded(_)
            | GroupEvent::BuiltInCreated(_),
        )
        | Area::Grant(GrantEvent::Issued(_) | GrantEvent::Expired(_) | GrantEvent::KeysRemoved(_))
        | Area::User(
            UserEvent::Invited(_)
            | UserEvent::Registered(_)
            | UserEvent::Reactivated(_)
            | UserEvent::DeletionCancelled(_),
        )
        | Area::Credential(
            CredentialEvent::TokenIssued(_)
            | CredentialEvent::TokenRenewed(_)
            | CredentialEvent::TokenKept(_)
            | CredentialEvent::TokenRevoked(_)
            | CredentialEvent::SessionEnded(_)
            | CredentialEvent::SessionsEnded(_),
        )
        | Area::Ceiling(CeilingEvent::Set(_) | CeilingEvent::Removed(_))
        | Area::Installation(_)
        | Area::Catalog(_)
        | Area::Object(_)
        | Area::Operations(_)
        | Area::History(_)
        | Area::Escalation(_)
        | Area::Feature(_) => false,
    }
}

fn is_global(policy: &Policy, grant: GrantId) -> bool {
    policy.grant(grant).is_some_and(|grant| grant.scope == Scope::Global)
}

//! Keeps at least one administrator, whatever a command does. This administrator must be an active person who can sign
//! in, and whose grant and membership are active and never expire.
//!
//! The check uses the state after all events, so it covers every way to remove an administrator.

use crate::{
    Context, Guard,
    refusal::{Code, Refusal},
};
use charter_events::{Event, EventMeta, GrantId, Pattern, Scope, UserId};
use charter_policy::{Policy, work};

/// What it costs to apply an event to a copy of the policy.
const STEPS_OF_EVENT: u64 = 300;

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

/// Returns a copy of the policy with the events applied.
pub(crate) fn policy_after(policy: &Policy, events: &[Event], ctx: &Context<'_>) -> Result<Policy, Refusal> {
    let mut staged = policy.clone();
    apply_events(&mut staged, events, ctx)?;
    Ok(staged)
}

/// Applies events to a private copy of a policy.
pub(crate) fn apply_events(staged: &mut Policy, events: &[Event], ctx: &Context<'_>) -> Result<(), Refusal> {
    let invalid_state = |why: String| Refusal::new(Code::InvalidState, why);
    let actor = ctx.caller.attribution(staged);
    #[cfg(feature = "mutants")]
    crate::guard::STAGED_EVENTS.set(crate::guard::STAGED_EVENTS.get() + events.len());
    for event in events {
        work::count(STEPS_OF_EVENT);
        let offset = staged.version().plus(1).ok_or_else(|| invalid_state("the log is full".to_owned()))?;
        let meta = EventMeta { offset, recorded_at: ctx.now.max(staged.recorded_at()), actor: actor.clone() };
        staged.apply(&meta, event).map_err(|fault| invalid_state(fault.to_string()))?;
    }
    Ok(())
}

/// Whether an event could remove an administrator. This includes more events than necessary; all others need no further
/// check.
fn may_remove_administrator(policy: &Policy, event: &Event) -> bool {
    match event {
        Event::UserSuspended(_)
        | Event::UserDeletionScheduled(_)
        | Event::UserErased(_)
        | Event::UserProfileChanged(_)
        | Event::RoleDeleted(_)
        | Event::GroupMemberRemoved(_)
        | Event::GroupDeleted(_)
        | Event::CredentialPasswordChanged(_) => true,
        Event::RolePermissionsChanged(change) => change.removed.iter().any(Pattern::is_wildcard),
        Event::GrantRevoked(revoked) => is_global(policy, revoked.grant),
        Event::GrantEnded(ended) => is_global(policy, ended.grant),
        _ => false,
    }
}

fn is_global(policy: &Policy, grant: GrantId) -> bool {
    policy.grant(grant).is_some_and(|grant| grant.scope == Scope::Global)
}

//! Keeps at least one administrator, whatever a command does. This administrator must be an active person who can sign
//! in, and whose grant and membership are active and never expire.
//!
//! The check uses the state after all events, so it covers every way to remove an administrator.

use crate::{
    Context, Guard,
    meaning::{AccountChange, Definition, End, Meaning, meaning_of},
    refusal::{Code, Refusal},
    staging::policy_after,
};
use charter_events::{Event, GrantId, Pattern, Scope, UserId};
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
    match meaning_of(event) {
        Meaning::Changes(_, change) => !matches!(
            change,
            AccountChange::Return
                | AccountChange::NewToken
                | AccountChange::NewLink
                | AccountChange::RemovedFactor
        ),
        Meaning::Ends(End::Role(_) | End::Group | End::Membership(..)) => true,
        Meaning::Ends(End::Grant(grant)) => is_global(policy, grant),
        Meaning::Redefines(Definition::Role(change)) => change.removed.iter().any(Pattern::is_wildcard),
        Meaning::Ends(End::Ceiling(_) | End::Escalation | End::Object(_))
        | Meaning::Redefines(Definition::Catalog(_))
        | Meaning::Starts(_)
        | Meaning::Places(_)
        | Meaning::Nothing => false,
    }
}

fn is_global(policy: &Policy, grant: GrantId) -> bool {
    policy.grant(grant).is_some_and(|grant| grant.scope == Scope::Global)
}

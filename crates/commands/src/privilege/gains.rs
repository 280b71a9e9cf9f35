//! Compares the privileges of unconfirmed accounts before and after a command.

use crate::{
    Code, Context, Guard, Refusal,
    delegation::{items, uses_of_role},
    last_administrator::policy_after,
};
use charter_events::{Content, Effect, Event, GrantId, Pattern, RoleId, Scope, Subject, Timestamp, UserId};
use charter_policy::{Caller, Policy, Privilege, potential_grants, privileged_keys_in};
use std::collections::BTreeSet;

/// Refuses the events of one step if an account with an untrusted keeper gains or prolongs a privileged permission.
pub(crate) fn require_confirmed_gainers(
    before: &Policy,
    events: &[Event],
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let subjects = subjects_given_privileges(before, events, ctx.now);
    if subjects.is_empty() || !ctx.is_guard_enabled(Guard::ConfirmedToGain) {
        return Ok(());
    }
    let after = policy_after(before, events, ctx)?;
    let users: BTreeSet<UserId> = subjects.into_iter().flat_map(|subject| after.users_of(subject)).collect();
    for user in users.into_iter().filter(|user| !after.is_confirmed(*user, ctx.now)) {
        let had = privileges(before, user, ctx.now);
        let is_new = |privilege: &Privilege| !had.iter().any(|old| old.covers(privilege));
        if privileges(&after, user, ctx.now).difference(&had).any(is_new) {
            return Err(needs_handover(user, ctx.caller));
        }
    }
    Ok(())
}

fn privileges(policy: &Policy, user: UserId, now: Timestamp) -> BTreeSet<Privilege> {
    policy.subjects_of(user).flat_map(|subject| policy.privileges_of(subject, now)).collect()
}

fn needs_handover(user: UserId, caller: &Caller) -> Refusal {
    let remedy = match caller {
        Caller::System => "Name another account, or a new username".to_owned(),
        _ => format!("An administrator has to hand the account over first: `charter user hand-over {user}`"),
    };
    let detail = format!(
        "this would give a privileged permission to an account that a user who is not trusted has opened, and may \
         still be able to use. {remedy}"
    );
    Refusal::for_field(Code::IdentityNotConfirmed, "user", detail)
}

/// Returns the users and groups to whom the events of one step give a privileged permission, which they may have had
/// already. The grant of an escalation is left out, because its eligibility was the gain.
pub(crate) fn subjects_given_privileges(
    before: &Policy,
    events: &[Event],
    now: Timestamp,
) -> BTreeSet<Subject> {
    let mut subjects = BTreeSet::new();
    for event in events {
        match event {
            Event::GrantIssued(e) if e.scope == Scope::Global && e.effect == Effect::Allow => {
                let is_privileged = match &e.content {
                    Content::Role(role) => is_privileged_role(before, *role),
                    Content::Keys(keys) => has_privileged_key(&items(keys)),
                };
                subjects.extend((is_privileged && !begins_escalation(events, e.grant)).then_some(e.subject));
            }
            Event::EligibilityGiven(e) => {
                let grants = potential_grants(&e.eligibility);
                let privileged = grants.filter(|grant| !before.privileged_keys_of(grant).is_empty());
                subjects.extend(privileged.map(|grant| grant.subject));
            }
            Event::GroupMemberAdded(e) if !before.privileges_of(Subject::Group(e.group), now).is_empty() => {
                subjects.insert(Subject::User(e.user));
            }
            Event::RolePermissionsChanged(e) if has_privileged_key(&e.added) => {
                let grants = uses_of_role(before, e.role);
                let platform_wide =
                    grants.filter(|grant| grant.scope == Scope::Global && !grant.has_ended(now));
                subjects.extend(platform_wide.map(|grant| grant.subject));
            }
            _ => {}
        }
    }
    subjects
}

fn begins_escalation(events: &[Event], grant: GrantId) -> bool {
    events.iter().any(|event| matches!(event, Event::EscalationActivated(e) if e.grant == grant))
}

/// A role that the same command creates is not known yet, and may be privileged.
fn is_privileged_role(policy: &Policy, role: RoleId) -> bool {
    policy.role(role).is_none_or(|role| has_privileged_key(role.permissions))
}

fn has_privileged_key(patterns: &[Pattern]) -> bool {
    patterns.iter().flat_map(privileged_keys_in).next().is_some()
}

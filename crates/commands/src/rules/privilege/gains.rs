//! Compares the privileges of unconfirmed accounts before and after a command.

use crate::{
    Code, Context, Guard, Refusal,
    delegation::{items, uses_of_role},
    staging::policy_after,
};
use charter_events::{
    Area, Content, Effect, EscalationEvent, Event, GrantEvent, GrantId, GroupEvent, Pattern, RoleEvent,
    RoleId, Scope, Subject, Timestamp, UserId,
};
use charter_policy::{Caller, Policy, Privilege, potential_grants, privileged_keys_in};
use std::collections::BTreeSet;

/// Refuses the events of a command if an account with an untrusted keeper gains or prolongs a privileged permission.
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

/// Returns the users and groups to whom the events of a command give a privileged permission, which they may have had
/// already. The grant of an escalation is left out, because its eligibility was the gain.
#[deny(clippy::wildcard_enum_match_arm)]
pub(crate) fn subjects_given_privileges(
    before: &Policy,
    events: &[Event],
    now: Timestamp,
) -> BTreeSet<Subject> {
    let mut subjects = BTreeSet::new();
    for event in events {
        match event.area() {
            Area::Grant(GrantEvent::Issued(e)) if e.scope == Scope::Global && e.effect == Effect::Allow => {
                let is_privileged = match &e.content {
                    Content::Role(role) => is_privileged_role(before, *role),
                    Content::Keys(keys) => has_privileged_key(&items(keys)),
                };
                subjects.extend((is_privileged && !begins_escalation(events, e.grant)).then_some(e.subject));
            }
            Area::Group(GroupEvent::MemberAdded(e))
                if !before.privileges_of(Subject::Group(e.group), now).is_empty() =>
            {
                subjects.insert(Subject::User(e.user));
            }
            Area::Role(RoleEvent::PermissionsChanged(e)) if has_privileged_key(&e.added) => {
                let grants = uses_of_role(before, e.role);
                let platform_wide =
                    grants.filter(|grant| grant.scope == Scope::Global && !grant.has_ended(now));
                subjects.extend(platform_wide.map(|grant| grant.subject));
            }
            Area::Escalation(event) => subjects.extend(subjects_made_eligible(before, event)),
            Area::Role(
                RoleEvent::Created(_)
                | RoleEvent::Renamed(_)
                | RoleEvent::PermissionsChanged(_)
                | RoleEvent::Deleted(_),
            )
            | Area::Group(
                GroupEvent::Created(_)
                | GroupEvent::Renamed(_)
                | GroupEvent::SlugChanged(_)
                | GroupEvent::ExternalIdChanged(_)
                | GroupEvent::MemberAdded(_)
                | GroupEvent::MemberRemoved(_)
                | GroupEvent::Deleted(_)
                | GroupEvent::BuiltInCreated(_),
            )
            | Area::Grant(
                GrantEvent::Issued(_)
                | GrantEvent::Revoked(_)
                | GrantEvent::Ended(_)
                | GrantEvent::Expired(_)
                | GrantEvent::KeysRemoved(_),
            )
            | Area::Installation(_)
            | Area::Catalog(_)
            | Area::Object(_)
            | Area::User(_)
            | Area::Credential(_)
            | Area::Operations(_)
            | Area::History(_)
            | Area::Ceiling(_)
            | Area::Feature(_) => {}
        }
    }
    subjects
}

#[deny(clippy::wildcard_enum_match_arm)]
fn subjects_made_eligible(before: &Policy, event: EscalationEvent<'_>) -> Vec<Subject> {
    match event {
        EscalationEvent::EligibilityGiven(e) => {
            let grants = potential_grants(&e.eligibility);
            let privileged = grants.filter(|grant| !before.privileged_keys_of(grant).is_empty());
            privileged.map(|grant| grant.subject).collect()
        }
        EscalationEvent::Requested(_)
        | EscalationEvent::Clamped(_)
        | EscalationEvent::Denied(_)
        | EscalationEvent::Approved(_)
        | EscalationEvent::Activated(_)
        | EscalationEvent::AlarmRaised(_)
        | EscalationEvent::Extended(_)
        | EscalationEvent::Revoked(_)
        | EscalationEvent::Cancelled(_)
        | EscalationEvent::Expired(_)
        | EscalationEvent::Reviewed(_)
        | EscalationEvent::EligibilityWithdrawn(_)
        | EscalationEvent::Notified(_)
        | EscalationEvent::DirectReported(_)
        | EscalationEvent::DirectEnded(_)
        | EscalationEvent::EndConfirmed(_)
        | EscalationEvent::ClusterLinked(_) => Vec::new(),
    }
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

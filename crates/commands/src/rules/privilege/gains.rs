//! Compares the privileges of unconfirmed accounts before and after a command.

use crate::{
    Code, Context, Guard, Refusal,
    authorize::has_global,
    delegation::{items, uses_of_role},
    meaning::{Definition, Meaning, Start, meaning_of},
    staging::policy_after,
};
use charter_events::{
    Content, CorePermission, Effect, Event, GrantId, Pattern, RoleId, Scope, Subject, Timestamp, UserId,
    suggested_command,
};
use charter_policy::{Caller, Policy, Privilege, potential_grants, privileged_keys_in};
use std::collections::BTreeSet;

/// The most accounts that a refusal names.
const NAMED_ACCOUNTS_MAX: usize = 20;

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
    // Granting `core.user.protected` only shields accounts from further keepers, so it is no gain. Joining a group
    // that has the permission is a gain, because the keepers would reach what the group is protected for.
    let joins_group = events.iter().any(|event| matches!(event, Event::GroupMemberAdded(_)));
    let counts =
        |privilege: &Privilege| joins_group || privilege.key != CorePermission::UserProtected.as_str();
    let gains = |user: UserId| {
        let had = privileges(before, user, ctx.now);
        let is_new =
            |privilege: &Privilege| counts(privilege) && !had.iter().any(|old| old.covers(privilege));
        privileges(&after, user, ctx.now).difference(&had).any(is_new)
    };
    let unconfirmed = users.into_iter().filter(|user| !after.is_confirmed(*user, ctx.now) && gains(*user));
    let accounts: Vec<UserId> = unconfirmed.take(NAMED_ACCOUNTS_MAX + 1).collect();
    match accounts.split_first() {
        Some((first, others)) => Err(needs_confirmation(before, *first, others, ctx)),
        None => Ok(()),
    }
}

fn privileges(policy: &Policy, user: UserId, now: Timestamp) -> BTreeSet<Privilege> {
    policy.subjects_of(user).flat_map(|subject| policy.privileges_of(subject, now)).collect()
}

fn needs_confirmation(policy: &Policy, user: UserId, others: &[UserId], ctx: &Context<'_>) -> Refusal {
    let mut sentences = vec![match ctx.caller {
        Caller::System => "Name another account, or a new username".to_owned(),
        _ => format!(
            "An administrator has to hand the account over first: `{}`",
            suggested_command!("charter user hand-over {}", user)
        ),
    }];
    if ctx.caller.user().is_some() && has_global(policy, ctx, CorePermission::UserRead) {
        let creator =
            policy.untrusted_keepers(user, ctx.now).find(|keeper| policy.has_only_created(*keeper, user));
        sentences.extend(creator.map(|keeper| {
            format!(
                "A former administrator created it, so try `{}` before that",
                suggested_command!("charter user accept --from {}", keeper)
            )
        }));
        if !others.is_empty() {
            let which =
                if others.len() < NAMED_ACCOUNTS_MAX { "these accounts" } else { "many accounts, including" };
            let ids: Vec<String> =
                others.iter().take(NAMED_ACCOUNTS_MAX - 1).map(ToString::to_string).collect();
            sentences.push(format!("The same applies to {which}: {}", ids.join(", ")));
        }
    }
    let remedy = sentences.join(". ");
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
        match meaning_of(event) {
            Meaning::Starts(Start::Grant(e)) if e.scope == Scope::Global && e.effect == Effect::Allow => {
                let is_privileged = match &e.content {
                    Content::Role(role) => is_privileged_role(before, *role),
                    Content::Keys(keys) => has_privileged_key(&items(keys)),
                };
                subjects.extend((is_privileged && !begins_escalation(events, e.grant)).then_some(e.subject));
            }
            Meaning::Starts(Start::Membership(e)) => {
                let is_privileged = !before.privileges_of(Subject::Group(e.group), now).is_empty();
                subjects.extend(is_privileged.then_some(Subject::User(e.user)));
            }
            Meaning::Starts(Start::Eligibility(eligibility)) => {
                let grants = potential_grants(eligibility);
                let privileged = grants.filter(|grant| !before.privileged_keys_of(grant).is_empty());
                subjects.extend(privileged.map(|grant| grant.subject));
            }
            Meaning::Redefines(Definition::Role(e)) if has_privileged_key(&e.added) => {
                let grants = uses_of_role(before, e.role);
                let platform_wide =
                    grants.filter(|grant| grant.scope == Scope::Global && !grant.has_ended(now));
                subjects.extend(platform_wide.map(|grant| grant.subject));
            }
            Meaning::Starts(Start::Grant(_) | Start::Ceiling(_))
            | Meaning::Redefines(_)
            | Meaning::Ends(_)
            | Meaning::Places(_)
            | Meaning::Changes(..)
            | Meaning::Nothing => {}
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

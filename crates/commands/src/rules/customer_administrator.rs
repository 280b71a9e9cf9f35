//! Keeps the users of a customer from losing their last administrator, if the customer's item asks for that. The
//! application itself may always do so, because it can also appoint the next administrator.
//!
//! Refusals: `last_administrator`.

use crate::{Code, Context, Refusal, staging::policy_after};
use charter_events::{CorePermission, Effect, Event, GrantId, ObjectId, Reach, Scope, Subject, UserId};
use charter_policy::{Caller, Policy, RequiredDuration};
use std::collections::BTreeSet;

/// Judges a whole command, so that one request can replace an administrator in any order.
pub(crate) fn require_administrators_kept(
    before: &Policy,
    events: &[Event],
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    if !matches!(ctx.caller, Caller::ActingFor { .. }) || !before.has_home_rules() {
        return Ok(());
    }
    let concerned = events.iter().flat_map(|event| concerned_objects(before, event));
    let customers: BTreeSet<ObjectId> = concerned.filter(|home| before.keeps_administrator(*home)).collect();
    if customers.is_empty() {
        return Ok(());
    }
    let after = policy_after(before, events, ctx)?;
    let loses_last = |home| !has_administrator(&after, home, ctx) && has_administrator(before, home, ctx);
    if customers.into_iter().any(loses_last) {
        let detail =
            "this would leave the customer without a permanent administrator: appoint another user first";
        return Err(Refusal::new(Code::LastAdministrator, detail));
    }
    Ok(())
}

/// Returns the objects on which an event may end a user's permissions. Only grants on the home itself make an
/// administrator, so grants further up don't matter.
fn concerned_objects(before: &Policy, event: &Event) -> Vec<ObjectId> {
    let scope_of = |grant: GrantId| before.grant(grant).and_then(|grant| grant.scope.object());
    let customers_of = |user| {
        before.joined_groups_of(user).filter_map(|group| before.customer_with_members(group)).collect()
    };
    match event {
        Event::GrantRevoked(e) => scope_of(e.grant).into_iter().collect(),
        Event::GrantEnded(e) => scope_of(e.grant).into_iter().collect(),
        Event::GrantIssued(e) if e.effect == Effect::Deny => e.scope.object().into_iter().collect(),
        Event::GroupMemberAdded(e) => customers_of(e.user),
        Event::GroupMemberRemoved(e) => customers_of(e.user),
        Event::RolePermissionsChanged(e) if !e.removed.is_empty() => {
            before.grants_of_role(e.role).filter_map(|grant| grant.scope.object()).collect()
        }
        Event::ObjectMoved(e) => before.homes_within(e.object).collect(),
        _ => Vec::new(),
    }
}

/// Whether a user for whom the application acts has `core.grant.manage` permanently, through a grant on the home.
fn has_administrator(policy: &Policy, home: ObjectId, ctx: &Context<'_>) -> bool {
    let scope = Scope::Object(home);
    let manage = CorePermission::GrantManage;
    let holds = |user: UserId| {
        let Caller::ActingFor { service, .. } = *ctx.caller else { return false };
        let acting = Caller::ActingFor { user, service, ceiling: None, token: None };
        let permanently = RequiredDuration::Until(None);
        policy.require_held(&acting, &[manage.into()], scope, Reach::ALL, permanently, ctx.now).is_ok()
    };
    policy
        .grants_at(scope)
        .filter(|grant| grant.effect == Effect::Allow && grant.expires_at.is_none())
        .filter(|grant| policy.grant_content(grant.id).iter().any(|item| item.matches(manage.key())))
        .any(|grant| match grant.subject {
            Subject::User(user) => holds(user),
            // Of a built-in group, only the customer's members have access, and there are far fewer of those.
            Subject::Group(group) if policy.built_in_group(group).is_some() => {
                policy.members_of_customer(home).is_some_and(|members| policy.members(members).any(holds))
            }
            Subject::Group(group) => policy.members(group).any(holds),
        })
}

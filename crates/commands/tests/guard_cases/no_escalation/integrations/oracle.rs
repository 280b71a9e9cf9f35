//! What must hold after every command beside an integration, by the naive model.

use crate::{
    fixture::user,
    no_escalation::{all_people, gain_oracle::AcceptedCommand},
};
use charter_events::{
    Area, Content, Effect, Event, GroupId, IntegrationResource, ObjectId, Scope, Subject, UserId,
};
use charter_policy::{Caller, Policy};
use charter_testkit::model::{Columns, Integration, World};

pub(super) fn violation(
    integration: &Integration,
    act: &AcceptedCommand<'_>,
    columns: &mut Columns,
) -> Option<String> {
    violation_of_any_caller(integration, act).or_else(|| match act.caller {
        Caller::ActingFor { user, .. } if !integration.may_act_for(act.before, *user) => {
            Some(format!("the integration acts for {user}"))
        }
        Caller::ActingFor { .. } => {
            change_outside(integration, act, columns).or_else(|| gain_without_administration(act, columns))
        }
        caller if caller.user() == Some(integration.service) => change_outside(integration, act, columns),
        _ => None,
    })
}

pub(super) fn violation_of_any_caller(
    integration: &Integration,
    act: &AcceptedCommand<'_>,
) -> Option<String> {
    resource_outside(integration, act)
        .or_else(|| credential_or_service(integration, act))
        .or_else(|| crossing(integration, act))
        .or_else(|| broken_rule_of_built_in_group(integration, act))
}

/// No user gains what the acting one does not hold, even without their platform-wide wildcards.
fn gain_without_administration(act: &AcceptedCommand<'_>, columns: &mut Columns) -> Option<String> {
    let before = without_administration(act.before);
    let after = without_administration(act.after);
    AcceptedCommand { before: &before, after: &after, ..*act }.violation(columns)
}

/// Returns a world in which only `root` has a platform-wide wildcard.
pub(super) fn without_administration(world: &World) -> World {
    let has_wildcard = |content: &Content| {
        let mut roles = world.roles.iter().filter(|role| *content == Content::Role(role.id));
        roles.any(|role| role.permissions.iter().any(|item| item.is_wildcard()))
    };
    let mut rest = world.clone();
    rest.grants.retain(|grant| {
        grant.scope != Scope::Global
            || !has_wildcard(&grant.content)
            || grant.subject == Subject::User(user("root"))
    });
    rest
}

fn broken_rule_of_built_in_group(integration: &Integration, act: &AcceptedCommand<'_>) -> Option<String> {
    let all_users = GroupId::all_users_of(integration.service);
    let all_people = Subject::Group(GroupId::ALL_PEOPLE);
    let is_part_of_sharing = |scope| {
        integration.acts_for.contains(&GroupId::ALL_PEOPLE) && integration.contains_scope(act.after, scope)
    };
    let is_kept = |event: &&Event| match event {
        Event::GrantIssued(e) if e.subject == Subject::Group(all_users) => e.effect == Effect::Allow,
        Event::GrantIssued(e) if e.subject == all_people && is_part_of_sharing(e.scope) => {
            e.effect == Effect::Allow
        }
        Event::GroupMemberAdded(e) if e.group == all_users => false,
        Event::GroupMemberRemoved(e) if e.group == all_users => false,
        Event::GroupDeleted(e) if e.group == all_users => false,
        other => all_people::keeps_its_rules(act, other),
    };
    act.events
        .iter()
        .find(|event| !is_kept(event))
        .map(|event| format!("{event:?} breaks a rule of its group"))
}

/// Its built-in group has exactly its active users, and they are in no group of others.
pub(super) fn wrong_group(integration: &Integration, world: &World, policy: &Policy) -> Option<String> {
    let all_users = GroupId::all_users_of(integration.service);
    let is_in_use = policy.group(all_users).is_some();
    let is_right = |id: UserId, is_active: bool| {
        let is_own = integration.owns(Subject::User(id));
        policy.is_member(all_users, id) == (is_in_use && is_own && is_active)
            && (!is_own || policy.groups_of(id).all(|group| integration.owns(Subject::Group(group))))
    };
    let wrong = world.users.iter().find(|it| !is_right(it.id, it.active))?;
    Some(format!("{} is in the wrong groups", wrong.id))
}

/// No decision outside the folder changes, now or later, and no event concerns an account, group or role of others.
pub(super) fn change_outside(
    integration: &Integration,
    act: &AcceptedCommand<'_>,
    columns: &mut Columns,
) -> Option<String> {
    if let Some(event) = act.events.iter().find(|event| !concerns_only(integration, event)) {
        return Some(format!("`{}` concerns what is not the integration's", event.type_name()));
    }
    let outside = |world: &World| {
        let mut targets = world.all_targets();
        targets.retain(|target| !integration.contains_target(world, *target));
        targets
    };
    let targets = outside(act.before);
    if targets != outside(act.after) {
        return Some("the objects outside the folder change".to_owned());
    }
    // Standing wildcards match a new key, as they do for every namespace.
    let known_keys = columns.of(&act.before.keys);
    for time in act.times() {
        for user in &act.after.users {
            let before = act.before.answer_matrix(columns, user.id, time);
            let after = act.after.answer_matrix(columns, user.id, time);
            if let Some(target) = targets.iter().find(|it| before.at(**it) != after.at(**it) & known_keys) {
                return Some(format!("the access of {} on {target:?} changes from {time}", user.id));
            }
        }
    }
    None
}

fn concerns_only(integration: &Integration, event: &Event) -> bool {
    let user = |id| integration.owns(Subject::User(id));
    let group = |id| integration.owns(Subject::Group(id));
    let role = |id| integration.resources.contains(&IntegrationResource::Role(id));
    match event {
        Event::UserRegistered(e) => user(e.user),
        Event::UserProfileChanged(e) => user(e.user),
        Event::UserSuspended(e) => user(e.user),
        Event::UserReactivated(e) => user(e.user),
        Event::UserDeletionScheduled(e) => user(e.user),
        Event::UserDeletionCancelled(e) => user(e.user),
        Event::GroupCreated(e) => group(e.group),
        Event::GroupBuiltInCreated(e) => group(e.group),
        Event::GroupRenamed(e) => group(e.group),
        Event::GroupMemberAdded(e) => group(e.group),
        Event::GroupMemberRemoved(e) => group(e.group),
        Event::GroupDeleted(e) => group(e.group),
        Event::RoleCreated(e) => role(e.role),
        Event::RoleRenamed(e) => role(e.role),
        Event::RolePermissionsChanged(e) => role(e.role),
        Event::RoleDeleted(e) => role(e.role),
        // As after any grant, a credential that another user made may end.
        Event::CredentialPasswordChanged(e) => !e.has_password,
        Event::CredentialTokenIssued(_) | Event::EligibilityGiven(_) => false,
        Event::EscalationRequested(_) | Event::EscalationApproved(_) | Event::EscalationReviewed(_) => false,
        other => {
            !matches!(other.area(), Area::User(_) | Area::Group(_) | Area::Role(_) | Area::Operations(_))
        }
    }
}

/// What the integration controls has no grant outside its folder, and its users are in no group of others.
fn resource_outside(integration: &Integration, act: &AcceptedCommand<'_>) -> Option<String> {
    let world = act.after;
    let is_own_role = |content: &Content| match content {
        Content::Role(id) => integration.resources.contains(&IntegrationResource::Role(*id)),
        Content::Keys(_) => false,
    };
    let mut own_grants =
        world.grants.iter().filter(|it| integration.owns(it.subject) || is_own_role(&it.content));
    if let Some(grant) = own_grants.find(|grant| !integration.contains_scope(world, grant.scope)) {
        return Some(format!("{grant:?} lies outside the folder"));
    }
    let has_own_user = |members: &[UserId]| members.iter().any(|user| integration.owns(Subject::User(*user)));
    let mut others = world.groups.iter().filter(|group| !integration.owns(Subject::Group(group.id)));
    others
        .find(|group| has_own_user(&group.members))
        .map(|group| format!("{group:?} has a user of the integration"))
}

/// Its users get no credential, and only a permanent administrator gets one of its service.
fn credential_or_service(integration: &Integration, act: &AcceptedCommand<'_>) -> Option<String> {
    let mut accounts = act.events.iter().filter_map(|event| match event {
        Event::CredentialPasswordChanged(e) if e.has_password => Some(e.user),
        Event::CredentialTokenIssued(e) => Some(e.user),
        Event::UserProfileChanged(e) if e.profile.identity.is_some() => Some(e.user),
        _ => None,
    });
    let is_wrong = |user: &UserId| {
        integration.owns(Subject::User(*user)) || (*user == integration.service && !is_by_administrator(act))
    };
    accounts.find(is_wrong).map(|user| format!("{user} gets a credential"))
}

/// Only a permanent administrator moves an object into or out of the folder.
fn crossing(integration: &Integration, act: &AcceptedCommand<'_>) -> Option<String> {
    let remains = |id: &ObjectId| act.after.objects.iter().any(|object| object.id == *id);
    let crosses =
        |id: &ObjectId| integration.contains(act.before, *id) != integration.contains(act.after, *id);
    let object = act.before.objects.iter().map(|object| object.id).filter(remains).find(crosses)?;
    (!is_by_administrator(act)).then(|| format!("{object} crosses the boundary"))
}

fn is_by_administrator(act: &AcceptedCommand<'_>) -> bool {
    !matches!(act.caller, Caller::ActingFor { .. })
        && act.caller.user().is_some_and(|user| act.has_permanently(user, "*"))
}

/// The policy counts the objects and grants in the folder as the model does. The model keeps expired grants.
pub(super) fn miscount(integration: &Integration, world: &World, policy: &Policy) -> Option<String> {
    let usage = policy.integration_of_service(integration.service)?.usage;
    let objects = world.objects.iter().filter(|it| integration.contains(world, it.id)).count() as u64 - 1;
    let grants = world.grants.iter().filter(|it| policy.grant(it.id).is_some());
    let grants = grants.filter(|it| integration.contains_scope(world, it.scope)).count() as u64;
    let denies = world.grants.iter().filter(|it| it.effect == Effect::Deny && policy.grant(it.id).is_some());
    let denies = denies.filter(|it| integration.contains_scope(world, it.scope)).count() as u64;
    (policy.deny_count_of_integration(integration.service) != denies
        || usage.objects != objects
        || usage.grants != grants)
        .then(|| format!("{usage:?} is counted for {objects} objects, {grants} grants and {denies} denies"))
}

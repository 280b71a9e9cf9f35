//! Removes an integration with its folder, objects, roles, groups, users, catalog and service. One command takes one
//! step, so that a large integration does not block the writer. The caller repeats it until the integration is gone.
//!
//! Refusals: `not_held` or `outlives_holder` unless the caller is a permanent administrator; `not_found`; `stale` if
//! more would go than the preview showed; `in_use` while objects of its types lie outside its folder, or another
//! namespace needs them, or an administrator's ceiling names one of its folders or groups.

use super::{find_integration, require_permanent_administrator};
use crate::{
    Code, CommandEvents, Context, DeleteGroup, DeleteRole, Refusal,
    catalog::{namespace_removal, require_no_dependents},
    command::Decide,
    staging::apply_events,
    users::with_released_names,
};
use charter_events::{
    CeilingRemoved, CeilingSet, CredentialTokenRevoked, EndedBy, Event, GrantEnded, GroupDeleted, GroupId,
    GroupMemberRemoved, IntegrationRemovalStarted, IntegrationRemoved, Namespace, ObjectDeleted, ObjectId,
    Offset, RoleDeleted, Scope, UserDeletionCancelled, UserDeletionScheduled, UserId, UserProfileChanged,
};
use charter_policy::{Integration, Policy};

/// Takes the next step of the removal of an integration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RemoveIntegration {
    /// The name of the integration.
    pub name: Namespace,
    /// The policy version of the preview that the caller confirms.
    pub previewed_at: Offset,
}

impl Decide for RemoveIntegration {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_permanent_administrator(policy, ctx)?;
        let integration = find_integration(policy, &self.name)?;
        if !(integration.grew_at..=policy.version()).contains(&self.previewed_at) {
            let detail = format!(
                "version {} does not show all that would be deleted: stop the application, and preview it again",
                self.previewed_at
            );
            return Err(Refusal::new(Code::Stale, detail));
        }
        require_only_own_ceilings(policy, integration)?;
        if !integration.is_being_removed {
            return first_step(policy, integration).map(CommandEvents::new);
        }
        let events_max = ctx.limits.uninstall_step_events;
        let mut events = Vec::new();
        delete_content(policy, integration.folder, &mut events, events_max);
        if events.is_empty() {
            events.extend(ceiling_removals(policy, integration.folder));
        }
        if events.is_empty() {
            events = next_role_or_groups(policy, integration, ctx)?;
        }
        if events.is_empty() {
            let users = policy.users_of_integration(integration.service);
            let erasures = users.map(|user| erasure(policy, user, ctx)).filter(|events| !events.is_empty());
            events.extend(erasures.take(events_max).flatten());
        }
        if events.is_empty() {
            events = last_step(policy, integration, ctx)?;
        }
        Ok(CommandEvents::new(events))
    }
}

fn first_step(policy: &Policy, integration: &Integration) -> Result<Vec<Event>, Refusal> {
    require_namespace_unused(policy, integration)?;
    let mut events = vec![Event::from(IntegrationRemovalStarted { integration: integration.service })];
    let tokens = policy.tokens_of(integration.service);
    events.extend(tokens.map(|token| Event::from(CredentialTokenRevoked { token: token.id })));
    Ok(events)
}

fn require_namespace_unused(policy: &Policy, integration: &Integration) -> Result<(), Refusal> {
    let types = policy.object_types_in(&integration.name);
    let mut objects = types.flat_map(|name| policy.objects_of_type(name.as_str(), None));
    if let Some(object) = objects.find(|object| !policy.lies_in(integration, object.id)) {
        let detail = format!(
            "`{}:{}` has a type of this integration, and lies outside its folder: delete such objects first",
            object.object_type, object.id
        );
        return Err(Refusal::new(Code::InUse, detail));
    }
    require_no_dependents(policy, &integration.name)
}

/// Deletes what lies in a folder, each folder after its content. Returns whether nothing is left in it.
fn delete_content(policy: &Policy, folder: ObjectId, events: &mut Vec<Event>, events_max: usize) -> bool {
    for child in policy.children(folder) {
        if events.len() >= events_max || !delete_content(policy, child, events, events_max) {
            return false;
        }
        let mut departures = departures(policy, child);
        events.extend(departures.by_ref().take(events_max));
        if departures.next().is_some() {
            return false;
        }
        events.extend(deletion(policy, child));
    }
    true
}

/// Empties the groups of a home.
fn departures(policy: &Policy, folder: ObjectId) -> impl Iterator<Item = Event> {
    let groups = policy.is_home(folder).then(|| policy.groups_of_home(folder)).into_iter().flatten();
    groups.flat_map(|group| policy.members(group).map(move |user| GroupMemberRemoved { group, user }.into()))
}

fn deletion(policy: &Policy, object: ObjectId) -> impl Iterator<Item = Event> {
    let grants = policy.grants_at(Scope::Object(object));
    let ended =
        grants.map(move |grant| Event::from(GrantEnded { grant: grant.id, by: EndedBy::Object(object) }));
    let home = policy.is_home(object).then_some(object);
    let groups = home.into_iter().flat_map(|home| policy.groups_of_home(home));
    let roles = home.into_iter().flat_map(|home| policy.roles_of_home(home));
    ended
        .chain(ceiling_removals(policy, object))
        .chain(groups.map(|group| GroupDeleted { group }.into()))
        .chain(roles.map(|role| RoleDeleted { role }.into()))
        .chain([ObjectDeleted { object }.into()])
}

/// A ceiling goes only once its folder is empty, so that a removal in progress gives no user access.
fn ceiling_removals(policy: &Policy, folder: ObjectId) -> impl Iterator<Item = Event> {
    policy.ceilings_at(Scope::Object(folder)).map(|it| CeilingRemoved { ceiling: it.ceiling }.into())
}

fn require_only_own_ceilings(policy: &Policy, integration: &Integration) -> Result<(), Refusal> {
    let is_own_group = |group: &GroupId| {
        policy.integration_of_group(*group).is_some_and(|it| it.service == integration.service)
    };
    let is_in_the_way = |ceiling: &CeilingSet| {
        policy.is_within(ceiling.scope, Scope::Object(integration.folder))
            || ceiling.binds.iter().flatten().chain(&ceiling.excepts).any(is_own_group)
    };
    let mut of_others = policy.ceilings().filter(|ceiling| ceiling.integration != Some(integration.service));
    let Some(ceiling) = of_others.find(is_in_the_way) else { return Ok(()) };
    let detail = format!(
        "the ceiling `{}` on `{}` names a folder or group of this integration: remove the ceiling first",
        ceiling.slug,
        policy.scope_name(ceiling.scope)
    );
    Err(Refusal::new(Code::InUse, detail))
}

/// A role and a group can share a grant on the folder, so one step never deletes both.
fn next_role_or_groups(
    policy: &Policy,
    integration: &Integration,
    ctx: &mut Context<'_>,
) -> Result<Vec<Event>, Refusal> {
    if let Some(role) = policy.roles_of_integration(integration.service).next() {
        return Ok(DeleteRole { role }.decide(policy, &mut ctx.for_next_command())?.events);
    }
    let mut events = Vec::new();
    for group in policy.groups_of_integration(integration.service) {
        events.extend(DeleteGroup { group }.decide(policy, &mut ctx.for_next_command())?.events);
        if events.len() >= ctx.limits.uninstall_step_events {
            break;
        }
    }
    Ok(events)
}

/// Nothing is left that a restored account could use, so the erasure waits for no grace period.
fn erasure(policy: &Policy, user: UserId, ctx: &Context<'_>) -> Vec<Event> {
    let at_once = UserDeletionScheduled { user, erase_at: ctx.now }.into();
    match policy.user(user).map(|account| account.erase_at) {
        Some(None) => vec![at_once],
        Some(Some(erase_at)) if erase_at > ctx.now => vec![UserDeletionCancelled { user }.into(), at_once],
        Some(Some(_)) | None => Vec::new(),
    }
}

/// The server erases the service only in one of its next rounds, and the application's name is free before that.
fn release_of_name(policy: &Policy, service: UserId) -> Option<Event> {
    let account = policy.user(service)?;
    let profile = with_released_names(service, account.profile?);
    Some(UserProfileChanged { user: service, kind: account.kind, profile, changed: Vec::new() }.into())
}

fn last_step(policy: &Policy, integration: &Integration, ctx: &Context<'_>) -> Result<Vec<Event>, Refusal> {
    require_namespace_unused(policy, integration)?;
    let mut events: Vec<Event> = departures(policy, integration.folder).collect();
    events.extend(deletion(policy, integration.folder));
    // Delete the built-in group of the integration's users. It is already empty, because those users were deleted.
    let all_users = policy.group(integration.all_users());
    events.extend(all_users.map(|group| Event::from(GroupDeleted { group: group.id })));
    // Apply the events so far to a copy of the policy before removing the namespace. Otherwise the removal would try to
    // change the grants on the folder, which those events have already ended.
    let mut staged = policy.clone();
    apply_events(&mut staged, &events, ctx)?;
    events.extend(namespace_removal(&staged, &integration.name));
    events.extend(super::revision::revision_reset(policy, &integration.name));
    events.extend(erasure(policy, integration.service, ctx));
    events.extend(release_of_name(policy, integration.service));
    events.push(IntegrationRemoved { integration: integration.service }.into());
    Ok(events)
}

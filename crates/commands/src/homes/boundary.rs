//! Keeps the groups and roles of a home at or below that home. Their managers hold permissions only there, so a use
//! elsewhere would let the managers give what they don't hold. These rules judge events, and so hold for every command.
//!
//! Refusals: `outside_home`; `in_use`.

use crate::{
    Code, Refusal,
    delegation::{home_of_subject, uses_of_scope},
};
use charter_events::{CeilingSet, Content, Event, GroupId, ObjectId, ObjectMoved, Scope};
use charter_policy::{ContentView, GrantView, Policy};

/// Judges the events of one command without steps.
pub(crate) fn require_homes_respected(policy: &Policy, events: &[Event]) -> Result<(), Refusal> {
    if !policy.has_homes() {
        return Ok(());
    }
    events.iter().try_for_each(|event| require_respected_by(policy, event))
}

fn require_respected_by(policy: &Policy, event: &Event) -> Result<(), Refusal> {
    let require_groups = |field, groups: &[GroupId], scope| {
        groups.iter().try_for_each(|group| require_inside(policy, field, policy.home_of_group(*group), scope))
    };
    let require_content = |content: &Content, scope| match content {
        Content::Role(role) => require_inside(policy, "role", policy.home_of_role(*role), scope),
        Content::Keys(_) => Ok(()),
    };
    match event {
        Event::GrantIssued(e) => {
            require_inside(policy, "subject", home_of_subject(policy, e.subject), e.scope)?;
            require_content(&e.content, e.scope)
        }
        Event::EligibilityGiven(e) => {
            let given = &e.eligibility;
            require_inside(policy, "subject", home_of_subject(policy, given.subject), given.scope)?;
            require_content(&Content::Role(given.role), given.scope)?;
            require_groups("approvers", given.rules.approvers.as_slice(), given.scope)
        }
        Event::CeilingSet(e) => {
            require_groups("binds", e.binds.as_deref().unwrap_or_default(), e.scope)?;
            require_groups("excepts", &e.excepts, e.scope)
        }
        Event::AccessRequestOpened(e) if !e.is_hidden => {
            e.object.map_or(Ok(()), |object| require_content(&e.content, Scope::Object(object)))
        }
        Event::IntegrationCreated(e) => require_groups("acts_for", &e.acts_for, Scope::Global),
        Event::IntegrationChanged(e) => require_groups("acts_for", &e.acts_for, Scope::Global),
        Event::ObjectMoved(e) => require_nothing_carried_out(policy, e),
        _ => Ok(()),
    }
}

fn require_inside(policy: &Policy, field: &str, home: Option<ObjectId>, scope: Scope) -> Result<(), Refusal> {
    if home.is_none_or(|home| policy.is_within(scope, Scope::Object(home))) {
        return Ok(());
    }
    let detail = "a group or role that belongs to a folder can be used only on that folder and below it";
    Err(Refusal::for_field(Code::OutsideHome, field, detail))
}

fn require_nothing_carried_out(policy: &Policy, moved: &ObjectMoved) -> Result<(), Refusal> {
    let destination = moved.parent.map_or(Scope::Global, Scope::Object);
    let is_left =
        |home: &ObjectId| *home != moved.object && !policy.is_within(destination, Scope::Object(*home));
    let left: Vec<ObjectId> = policy.homes_around(moved.object).filter(is_left).collect();
    if left.is_empty() {
        return Ok(());
    }
    let mut carried = std::iter::once(moved.object).chain(policy.subtree(moved.object));
    if carried.any(|object| homes_named_on(policy, Scope::Object(object)).any(|home| left.contains(&home))) {
        let detail = "a grant, eligibility or ceiling on this object or below it names a group or role of the folder \
                      that the object would leave: remove those first";
        return Err(Refusal::for_field(Code::OutsideHome, "parent", detail));
    }
    Ok(())
}

fn homes_named_on(policy: &Policy, scope: Scope) -> impl Iterator<Item = ObjectId> {
    let of_grant = |grant: GrantView<'_>| {
        let of_role = match grant.content {
            ContentView::Role(role) => policy.home_of_role(role),
            ContentView::Keys(_) => None,
        };
        home_of_subject(policy, grant.subject).into_iter().chain(of_role)
    };
    let groups_of_ceiling = |ceiling: CeilingSet| ceiling.binds.into_iter().flatten().chain(ceiling.excepts);
    let approvers = policy.eligibilities_at(scope).filter_map(|eligibility| eligibility.rules.approvers);
    let groups = policy.ceilings_at(scope).flat_map(groups_of_ceiling).chain(approvers);
    uses_of_scope(policy, scope)
        .flat_map(of_grant)
        .chain(groups.filter_map(|group| policy.home_of_group(group)))
}

/// Requires that no group or role belongs to a folder, or to a folder below it, when the folder is deleted or crosses
/// the boundary of an integration.
pub(crate) fn require_no_groups_or_roles(policy: &Policy, folder: ObjectId) -> Result<(), Refusal> {
    if policy.homes_within(folder).any(|home| policy.has_groups_or_roles(home)) {
        let detail = "groups or roles belong to this folder, or to a folder in it: delete them first";
        return Err(Refusal::for_field(Code::InUse, "object", detail));
    }
    Ok(())
}

//! Keeps the groups and roles of a home at or below that home. Their managers hold permissions only there, so a use
//! elsewhere would let the managers give what they don't hold. These rules judge events, and so hold for every command.
//!
//! Refusals: `outside_home`; `in_use`.

use crate::{
    Code, Refusal,
    delegation::{home_of_subject, uses_of_scope},
    meaning::{Meaning, Placement, Start, meaning_of},
};
use charter_events::{
    AccessRequestEvent, Area, CeilingSet, Content, Event, FeatureEvent, GroupId, HomeEvent, IntegrationEvent,
    ObjectId, ObjectMoved, Scope,
};
use charter_policy::{ContentView, GrantView, Policy};

/// Judges the events of one command without subcommands.
pub(crate) fn require_homes_respected(policy: &Policy, events: &[Event]) -> Result<(), Refusal> {
    if !policy.has_homes() {
        return Ok(());
    }
    events.iter().try_for_each(|event| require_respected_by(policy, event))
}

#[deny(clippy::wildcard_enum_match_arm)]
fn require_respected_by(policy: &Policy, event: &Event) -> Result<(), Refusal> {
    if let Area::Feature(event) = event.area() {
        return require_respected_by_feature(policy, event);
    }
    match meaning_of(event) {
        Meaning::Starts(Start::Grant(e)) => {
            require_inside(policy, "subject", home_of_subject(policy, e.subject), e.scope)?;
            require_content(policy, &e.content, e.scope)
        }
        Meaning::Starts(Start::Ceiling(e)) => {
            require_groups(policy, "binds", e.binds.as_deref().unwrap_or_default(), e.scope)?;
            require_groups(policy, "excepts", &e.excepts, e.scope)
        }
        Meaning::Starts(Start::Eligibility(given)) => {
            require_inside(policy, "subject", home_of_subject(policy, given.subject), given.scope)?;
            require_content(policy, &Content::Role(given.role), given.scope)?;
            require_groups(policy, "approvers", given.rules.approvers.as_slice(), given.scope)
        }
        Meaning::Places(Placement::Move(e)) => require_nothing_carried_out(policy, e),
        Meaning::Starts(Start::Membership(_))
        | Meaning::Places(Placement::Inheritance)
        | Meaning::Ends(_)
        | Meaning::Redefines(_)
        | Meaning::Changes(..)
        | Meaning::Nothing => Ok(()),
    }
}

#[deny(clippy::wildcard_enum_match_arm)]
fn require_respected_by_feature(policy: &Policy, event: FeatureEvent<'_>) -> Result<(), Refusal> {
    match event {
        FeatureEvent::AccessRequest(AccessRequestEvent::Opened(e)) if !e.is_hidden => {
            e.object.map_or(Ok(()), |object| require_content(policy, &e.content, Scope::Object(object)))
        }
        FeatureEvent::Integration(IntegrationEvent::Created(e)) => {
            require_groups(policy, "acts_for", &e.acts_for, Scope::Global)
        }
        FeatureEvent::Integration(IntegrationEvent::Changed(e)) => {
            require_groups(policy, "acts_for", &e.acts_for, Scope::Global)
        }
        FeatureEvent::Integration(
            IntegrationEvent::ResourceAdded(_)
            | IntegrationEvent::Acted(_)
            | IntegrationEvent::Checked(_)
            | IntegrationEvent::RemovalStarted(_)
            | IntegrationEvent::Removed(_)
            | IntegrationEvent::SyncStarted(_)
            | IntegrationEvent::MaxAgeChanged(_)
            | IntegrationEvent::RowVanished(_)
            | IntegrationEvent::AccessWithheld(_)
            | IntegrationEvent::RowReturned(_)
            | IntegrationEvent::RowConfirmed(_),
        )
        | FeatureEvent::AccessRequest(
            AccessRequestEvent::Opened(_)
            | AccessRequestEvent::Granted(_)
            | AccessRequestEvent::Declined(_)
            | AccessRequestEvent::Withdrawn(_)
            | AccessRequestEvent::Lapsed(_),
        )
        | FeatureEvent::Home(HomeEvent::Declared(_) | HomeEvent::RuleSet(_))
        | FeatureEvent::Module(_)
        | FeatureEvent::Agent(_)
        | FeatureEvent::App(_)
        | FeatureEvent::Factor(_)
        | FeatureEvent::Keeper(_)
        | FeatureEvent::Customer(_)
        | FeatureEvent::AccessReview(_) => Ok(()),
    }
}

fn require_groups(policy: &Policy, field: &str, groups: &[GroupId], scope: Scope) -> Result<(), Refusal> {
    groups.iter().try_for_each(|group| require_inside(policy, field, policy.home_of_group(*group), scope))
}

fn require_content(policy: &Policy, content: &Content, scope: Scope) -> Result<(), Refusal> {
    match content {
        Content::Role(role) => require_inside(policy, "role", policy.home_of_role(*role), scope),
        Content::Keys(_) => Ok(()),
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

//! Keeps the groups and roles of a home at or below that home. Their managers hold permissions only there, so a use
//! elsewhere would let the managers give what they don't hold. These rules judge events, and so hold for every command.
//!
//! Refusals: `outside_home`; `in_use`.

use crate::{
    Code, Refusal,
    delegation::{home_of_subject, uses_of_scope},
};
use charter_events::{
    AccessRequestEvent, Area, CeilingEvent, CeilingSet, Content, EscalationEvent, Event, FeatureEvent,
    GrantEvent, GroupEvent, GroupId, HomeEvent, IntegrationEvent, ObjectEvent, ObjectId, ObjectMoved,
    RoleEvent, Scope,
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
    match event.area() {
        Area::Grant(GrantEvent::Issued(e)) => {
            require_inside(policy, "subject", home_of_subject(policy, e.subject), e.scope)?;
            require_content(policy, &e.content, e.scope)
        }
        Area::Ceiling(CeilingEvent::Set(e)) => {
            require_groups(policy, "binds", e.binds.as_deref().unwrap_or_default(), e.scope)?;
            require_groups(policy, "excepts", &e.excepts, e.scope)
        }
        Area::Object(ObjectEvent::Moved(e)) => require_nothing_carried_out(policy, e),
        Area::Escalation(event) => require_respected_by_escalation(policy, event),
        Area::Feature(event) => require_respected_by_feature(policy, event),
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
            GrantEvent::Revoked(_)
            | GrantEvent::Ended(_)
            | GrantEvent::Expired(_)
            | GrantEvent::KeysRemoved(_),
        )
        | Area::Object(
            ObjectEvent::Created(_)
            | ObjectEvent::Renamed(_)
            | ObjectEvent::Transferred(_)
            | ObjectEvent::InheritanceChanged(_)
            | ObjectEvent::Deleted(_),
        )
        | Area::Ceiling(CeilingEvent::Removed(_))
        | Area::Installation(_)
        | Area::Catalog(_)
        | Area::User(_)
        | Area::Credential(_)
        | Area::Operations(_)
        | Area::History(_) => Ok(()),
    }
}

#[deny(clippy::wildcard_enum_match_arm)]
fn require_respected_by_escalation(policy: &Policy, event: EscalationEvent<'_>) -> Result<(), Refusal> {
    match event {
        EscalationEvent::EligibilityGiven(e) => {
            let given = &e.eligibility;
            require_inside(policy, "subject", home_of_subject(policy, given.subject), given.scope)?;
            require_content(policy, &Content::Role(given.role), given.scope)?;
            require_groups(policy, "approvers", given.rules.approvers.as_slice(), given.scope)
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
        | EscalationEvent::ClusterLinked(_) => Ok(()),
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

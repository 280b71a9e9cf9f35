//! Maps each event to a class and an activity of the schema, and to the entities it concerns.
//!
//! Issuing a deny does not revoke a privilege, and ending one does not assign any. So both are activity 99 (other) and
//! have their own names.

use super::{
    OTHER,
    entities::{entity, group, new_user, object, privileges, privileges_of, resource, role, user},
};
use charter_events::{
    Actor, Area, CatalogEvent, CeilingEvent, CredentialEvent, Effect, EscalationEvent, Event, FactorEvent,
    FeatureEvent, GrantEvent, GrantId, GrantIssued, GroupEvent, HistoryEvent, InstallationEvent, LogId,
    ObjectEvent, OperationsEvent, PermissionKey, RoleEvent, Scope, Subject, TokenId, UserEvent, UserId,
};
use charter_policy::{
    Policy,
    features::{self, Target},
};
use serde_json::{Value, json};

/// A class of the schema.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Class {
    AccountChange,
    EntityManagement,
    UserAccess,
    GroupManagement,
}

impl Class {
    /// Returns the class's id and name.
    pub(super) const fn id_and_name(self) -> (u32, &'static str) {
        match self {
            Self::AccountChange => (3001, "Account Change"),
            Self::EntityManagement => (3004, "Entity Management"),
            Self::UserAccess => (3005, "User Access Management"),
            Self::GroupManagement => (3006, "Group Management"),
        }
    }
}

/// An activity, with its id in the class and its name.
#[derive(Debug, Clone, Copy)]
pub(super) struct Activity {
    pub(super) id: u32,
    pub(super) name: &'static str,
}

const fn activity(id: u32, name: &'static str) -> Activity {
    Activity { id, name }
}

const CREATE: Activity = activity(1, "Create");
const UPDATE: Activity = activity(3, "Update");
const DELETE: Activity = activity(4, "Delete");
const MOVE: Activity = activity(5, "Move");
const ASSIGN: Activity = activity(1, "Assign Privileges");
const REVOKE: Activity = activity(2, "Revoke Privileges");
const DENY: Activity = activity(OTHER, "Deny Privileges");
const LIFT: Activity = activity(OTHER, "Lift Denial");

/// An event's class and activity, and the members that describe the entities it concerns.
pub(super) struct ClassifiedEvent {
    pub(super) class: Class,
    pub(super) activity: Activity,
    pub(super) entities: Vec<(&'static str, Value)>,
}

fn account(activity: Activity, user: Value) -> ClassifiedEvent {
    ClassifiedEvent { class: Class::AccountChange, activity, entities: vec![("user", user)] }
}

fn managed(activity: Activity, entity: Value) -> ClassifiedEvent {
    ClassifiedEvent { class: Class::EntityManagement, activity, entities: vec![("entity", entity)] }
}

fn of_group(activity: Activity, group: Value) -> ClassifiedEvent {
    ClassifiedEvent { class: Class::GroupManagement, activity, entities: vec![("group", group)] }
}

/// Returns the class of an event, given the policy before it.
pub(super) fn classify(before: &Policy, log_id: LogId, actor: &Actor, event: &Event) -> ClassifiedEvent {
    match event.area() {
        Area::Installation(InstallationEvent::Created(e)) => {
            managed(CREATE, entity("installation", log_id, Some(e.name.as_str())))
        }
        Area::Installation(InstallationEvent::FormatChanged(_)) => {
            managed(UPDATE, entity("installation", log_id, None))
        }
        Area::Catalog(CatalogEvent::PermissionsRegistered(e)) => catalog(&e.namespace),
        Area::Catalog(CatalogEvent::PermissionsDeprecated(e)) => catalog(&e.namespace),
        Area::Catalog(CatalogEvent::PermissionsRemoved(e)) => catalog(&e.namespace),
        Area::Catalog(CatalogEvent::ObjectTypesRegistered(e)) => catalog(&e.namespace),
        Area::Catalog(CatalogEvent::ContainerTypesRegistered(e)) => catalog(&e.namespace),
        Area::Catalog(CatalogEvent::ObjectTypesRemoved(e)) => catalog(&e.namespace),
        Area::Role(RoleEvent::Created(e)) => managed(CREATE, entity("role", e.role, Some(e.slug.as_str()))),
        Area::Role(RoleEvent::Renamed(e)) => managed(UPDATE, role(before, e.role)),
        Area::Role(RoleEvent::PermissionsChanged(e)) => managed(UPDATE, role(before, e.role)),
        Area::Role(RoleEvent::Deleted(e)) => managed(DELETE, role(before, e.role)),
        Area::Group(event) => groups(before, event),
        Area::Grant(GrantEvent::Issued(e)) => issued(before, e),
        Area::Grant(GrantEvent::Revoked(e)) => ended(before, e.grant, None),
        Area::Grant(GrantEvent::Ended(e)) => ended(before, e.grant, None),
        Area::Grant(GrantEvent::Expired(e)) => ended(before, e.grant, None),
        Area::Grant(GrantEvent::KeysRemoved(e)) => ended(before, e.grant, Some(&e.keys)),
        Area::Object(ObjectEvent::Created(e)) => {
            managed(CREATE, entity(e.object_type.as_str(), e.object, Some(e.name.as_str())))
        }
        Area::Object(ObjectEvent::Renamed(e)) => managed(UPDATE, object(before, e.object)),
        Area::Object(ObjectEvent::Moved(e)) => managed(MOVE, object(before, e.object)),
        Area::Object(ObjectEvent::Transferred(e)) => managed(UPDATE, object(before, e.object)),
        Area::Object(ObjectEvent::InheritanceChanged(e)) => managed(UPDATE, object(before, e.object)),
        Area::Object(ObjectEvent::Deleted(e)) => managed(DELETE, object(before, e.object)),
        Area::Ceiling(event) => ceilings(before, event),
        Area::Escalation(event) => escalations(log_id, event),
        Area::Feature(FeatureEvent::Factor(event)) => factors(before, event),
        Area::Feature(event) => feature(before, log_id, event),
        Area::User(event) => accounts(before, event),
        Area::Credential(event) => credentials(before, actor, event),
        Area::Operations(OperationsEvent::ProjectionRebuilt(e)) => {
            managed(UPDATE, entity("projection", &e.projection, None))
        }
        Area::Operations(OperationsEvent::ProjectionSkipped(e)) => {
            managed(UPDATE, entity("projection", &e.projection, None))
        }
        Area::Operations(OperationsEvent::BackupTaken(e)) => {
            managed(CREATE, entity("backup", e.digest, None))
        }
        Area::Operations(OperationsEvent::BackupRestored(e)) => {
            managed(UPDATE, entity("installation", e.digest, None))
        }
        Area::Operations(OperationsEvent::ClockCorrected(_)) => {
            managed(UPDATE, entity("clock", log_id, None))
        }
        Area::Operations(OperationsEvent::KeyRotated(e)) => {
            managed(UPDATE, entity("key", e.key.as_str(), None))
        }
        Area::History(HistoryEvent::Undone(e)) => managed(UPDATE, entity("command", e.first, None)),
        Area::History(HistoryEvent::GrantRestored(e)) => managed(UPDATE, entity("grant", e.grant, None)),
        Area::History(HistoryEvent::SetApplied(e)) => {
            managed(UPDATE, entity("set", &e.set, Some(e.set.as_str())))
        }
    }
}

fn factors(before: &Policy, event: FactorEvent<'_>) -> ClassifiedEvent {
    match event {
        FactorEvent::Added(e) => account(activity(10, "MFA Factor Enable"), user(before, e.user)),
        FactorEvent::Removed(e) => account(activity(11, "MFA Factor Disable"), user(before, e.user)),
    }
}

fn ceilings(before: &Policy, event: CeilingEvent<'_>) -> ClassifiedEvent {
    match event {
        CeilingEvent::Set(e) => {
            let activity = if before.ceiling(e.ceiling).is_some() { UPDATE } else { CREATE };
            managed(activity, entity("ceiling", e.ceiling, Some(e.slug.as_str())))
        }
        CeilingEvent::Removed(e) => managed(DELETE, entity("ceiling", e.ceiling, None)),
    }
}

fn catalog(namespace: &charter_events::Namespace) -> ClassifiedEvent {
    managed(UPDATE, entity("permission catalog", namespace, Some(namespace.as_str())))
}

fn groups(before: &Policy, event: GroupEvent<'_>) -> ClassifiedEvent {
    let member = |activity, id, who: UserId| {
        let mut classed = of_group(activity, group(before, id));
        classed.entities.push(("user", user(before, who)));
        classed
    };
    match event {
        GroupEvent::Created(e) => of_group(activity(6, "Create"), json!({"uid": e.group, "name": e.slug})),
        GroupEvent::BuiltInCreated(e) => {
            let name =
                before.built_in_group(e.group).map_or_else(|| e.name.to_string(), |group| group.reference);
            of_group(activity(6, "Create"), json!({"uid": e.group, "name": name}))
        }
        GroupEvent::Deleted(e) => of_group(activity(5, "Delete"), group(before, e.group)),
        GroupEvent::MemberAdded(e) => member(activity(3, "Add User"), e.group, e.user),
        GroupEvent::MemberRemoved(e) => member(activity(4, "Remove User"), e.group, e.user),
        GroupEvent::SlugChanged(e) => of_group(activity(OTHER, "Rename"), group(before, e.group)),
        GroupEvent::Renamed(e) => of_group(activity(OTHER, "Rename"), group(before, e.group)),
        GroupEvent::ExternalIdChanged(e) => {
            of_group(activity(OTHER, "Change external id"), group(before, e.group))
        }
    }
}

fn accounts(before: &Policy, event: UserEvent<'_>) -> ClassifiedEvent {
    let known = |id| user(before, id);
    let enable = activity(2, "Enable");
    let disable = activity(5, "Disable");
    match event {
        UserEvent::Invited(e) => account(CREATE, new_user(e.user, e.kind)),
        UserEvent::Registered(e) if before.user(e.user).is_some() => {
            account(enable, new_user(e.user, e.kind))
        }
        UserEvent::Registered(e) => account(CREATE, new_user(e.user, e.kind)),
        UserEvent::ProfileChanged(e) => account(activity(OTHER, "Update"), new_user(e.user, e.kind)),
        UserEvent::Suspended(e) => account(disable, known(e.user)),
        UserEvent::Reactivated(e) => account(enable, known(e.user)),
        UserEvent::DeletionScheduled(e) => account(disable, known(e.user)),
        UserEvent::DeletionCancelled(e) => account(activity(OTHER, "Restore"), known(e.user)),
        UserEvent::Erased(e) => account(activity(6, "Delete"), known(e.user)),
        UserEvent::SuspendedAgain(e) => account(disable, known(e.user)),
        UserEvent::Offboarded(e) => account(activity(OTHER, "Offboard"), known(e.user)),
        UserEvent::HandedOver(e) => account(activity(OTHER, "Hand Over"), known(e.user)),
    }
}

fn credentials(before: &Policy, actor: &Actor, event: CredentialEvent<'_>) -> ClassifiedEvent {
    match event {
        CredentialEvent::PasswordChanged(e) => {
            let known = user(before, e.user);
            let is_own = matches!(actor, Actor::User(id) if *id == e.user);
            match (e.has_password, is_own) {
                (false, _) => account(activity(OTHER, "Password Remove"), known),
                (true, true) => account(activity(3, "Password Change"), known),
                (true, false) => account(activity(4, "Password Reset"), known),
            }
        }
        CredentialEvent::TokenIssued(e) => {
            owned(CREATE, entity("API token", e.token, Some(e.name.as_str())), user(before, e.user))
        }
        CredentialEvent::TokenRenewed(e) => known_token(before, UPDATE, e.token),
        CredentialEvent::TokenKept(e) => known_token(before, UPDATE, e.token),
        CredentialEvent::TokenRevoked(e) => known_token(before, DELETE, e.token),
        CredentialEvent::SessionEnded(e) => {
            owned(DELETE, entity("session", e.session, None), user(before, e.user))
        }
        CredentialEvent::SessionsEnded(e) => account(activity(OTHER, "Sessions End"), user(before, e.user)),
        CredentialEvent::LinkMade(e) => account(activity(OTHER, "Link Create"), user(before, e.user)),
        CredentialEvent::LinkUsed(e) => account(activity(OTHER, "Link Use"), user(before, e.user)),
    }
}

fn known_token(before: &Policy, activity: Activity, id: TokenId) -> ClassifiedEvent {
    match before.token(id) {
        Some(token) => {
            let named = entity("API token", id, Some(token.name.as_str()));
            owned(activity, named, user(before, token.user))
        }
        None => managed(activity, entity("API token", id, None)),
    }
}

/// An entity that belongs to a user.
fn owned(activity: Activity, mut entity: Value, user: Value) -> ClassifiedEvent {
    if let Some(members) = entity.as_object_mut() {
        members.insert("user".to_owned(), user);
    }
    managed(activity, entity)
}

fn issued(before: &Policy, e: &GrantIssued) -> ClassifiedEvent {
    let activity = if e.effect == Effect::Allow { ASSIGN } else { DENY };
    access(before, activity, e.subject, e.scope, privileges(before, &e.content))
}

/// The end of a grant, or the loss of some of its keys.
fn ended(before: &Policy, id: GrantId, keys: Option<&[PermissionKey]>) -> ClassifiedEvent {
    let Some(grant) = before.grant(id) else { return managed(DELETE, entity("grant", id, None)) };
    let activity = if grant.effect == Effect::Allow { REVOKE } else { LIFT };
    let lost = match keys {
        Some(keys) => keys.iter().map(ToString::to_string).collect(),
        None => privileges_of(before, id),
    };
    access(before, activity, grant.subject, grant.scope, lost)
}

fn access(
    before: &Policy,
    activity: Activity,
    subject: Subject,
    scope: Scope,
    privileges: Vec<String>,
) -> ClassifiedEvent {
    let mut classed = match subject {
        Subject::User(id) => {
            ClassifiedEvent { class: Class::UserAccess, activity, entities: vec![("user", user(before, id))] }
        }
        Subject::Group(id) => of_group(activity, group(before, id)),
    };
    let is_user = matches!(subject, Subject::User(_));
    classed.entities.push(("privileges", privileges.into()));
    if let Some(on) = resource(before, scope) {
        // One class has a list of resources, the other a single one.
        classed.entities.push(if is_user { ("resources", json!([on])) } else { ("resource", on) });
    }
    classed
}

fn feature(before: &Policy, log_id: LogId, event: FeatureEvent<'_>) -> ClassifiedEvent {
    let operation = features::operation(before, event);
    let activity = match operation.activity {
        features::Activity::Create => CREATE,
        features::Activity::Update => UPDATE,
        features::Activity::Delete => DELETE,
        features::Activity::Enroll => activity(6, "Enroll"),
        features::Activity::Unenroll => activity(7, "Unenroll"),
        features::Activity::Other(name) => activity(OTHER, name),
    };
    let target = match operation.target {
        Target::Installation => entity("installation", log_id, None),
        Target::Object(id) => object(before, id),
        Target::Entity { kind, id, name } => entity(kind, id, name.as_deref()),
    };
    managed(activity, target)
}

/// The grant of an escalation has events of its own, which say who got which privileges.
fn escalations(log_id: LogId, event: EscalationEvent<'_>) -> ClassifiedEvent {
    let activity = match event {
        EscalationEvent::EligibilityGiven(e) => {
            return managed(CREATE, entity("eligibility", e.eligibility.id, None));
        }
        EscalationEvent::EligibilityWithdrawn(e) => {
            return managed(DELETE, entity("eligibility", e.eligibility, None));
        }
        EscalationEvent::ClusterLinked(e) => return managed(UPDATE, entity("user", e.user, None)),
        EscalationEvent::Requested(_) | EscalationEvent::DirectReported(_) => CREATE,
        EscalationEvent::AlarmRaised(_) => activity(OTHER, "Break-Glass"),
        _ => UPDATE,
    };
    managed(
        activity,
        event
            .escalation()
            .map_or_else(|| entity("installation", log_id, None), |id| entity("escalation", id, None)),
    )
}

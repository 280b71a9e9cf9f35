//! Converts users, groups, objects and other entities to objects of the schema.

use charter_events::{
    Content, GrantId, GroupId, ObjectId, Pattern, PermissionKey, RoleId, Scope, UserId, UserKind,
};
use charter_policy::{ContentView, Policy};
use serde_json::{Value, json};

/// Converts a user, without a name.
pub(super) fn user(policy: &Policy, id: UserId) -> Value {
    let (type_id, type_name) = match policy.user(id).map(|user| user.kind) {
        Some(UserKind::Person) => (1, "User"),
        Some(UserKind::Service) => (4, "Service"),
        None => (0, "Unknown"),
    };
    json!({"uid": id, "type_id": type_id, "type": type_name})
}

/// Converts a user that the event creates.
pub(super) fn new_user(id: UserId, kind: UserKind) -> Value {
    match kind {
        UserKind::Person => json!({"uid": id, "type_id": 1, "type": "User"}),
        UserKind::Service => json!({"uid": id, "type_id": 4, "type": "Service"}),
    }
}

/// Converts a group.
pub(super) fn group(policy: &Policy, id: GroupId) -> Value {
    match policy.group(id) {
        Some(view) => json!({"uid": id, "name": view.reference}),
        None => json!({"uid": id}),
    }
}

/// Creates a managed entity, such as a role, an object or a catalog.
pub(super) fn entity(kind: &str, uid: impl ToString, name: Option<&str>) -> Value {
    let mut entity = json!({"type_id": super::OTHER, "type": kind, "uid": uid.to_string()});
    if let (Some(name), Some(members)) = (name, entity.as_object_mut()) {
        members.insert("name".to_owned(), name.into());
    }
    entity
}

pub(super) fn role(policy: &Policy, id: RoleId) -> Value {
    entity("role", id, policy.role(id).map(|role| role.slug.as_str()))
}

pub(super) fn object(policy: &Policy, id: ObjectId) -> Value {
    match policy.object(id) {
        Some(view) => entity(view.object_type.as_str(), id, Some(view.name.as_str())),
        None => entity("object", id, None),
    }
}

/// Converts the object that a grant applies to; `None` for the whole platform.
pub(super) fn resource(policy: &Policy, scope: Scope) -> Option<Value> {
    let Scope::Object(id) = scope else { return None };
    Some(match policy.object(id) {
        Some(view) => json!({"uid": id, "name": view.name, "type": view.object_type}),
        None => json!({"uid": id}),
    })
}

/// Lists what a grant allows or denies: a role with its permissions, or keys.
pub(super) fn privileges(policy: &Policy, content: &Content) -> Vec<String> {
    match content {
        Content::Role(id) => role_privileges(policy, *id),
        Content::Keys(keys) => keys.iter().map(ToString::to_string).collect(),
    }
}

/// Lists the privileges of an existing grant.
pub(super) fn privileges_of(policy: &Policy, grant: GrantId) -> Vec<String> {
    match policy.grant(grant).map(|grant| grant.content) {
        Some(ContentView::Role(id)) => role_privileges(policy, id),
        Some(ContentView::Keys(keys)) => keys.into_iter().map(PermissionKey::to_string).collect(),
        None => Vec::new(),
    }
}

fn role_privileges(policy: &Policy, id: RoleId) -> Vec<String> {
    let Some(role) = policy.role(id) else { return vec![format!("role:{id}")] };
    let items = role.permissions.iter().map(Pattern::to_string);
    std::iter::once(format!("role:{}", role.slug)).chain(items).collect()
}

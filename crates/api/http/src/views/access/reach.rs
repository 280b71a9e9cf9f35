//! Which scopes and grants reach an object. Views explain decisions with this, and never make them.

use crate::views::{as_user, object_ref, scope_ref};
use charter_api_types as dto;
use charter_events::{PermissionKey, Scope, Subject};
use charter_http_core::request_context::AuthenticatedRequest;
use charter_policy::{ContentView, GrantView, ObjectView};

/// Returns the scopes that a check evaluates, nearest first. Hidden folders in a row are one entry, so that the caller
/// does not learn their number.
pub fn evaluated_scopes(request: &AuthenticatedRequest, scope: Scope) -> Vec<dto::ScopeRef> {
    let Scope::Object(id) = scope else { return vec![dto::ScopeRef::Global] };
    let Some(object) = request.policy.object(id) else { return Vec::new() };
    let above = scope_chain(request, &object).into_iter().skip(1).map(|(_, scope)| scope_ref(request, scope));
    let mut scopes: Vec<_> =
        [dto::ScopeRef::Object { object: object_ref(request, &object) }].into_iter().chain(above).collect();
    scopes.dedup();
    scopes
}

/// Returns the grants to a subject, and to the groups of a user, that reach a scope, whether or not they are active.
pub fn grants_reaching(request: &AuthenticatedRequest, subject: Subject, scope: Scope) -> Vec<GrantView<'_>> {
    let policy = &request.policy;
    let object = match scope {
        Scope::Global => None,
        Scope::Object(id) => policy.object(id),
    };
    let chain =
        object.as_ref().map_or_else(|| vec![(0, Scope::Global)], |object| scope_chain(request, object));
    let groups = as_user(subject).into_iter().flat_map(|user| policy.groups_of(user));
    let mut found = Vec::new();
    for subject in groups.map(Subject::Group).chain([subject]) {
        for (level, scope) in &chain {
            let reaches = |view: &GrantView<'_>| {
                *level == 0 || object.as_ref().is_none_or(|object| reaches_object(view, *level, object))
            };
            found.extend(policy.grants_at_for(*scope, subject).filter(reaches));
        }
    }
    found
}

/// Returns the scopes that the object inherits grants from, numbered from the object itself, which is 0.
pub fn scope_chain(request: &AuthenticatedRequest, object: &ObjectView<'_>) -> Vec<(u32, Scope)> {
    let mut scopes = vec![Scope::Object(object.id)];
    let mut inherits = object.inherits;
    for id in request.policy.ancestors(object.id) {
        if !inherits {
            break;
        }
        scopes.push(Scope::Object(id));
        inherits = request.policy.object(id).is_some_and(|folder| folder.inherits);
    }
    if inherits {
        scopes.push(Scope::Global);
    }
    (0..).zip(scopes).collect()
}

/// Returns whether a grant at a level of the scope chain applies to the object. A global grant always does.
pub fn reaches_object(view: &GrantView<'_>, level: u32, object: &ObjectView<'_>) -> bool {
    view.scope == Scope::Global || view.reach.reaches(level as usize, object.is_container())
}

/// Returns whether the content of a grant matches a key. With `by_wildcard`, only a wildcard counts.
pub fn matches_key(
    request: &AuthenticatedRequest,
    view: &GrantView<'_>,
    key: &PermissionKey,
    by_wildcard: bool,
) -> bool {
    match &view.content {
        ContentView::Keys(keys) => !by_wildcard && keys.contains(&key),
        ContentView::Role(id) => request.policy.role(*id).is_some_and(|role| {
            role.permissions.iter().any(|p| p.matches(key) && (!by_wildcard || p.is_wildcard()))
        }),
    }
}

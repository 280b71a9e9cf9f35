//! Finds the grants that a list of one folder's objects depends on.

use charter_events::{GrantId, ObjectId, PermissionKey, Scope, UserId};
use charter_policy::{At, GrantView, Policy};

/// Returns the user's active grants of a permission that lie in a folder, or that the folder inherits.
pub(crate) fn grants_reaching(
    access: At<'_>,
    user: UserId,
    permission: &PermissionKey,
    folder: ObjectId,
) -> Vec<GrantId> {
    let policy = access.policy();
    let inherited = inherited_scopes(policy, folder);
    let reaches = |grant: &GrantView<'_>| {
        let is_inside = grant.scope.object().is_some_and(|object| policy.is_below(object, folder));
        let is_near = is_inside || inherited.contains(&grant.scope);
        if !is_near && grant.scope != Scope::Global {
            return false;
        }
        // A platform-wide wildcard also applies where inheritance is off.
        let content = policy.grant_content(grant.id);
        content.iter().any(|item| item.matches(permission) && (is_near || item.as_str().ends_with('*')))
    };
    let held = policy.subjects_of(user).flat_map(|subject| policy.grants_of(subject));
    held.filter(|grant| grant.is_active(access.now()) && reaches(grant)).map(|grant| grant.id).collect()
}

fn inherited_scopes(policy: &Policy, folder: ObjectId) -> Vec<Scope> {
    let mut scopes = vec![Scope::Object(folder)];
    let mut current = policy.object(folder);
    while let Some(object) = current.filter(|object| object.inherits) {
        scopes.push(object.parent.map_or(Scope::Global, Scope::Object));
        current = object.parent.and_then(|parent| policy.object(parent));
    }
    scopes
}

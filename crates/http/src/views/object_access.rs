//! Who has access to an object: the grants that apply to it, where they come from, and the resulting permissions of
//! each subject.

use super::{UserNames, as_user, denies, grant, object_ref, permission_state, subject_ref};
use charter_api_types as dto;
use charter_events::{GroupId, PermissionKey, Scope, Subject};
use charter_http_core::request_context::{AuthenticatedRequest, PageRequest};
use charter_policy::{ContentView, GrantView, ObjectView};

/// Returns one page of the grants that apply to an object. The nearest scope comes first, and within a scope the oldest
/// grant.
pub(crate) async fn object_access(
    request: &AuthenticatedRequest,
    object: &ObjectView<'_>,
    page: &PageRequest,
) -> dto::ObjectAccess {
    let (entries, next) = entries(request, object, page);
    let names = UserNames::of(request, entries.iter().filter_map(|(_, view)| as_user(view.subject))).await;
    let mut access = dto::ObjectAccess {
        object: object_ref(object),
        inherits: object.inherits,
        own: Vec::new(),
        inherited: Vec::new(),
        hidden_grants: hidden_grants(request, object) as u64,
        subjects: subjects(request, object, &entries, &names),
        next,
    };
    for (level, view) in &entries {
        let list = if *level == 0 { &mut access.own } else { &mut access.inherited };
        list.push(grant(request, view, &names));
    }
    access
}

/// Counts the grants that apply to the object from scopes where the caller may not read grants.
fn hidden_grants(request: &AuthenticatedRequest, object: &ObjectView<'_>) -> usize {
    let hidden = scope_chain(request, object)
        .into_iter()
        .filter(|(_, scope)| !request.has_core_permission("core.grant.read", *scope));
    hidden
        .map(|(level, scope)| {
            request.policy.grants_at(scope).filter(|view| reaches_object(view, level, object)).count()
        })
        .sum()
}

/// Returns the grants to a subject, and to the groups of a user, that reach a scope, whether or not they are active.
pub(super) fn grants_reaching(
    request: &AuthenticatedRequest,
    subject: Subject,
    scope: Scope,
) -> Vec<GrantView<'_>> {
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

type Entry<'a> = (u32, GrantView<'a>);

fn entries<'a>(
    request: &'a AuthenticatedRequest,
    object: &ObjectView<'_>,
    page: &PageRequest,
) -> (Vec<Entry<'a>>, Option<String>) {
    let mut found: Vec<Entry<'a>> = Vec::new();
    for (level, scope) in scope_chain(request, object) {
        if level < page.start.part || !request.has_core_permission("core.grant.read", scope) {
            continue;
        }
        let after = if level == page.start.part { page.after() } else { None };
        let mut here: Vec<_> = request
            .policy
            .grants_at(scope)
            .filter(|view| {
                reaches_object(view, level, object) && after.is_none_or(|after| view.position > after)
            })
            .collect();
        here.sort_by_key(|view| view.position);
        for view in here {
            if found.len() == page.limit {
                let next =
                    found.last().map(|(level, view)| page.next_cursor_in_part(*level, Some(view.position)));
                return (found, next);
            }
            found.push((level, view));
        }
    }
    (found, None)
}

/// Returns the scopes that the object inherits grants from, numbered from the object itself, which is 0.
fn scope_chain(request: &AuthenticatedRequest, object: &ObjectView<'_>) -> Vec<(u32, Scope)> {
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
fn reaches_object(view: &GrantView<'_>, level: u32, object: &ObjectView<'_>) -> bool {
    view.scope == Scope::Global || view.reach.reaches(level as usize, object.is_folder)
}

fn subjects(
    request: &AuthenticatedRequest,
    object: &ObjectView<'_>,
    entries: &[Entry<'_>],
    names: &UserNames,
) -> Vec<dto::SubjectAccess> {
    let mut distinct: Vec<Subject> = Vec::new();
    for (_, view) in entries {
        if !distinct.contains(&view.subject) {
            distinct.push(view.subject);
        }
    }
    let keys: Vec<&PermissionKey> = request
        .policy
        .permissions()
        .filter(|p| p.applies_to_type(object.object_type))
        .map(|p| p.key)
        .collect();
    distinct
        .into_iter()
        .map(|subject| dto::SubjectAccess {
            subject: subject_ref(request, subject, names),
            permissions: match subject {
                Subject::User(user) => request
                    .policy
                    .effective(user, Scope::Object(object.id), request.now)
                    .iter()
                    .filter(|entry| keys.binary_search(&&entry.key).is_ok())
                    .map(|entry| dto::PermissionEntry {
                        permission: entry.key.clone(),
                        state: permission_state(entry.state),
                    })
                    .collect(),
                Subject::Group(group) => group_permissions(request, object, group, &keys),
            },
        })
        .collect()
}

/// Returns the permissions that a group gives: the nearest scope with a matching grant decides, and a deny wins over an
/// allow. This is the result for a member without other grants. The access of an actual member has to be checked for
/// the member.
fn group_permissions(
    request: &AuthenticatedRequest,
    object: &ObjectView<'_>,
    group: GroupId,
    keys: &[&PermissionKey],
) -> Vec<dto::PermissionEntry> {
    let levels: Vec<Vec<GrantView<'_>>> = scope_chain(request, object)
        .into_iter()
        .map(|(level, scope)| {
            let here = request.policy.grants_at_for(scope, Subject::Group(group));
            here.filter(|view| view.is_active(request.now) && reaches_object(view, level, object)).collect()
        })
        .collect();
    let global: Vec<GrantView<'_>> = request
        .policy
        .grants_at_for(Scope::Global, Subject::Group(group))
        .filter(|view| view.is_active(request.now))
        .collect();
    keys.iter()
        .map(|key| {
            let state = if global.iter().any(|view| matches_key(request, view, key, true)) {
                dto::PermissionState::Allowed
            } else {
                nearest_state(request, &levels, key)
            };
            dto::PermissionEntry { permission: (*key).clone(), state }
        })
        .collect()
}

fn nearest_state(
    request: &AuthenticatedRequest,
    levels: &[Vec<GrantView<'_>>],
    key: &PermissionKey,
) -> dto::PermissionState {
    for level in levels {
        let mut matching = level.iter().filter(|view| matches_key(request, view, key, false)).peekable();
        if matching.peek().is_some() {
            let denied = matching.any(|view| denies(view.effect));
            return if denied { dto::PermissionState::Denied } else { dto::PermissionState::Allowed };
        }
    }
    dto::PermissionState::NotSet
}

/// Returns whether the content of a grant matches a key. With `by_wildcard`, only a wildcard counts.
pub(super) fn matches_key(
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

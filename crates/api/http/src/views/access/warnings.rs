//! Warnings about changes that were accepted, but may not do what the caller expects. They mention only what the
//! caller may read.

use super::{
    beaten_denies, keeper_warnings,
    unserved::{self, UnservedSubject},
};
use crate::views::{as_user, can_see_grant};
use charter_events::{
    Effect, Event, GrantId, Pattern, PermissionKey, Scope, Subject, Timestamp, unicode::transliterated,
};
use charter_http_core::{budget::run_part, request_context::AuthenticatedRequest};
use charter_policy::{ContentView, GrantView, GroupView, Policy};

/// The most warnings of one kind.
const LISTED_MAX: usize = 5;
/// The most grants of one preview that are checked.
const PREVIEWED_GRANTS_MAX: usize = 20;

/// Warns about the wildcards of a role that match nothing.
pub fn for_role(request: &AuthenticatedRequest, items: &[Pattern]) -> Vec<String> {
    let is_empty = |item: &&Pattern| {
        item.is_wildcard() && !request.known_permissions().any(|known| item.matches(known.key))
    };
    let empty: Vec<&Pattern> = items.iter().filter(is_empty).collect();
    let listed = empty.iter().take(LISTED_MAX);
    let mut warnings: Vec<_> =
        listed.map(|item| format!("`{item}` matches no permission in the catalog")).collect();
    if empty.len() > LISTED_MAX {
        warnings.push(format!("in all, {} wildcards match no permission", empty.len()));
    }
    warnings
}

/// Returns the warnings about each of the grants that were just issued. `subject` is the text by which the caller named
/// their subject.
pub(crate) async fn for_grants(
    after: &AuthenticatedRequest,
    ids: &[GrantId],
    subject: &str,
) -> Vec<Vec<String>> {
    let warn = |after: AuthenticatedRequest| {
        let ids = ids.to_vec();
        let subject = subject.to_owned();
        async move {
            let mut warnings = Vec::new();
            for id in ids {
                let Some(grant) = after.policy.grant(id) else { continue };
                warnings.push(for_grant(&after, &grant, &subject).await);
            }
            warnings
        }
    };
    let unchecked =
        || vec!["the grant was not checked for warnings, because that takes too much work".to_owned()];
    run_part(after, warn).await.unwrap_or_else(|_| vec![unchecked(); ids.len()])
}

async fn for_grant(request: &AuthenticatedRequest, grant: &GrantView<'_>, subject: &str) -> Vec<String> {
    // A role may have hundreds, and for a permanent grant it only matters whether there is one.
    let keys =
        applicable_keys(&request.policy, grant, if grant.expires_at.is_some() { usize::MAX } else { 1 });
    let mut warnings = Vec::from_iter(
        keys.is_empty().then(|| "the grant gives nothing: no permission of the role applies here".to_owned()),
    );
    warnings.extend(unserved::among(request, &[grant.id]).await.into_iter().map(|it| it.warning));
    warnings.extend(super::ceiling_warnings::for_grant(request, grant));
    warnings.extend(longer_grant(request, grant, &keys));
    warnings.extend(subject.strip_prefix("group:").and_then(|slug| renamed_group(request, slug)));
    if let (Subject::User(user), Effect::Allow) = (grant.subject, grant.effect) {
        warnings.extend(keeper_warnings::for_service(request, user).await);
    }
    if request.policy.deny_trusts_managers(grant) {
        warnings.push("the group's managers can free a member from this deny by removing them".to_owned());
    }
    warnings
}

/// Warns about the events of a preview. `after` has the policy that they lead to.
pub async fn for_preview(after: &AuthenticatedRequest, events: &[Event]) -> Vec<String> {
    let mut warnings = Vec::new();
    let mut grants = Vec::new();
    for event in events {
        match event {
            Event::GrantIssued(e) => {
                grants.extend(after.policy.grant(e.grant).filter(|it| !it.is_owner_grant))
            }
            Event::RoleCreated(e) => warnings.extend(for_role(after, &e.permissions)),
            Event::RolePermissionsChanged(e) => warnings.extend(for_role(after, &e.added)),
            _ => {}
        }
    }
    if grants.len() > PREVIEWED_GRANTS_MAX {
        warnings
            .insert(0, format!("only the first {PREVIEWED_GRANTS_MAX} new grants were checked for warnings"));
    }
    let checked: Vec<GrantId> = grants.iter().take(PREVIEWED_GRANTS_MAX).map(|grant| grant.id).collect();
    let of_each = for_grants(after, &checked, "").await;
    for (grant, of_grant) in grants.iter().zip(of_each) {
        warnings.extend(beaten_denies::examine(after, grant.id).await.warnings);
        warnings.extend(wildcard_beats_denies(&after.policy, grant));
        warnings.extend(of_grant);
    }
    warnings.dedup();
    warnings
}

/// Returns the subjects that [`for_preview`] warns about, because an application does not serve them, and the
/// warnings about such subjects among all new grants.
pub async fn unserved_in_preview(
    after: &AuthenticatedRequest,
    events: &[Event],
) -> (Vec<UnservedSubject>, Vec<String>) {
    let issued = events.iter().filter_map(|event| match event {
        Event::GrantIssued(e) => after.policy.grant(e.grant).filter(|it| !it.is_owner_grant),
        _ => None,
    });
    let issued: Vec<GrantId> = issued.map(|grant| grant.id).collect();
    let checked = issued.get(..PREVIEWED_GRANTS_MAX).unwrap_or(&issued);
    (unserved::among(after, checked).await, unserved::warnings(after, &issued).await)
}

fn wildcard_beats_denies(policy: &Policy, grant: &GrantView<'_>) -> Option<String> {
    let (ContentView::Role(role), Scope::Global) = (&grant.content, grant.scope) else { return None };
    let wildcard = policy.role(*role)?.permissions.iter().find(|item| item.is_wildcard())?;
    Some(format!(
        "granted platform-wide, `{wildcard}` beats every deny, and reaches objects that don't inherit"
    ))
}

/// Returns up to `limit` permissions of a grant that apply to its scope, in order.
fn applicable_keys<'a>(policy: &'a Policy, grant: &GrantView<'_>, limit: usize) -> Vec<&'a PermissionKey> {
    let applies = |key: &&PermissionKey| policy.permission_applies(key, grant.scope);
    let mut keys: Vec<&PermissionKey> = match &grant.content {
        ContentView::Keys(named) => {
            let known = named.iter().filter_map(|key| policy.permission(key.as_str()));
            known.map(|known| known.key).filter(applies).take(limit).collect()
        }
        ContentView::Role(role) => {
            let role = policy.role(*role);
            let patterns = role.iter().flat_map(|role| role.permissions.iter());
            patterns.flat_map(|pattern| matching_keys(policy, pattern)).filter(applies).take(limit).collect()
        }
    };
    keys.sort_unstable();
    keys.dedup();
    keys
}

/// Only a wildcard needs the whole catalog.
fn matching_keys<'a>(policy: &'a Policy, pattern: &Pattern) -> Vec<&'a PermissionKey> {
    if pattern.is_wildcard() {
        policy.permissions().map(|known| known.key).filter(|key| pattern.matches(key)).collect()
    } else {
        Vec::from_iter(policy.permission(pattern.as_str()).map(|known| known.key))
    }
}

fn longer_grant(
    request: &AuthenticatedRequest,
    grant: &GrantView<'_>,
    keys: &[&PermissionKey],
) -> Option<String> {
    let end = grant.expires_at?;
    let outlasts = |other: &GrantView<'_>| {
        other.effect == grant.effect
            && other.is_active(end)
            && can_see_grant(request, other)
            && keys.iter().any(|key| request.policy.grant_names(other.id, key))
    };
    // A grant for only the contents of a folder does not reach the folder, but overlaps with the new grant there.
    let on_same_scope = |subject| request.policy.grants_at_for(grant.scope, subject);
    let groups = as_user(grant.subject).into_iter().flat_map(|user| request.policy.groups_of(user));
    let other = (groups.map(Subject::Group).chain([grant.subject]).flat_map(on_same_scope))
        .chain(request.policy.grants_reaching(grant.subject, None, grant.scope))
        .filter(outlasts)
        .max_by_key(|other| other.expires_at.unwrap_or(Timestamp::MAX))?;
    let lasts = other.expires_at.map_or_else(|| "has no end".to_owned(), |end| format!("lasts until {end}"));
    Some(format!("another grant with some of these permissions {lasts}: {}", other.id))
}

/// A group keeps its slug when a directory renames it, and another group may have its former name by now.
fn renamed_group(request: &AuthenticatedRequest, slug: &str) -> Option<String> {
    let policy = &request.policy;
    let is_named_so = |group: &GroupView<'_>| transliterated(group.name.as_str()).replace(' ', "-") == slug;
    let group = policy.group(policy.group_by_slug(slug)?).filter(|group| !is_named_so(group))?;
    // Such a group got the slug with an ending.
    let other = policy
        .groups()
        .filter(|other| other.slug.as_str().starts_with(slug) && policy.home_of_group(other.id).is_none())
        .find(is_named_so)?;
    Some(format!(
        "`group:{slug}` is \"{}\"; the group \"{}\" is `group:{}`",
        group.name, other.name, other.slug
    ))
}

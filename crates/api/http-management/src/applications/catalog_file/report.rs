//! Says what a catalog file has changed, by comparing the files that the policy gives before and afterwards.

use super::export;
use charter_api_types::{self as dto, CatalogChange, CatalogChangeKind, CatalogPart};
use charter_commands::ApplyCatalogFile;
use charter_events::{Offset, Pattern};
use charter_http_core::{request_context::AuthenticatedRequest, views::deprecation_warnings};
use charter_policy::Policy;
use std::collections::{BTreeMap, BTreeSet};

pub(super) fn applied(
    request: &AuthenticatedRequest,
    file: &ApplyCatalogFile,
    before: &Policy,
    after: &Policy,
    policy_version: Offset,
) -> dto::CatalogApplied {
    let namespace = file.catalog.namespace.clone();
    let earlier = export::document(before, &namespace);
    let present = export::document(after, &namespace);
    let outdated = file.is_outdated(before);
    let left_over_roles = left_over_roles(file, after);
    let warnings = if outdated {
        let revision = present.revision.unwrap_or_default();
        vec![format!("the file changes nothing, because the application is already at revision {revision}")]
    } else {
        let kept = kept_permissions(file, &present).into_iter().chain(kept_roles(&left_over_roles));
        kept.chain(deprecation_warnings(request, &namespace, before, after)).collect()
    };
    let changes = changes(&earlier, &present);
    let revision = present.revision;
    dto::CatalogApplied { namespace, policy_version, revision, outdated, changes, left_over_roles, warnings }
}

fn changes(before: &dto::CatalogDocument, after: &dto::CatalogDocument) -> Vec<CatalogChange> {
    let mut changes =
        compare(CatalogPart::ObjectType, &before.object_types, &after.object_types, |it| it.name.as_str());
    changes.extend(compare(CatalogPart::Permission, &before.permissions, &after.permissions, |it| {
        it.key.as_str()
    }));
    for mut role in compare(CatalogPart::Role, &before.roles, &after.roles, |it| it.slug.as_str()) {
        let earlier = permissions_of_role(before, &role.name);
        let present = permissions_of_role(after, &role.name);
        role.added = present.difference(&earlier).map(ToString::to_string).collect();
        role.removed = earlier.difference(&present).map(ToString::to_string).collect();
        changes.push(role);
    }
    if let Some(revision) = after.revision.filter(|_| before.revision != after.revision) {
        changes.push(change(CatalogPart::Revision, &revision.to_string(), CatalogChangeKind::Changed));
    }
    changes
}

fn compare<T: PartialEq>(
    part: CatalogPart,
    before: &[T],
    after: &[T],
    name: fn(&T) -> &str,
) -> Vec<CatalogChange> {
    let mut earlier: BTreeMap<&str, &T> = before.iter().map(|item| (name(item), item)).collect();
    let mut changes = Vec::new();
    for item in after {
        match earlier.remove(name(item)) {
            None => changes.push(change(part, name(item), CatalogChangeKind::Created)),
            Some(known) if known != item => {
                changes.push(change(part, name(item), CatalogChangeKind::Changed))
            }
            Some(_) => {}
        }
    }
    let end = if part == CatalogPart::Permission {
        CatalogChangeKind::Deprecated
    } else {
        CatalogChangeKind::Deleted
    };
    changes.extend(earlier.into_keys().map(|name| change(part, name, end)));
    changes
}

fn change(kind: CatalogPart, name: &str, change: CatalogChangeKind) -> CatalogChange {
    CatalogChange { kind, name: name.to_owned(), change, added: Vec::new(), removed: Vec::new() }
}

fn permissions_of_role<'a>(document: &'a dto::CatalogDocument, slug: &str) -> BTreeSet<&'a Pattern> {
    document
        .roles
        .iter()
        .filter(|role| role.slug.as_str() == slug)
        .flat_map(|role| &role.permissions)
        .collect()
}

fn kept_permissions(file: &ApplyCatalogFile, present: &dto::CatalogDocument) -> Option<String> {
    let listed: BTreeSet<&str> = file.catalog.permissions.iter().map(|it| it.key.as_str()).collect();
    let keys = present.permissions.iter().map(|it| it.key.as_str());
    let kept: Vec<&str> = keys.filter(|key| !listed.contains(key)).collect();
    (file.revision.is_none() && !kept.is_empty()).then(|| {
        format!("the file has no `revision`, so these permissions are not deprecated: {}", kept.join(", "))
    })
}

fn left_over_roles(file: &ApplyCatalogFile, policy: &Policy) -> Vec<String> {
    let Some(application) = policy.integration(file.catalog.namespace.as_str()) else { return Vec::new() };
    let roles = file.left_over_roles(policy).into_iter().filter_map(|id| policy.role(id));
    let mut slugs: Vec<String> =
        roles.map(|role| export::role(application, &role).slug.to_string()).collect();
    slugs.sort();
    slugs
}

fn kept_roles(left_over: &[String]) -> Option<String> {
    (!left_over.is_empty()).then(|| {
        format!(
            "these roles are not in the file, and give access until you prune them: {}",
            left_over.join(", ")
        )
    })
}

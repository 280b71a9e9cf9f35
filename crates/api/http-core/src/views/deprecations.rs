//! Warns when a change of the catalog deprecates a permission that a ceiling or a deny names. Both name only literal
//! keys. So if the permission was renamed, a role with a wildcard gives the new key to the users whom they should stop.

use super::can_see_ceiling;
use crate::request_context::AuthenticatedRequest;
use charter_events::{CeilingSet, Effect, Namespace, PermissionKey};
use charter_policy::{ContentView, Policy};
use std::collections::BTreeSet;

/// The most permissions, and the most ceilings, that one warning names.
const NAMES_MAX: usize = 10;

type Keys<'a> = BTreeSet<&'a PermissionKey>;

/// Returns the warnings about the permissions of a namespace that are deprecated `after` a change, and not `before`.
pub fn deprecation_warnings(
    request: &AuthenticatedRequest,
    namespace: &Namespace,
    before: &Policy,
    after: &Policy,
) -> Vec<String> {
    let deprecated = &deprecated_keys(after, namespace) - &deprecated_keys(before, namespace);
    if deprecated.is_empty() {
        return Vec::new();
    }
    about_ceilings(request, after, &deprecated)
        .into_iter()
        .chain(about_denies(request, after, &deprecated))
        .collect()
}

fn deprecated_keys<'a>(policy: &'a Policy, namespace: &Namespace) -> Keys<'a> {
    let deprecated = policy.permissions_in(namespace).filter(|permission| permission.deprecated);
    deprecated.map(|permission| permission.key).collect()
}

/// Every caller learns that a permission is capped. The warning names only the ceilings that the caller may see.
fn about_ceilings(request: &AuthenticatedRequest, policy: &Policy, deprecated: &Keys<'_>) -> Option<String> {
    let is_deprecated = |key: &&PermissionKey| deprecated.contains(key);
    let caps_any = |ceiling: &CeilingSet| ceiling.permissions.iter().flatten().any(|key| is_deprecated(&key));
    let ceilings: Vec<CeilingSet> = policy.ceilings().filter(caps_any).collect();
    let capped =
        ceilings.iter().flat_map(|ceiling| ceiling.permissions.iter().flatten()).filter(is_deprecated);
    let keys = listed(capped.map(PermissionKey::as_str).collect())?;
    let visible = ceilings.iter().filter(|ceiling| can_see_ceiling(request, ceiling));
    let mut warning = format!(
        "a ceiling caps these permissions, which are being deprecated: {keys}. It does not cap a permission that \
         replaces them, so add that permission to the ceiling"
    );
    if let Some(slugs) = listed(visible.map(|ceiling| ceiling.slug.as_str()).collect()) {
        warning = format!("{warning}. Of the ceilings that you can see, this concerns: {slugs}");
    }
    Some(warning)
}

fn about_denies(request: &AuthenticatedRequest, policy: &Policy, deprecated: &Keys<'_>) -> Option<String> {
    let denies =
        policy.grants().filter(|grant| grant.effect == Effect::Deny && !grant.has_ended(request.now));
    let denied = denies.flat_map(|deny| match deny.content {
        ContentView::Keys(keys) => keys,
        ContentView::Role(_) => Vec::new(),
    });
    let keys = listed(denied.filter(|key| deprecated.contains(key)).map(PermissionKey::as_str).collect())?;
    Some(format!(
        "a deny names these permissions, which are being deprecated: {keys}. It does not stop a permission that \
         replaces them, so deny that permission too"
    ))
}

/// Joins names for a sentence. Returns `None` if there are no names.
fn listed(names: BTreeSet<&str>) -> Option<String> {
    let count = names.len();
    let first = names.into_iter().take(NAMES_MAX).collect::<Vec<_>>().join(", ");
    match count {
        0 => None,
        1..=NAMES_MAX => Some(first),
        _ => Some(format!("{count} in all, among them {first}")),
    }
}

//! Warnings about a grant that a ceiling caps, and about what a new ceiling does besides taking access away.

use charter_events::{CeilingSet, CorePermission, Effect, Event, PermissionKey, Scope, Subject};
use charter_http_core::{request_context::AuthenticatedRequest, views::ceiling};
use charter_policy::{AccessRequest, GrantView, ObjectView, Policy};

const NAMED_MAX: usize = 5;

pub(super) fn for_grant(request: &AuthenticatedRequest, grant: &GrantView<'_>) -> Option<String> {
    let policy = &request.policy;
    let may_be_capped = policy.has_ceilings() && grant.effect == Effect::Allow;
    if !may_be_capped || !request.has_core_permission(CorePermission::DecisionRead, grant.scope) {
        return None;
    }
    let content = policy.grant_content(grant.id);
    let Subject::User(user) = grant.subject else {
        let is_capped = policy.is_wholly_capped(grant.subject, &content, grant.scope, request.now);
        return is_capped.then(|| "the grant gives nothing: a ceiling caps it for every member".to_owned());
    };
    let capped = policy.capped_permissions(user, &content, grant.scope, request.now);
    let keys = listed(capped.iter().map(PermissionKey::as_str))?;
    Some(format!("here or further down, a ceiling still keeps these permissions from the user: {keys}"))
}

/// Only an administrator gets the preview of a ceiling, so nothing has to be hidden.
pub fn for_preview(before: &AuthenticatedRequest, after: &Policy, events: &[Event]) -> Vec<String> {
    let mut warnings = Vec::new();
    for event in events {
        let Event::CeilingSet(set) = event else { continue };
        if let Some(earlier) = before.policy.ceiling(set.ceiling) {
            warnings.push(format!(
                "this replaces the terms of `{}`: {}",
                set.slug,
                ceiling(before, &earlier).summary
            ));
        }
        if set.binds.is_none() {
            warnings.push("the ceiling also binds services, such as gateways and directories, unless it excepts their groups".to_owned());
        }
        warnings.extend(owners_shut_out(before, after, set));
    }
    if events.iter().any(|event| matches!(event, Event::CeilingSet(_))) {
        warnings.extend(blocked_requests(before, after));
    }
    warnings.dedup();
    warnings
}

fn owners_shut_out(before: &AuthenticatedRequest, after: &Policy, set: &CeilingSet) -> Option<String> {
    let folder = set.scope.object().filter(|_| set.permissions.is_none())?;
    let loses_owner = |object: &ObjectView<'_>| {
        let scope = Scope::Object(object.id);
        object.owner.is_some_and(|owner| {
            !after.is_administrator(owner, before.now)
                && after.is_shut_out(owner, scope)
                && !before.policy.is_shut_out(owner, scope)
        })
    };
    let objects = std::iter::once(folder).chain(after.subtree(folder)).filter_map(|id| after.object(id));
    let names = listed(objects.filter(loses_owner).map(|object| object.name.as_str()))?;
    Some(format!("the owners of these objects could no longer see, share or transfer them: {names}"))
}

fn blocked_requests(before: &AuthenticatedRequest, after: &Policy) -> Option<String> {
    let is_blocked = |policy: &Policy, it: &AccessRequest| policy.is_request_capped(it, before.now);
    let open = after.unfinished_access_requests();
    match open.filter(|it| is_blocked(after, it) && !is_blocked(&before.policy, it)).count() {
        0 => None,
        1 => Some("1 open access request could no longer be granted".to_owned()),
        count => Some(format!("{count} open access requests could no longer be granted")),
    }
}

fn listed<'a>(mut names: impl Iterator<Item = &'a str>) -> Option<String> {
    let named: Vec<&str> = names.by_ref().take(NAMED_MAX).collect();
    (!named.is_empty()).then(|| match names.count() {
        0 => named.join(", "),
        more => format!("{} and {more} more", named.join(", ")),
    })
}

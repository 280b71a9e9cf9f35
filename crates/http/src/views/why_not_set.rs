//! What keeps a grant from deciding a check: inheritance is off, or the grant has not begun.

use super::{
    can_see_grant, external_id,
    reach::{grants_reaching, matches_key},
};
use charter_events::{PermissionKey, Scope, Subject, UserId};
use charter_http_core::request_context::AuthenticatedRequest;
use charter_policy::ObjectView;

/// Returns the causes that the caller may know, as text for people.
pub(crate) fn why_not_set(
    request: &AuthenticatedRequest,
    user: Option<UserId>,
    key: &PermissionKey,
    scope: Scope,
) -> impl Iterator<Item = String> {
    inheritance_off(request, user, key, scope)
        .into_iter()
        .chain(user.and_then(|user| later_grant(request, user, key, scope)))
}

fn inheritance_off(
    request: &AuthenticatedRequest,
    user: Option<UserId>,
    key: &PermissionKey,
    scope: Scope,
) -> Option<String> {
    let (policy, Scope::Object(id)) = (&request.policy, scope) else { return None };
    let object = [id]
        .into_iter()
        .chain(policy.ancestors(id))
        .filter_map(|id| policy.object(id))
        .find(|object| !object.inherits)?;
    let name = |object: &ObjectView<'_>| {
        request.can_see(object).then(|| format!("`{}:{}`", object.object_type, external_id(object)))
    };
    let text = format!(
        "{} does not inherit",
        name(&object).unwrap_or_else(|| "a folder that you can't see".to_owned())
    );
    let allowed_above = || {
        let above = object.parent.map_or(Scope::Global, Scope::Object);
        let user = user.filter(|user| {
            *user == request.user || request.has_core_permission("core.decision.read", above)
        })?;
        let place = match object.parent {
            Some(parent) => format!("on {}", name(&policy.object(parent)?)?),
            None => "platform-wide".to_owned(),
        };
        policy
            .check(user, key, above, request.now)
            .allowed()
            .then(|| format!("{text}, and the user is allowed {place}"))
    };
    Some(allowed_above().unwrap_or(text))
}

fn later_grant(
    request: &AuthenticatedRequest,
    user: UserId,
    key: &PermissionKey,
    scope: Scope,
) -> Option<String> {
    let grants = grants_reaching(request, Subject::User(user), scope);
    let known = grants.iter().filter(|grant| {
        matches_key(request, grant, key, false) && (user == request.user || can_see_grant(request, grant))
    });
    let (start, grant) = known
        .filter_map(|grant| Some((grant.not_before.filter(|start| *start > request.now)?, grant.id)))
        .min()?;
    request
        .policy
        .check(user, key, scope, start)
        .allowed()
        .then(|| format!("grant {grant} allows it from {start}"))
}

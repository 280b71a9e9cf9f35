//! What keeps a grant from deciding a check: inheritance is off, or the grant has not begun.

use crate::views::can_see_grant;
use charter_events::{CorePermission, GrantId, PermissionKey, Scope, Subject, Timestamp, UserId};
use charter_http_core::request_context::AuthenticatedRequest;
use charter_policy::{ObjectInParent, ObjectView};

/// Returns the causes that the caller may know, as text for people.
pub(crate) fn why_not_set(
    request: &AuthenticatedRequest,
    user: Option<UserId>,
    key: &PermissionKey,
    scope: Scope,
) -> impl Iterator<Item = String> {
    let later = user.and_then(|user| later_grant(request, user, key, scope));
    inheritance_off(request, user, key, scope)
        .into_iter()
        .chain(later.map(|(start, grant)| format!("grant {grant} allows it from {start}")))
}

fn inheritance_off(
    request: &AuthenticatedRequest,
    user: Option<UserId>,
    key: &PermissionKey,
    scope: Scope,
) -> Option<String> {
    let object = first_not_inheriting(request, scope)?;
    let name = |object: &ObjectView<'_>| {
        request
            .can_see(object)
            .then(|| format!("`{}:{}`", request.type_name(object.object_type), request.external_id(object)))
    };
    let text = match object.id {
        ObjectInParent::STAND_IN => "the row does not inherit".to_owned(),
        _ => format!(
            "{} does not inherit",
            name(&object).unwrap_or_else(|| "a folder that you can't see".to_owned())
        ),
    };
    let with_place = || {
        let place = match allowed_above(request, user?, key, scope)? {
            Scope::Object(parent) => format!("on {}", name(&request.policy.object(parent)?)?),
            Scope::Global => "platform-wide".to_owned(),
        };
        Some(format!("{text}, and the user is allowed {place}"))
    };
    Some(with_place().unwrap_or(text))
}

/// Returns the object at which a check stops before it reaches the platform.
fn first_not_inheriting(request: &AuthenticatedRequest, scope: Scope) -> Option<ObjectView<'_>> {
    request.policy.object(request.policy.scopes_of_check(scope).last()?.object()?)
}

/// Returns the scope above the object whose inheritance is off, if the user is allowed there and the caller may know.
pub(super) fn allowed_above(
    request: &AuthenticatedRequest,
    user: UserId,
    key: &PermissionKey,
    scope: Scope,
) -> Option<Scope> {
    let parent = first_not_inheriting(request, scope)?.parent;
    let above = parent.map_or(Scope::Global, Scope::Object);
    let may_ask = (user == request.user && request.reaches(above))
        || request.has_core_permission(CorePermission::DecisionRead, above);
    let can_see = parent.is_none_or(|id| request.policy.object(id).is_some_and(|it| request.can_see(&it)));
    (may_ask && can_see && request.policy.check(user, key, above, request.now).allowed()).then_some(above)
}

/// Returns the first grant that has not begun and that the caller may know, if the user is allowed once it begins.
pub(super) fn later_grant(
    request: &AuthenticatedRequest,
    user: UserId,
    key: &PermissionKey,
    scope: Scope,
) -> Option<(Timestamp, GrantId)> {
    let grants = request.policy.grants_reaching(Subject::User(user), Some(key), scope);
    let known = grants.iter().filter(|grant| {
        let is_own = user == request.user && request.reaches(grant.scope);
        is_own || can_see_grant(request, grant)
    });
    let (start, grant) = known
        .filter_map(|grant| Some((grant.not_before.filter(|start| *start > request.now)?, grant.id)))
        .min()?;
    request.policy.check(user, key, scope, start).allowed().then_some((start, grant))
}

//! The permissions of one user or group on an object, and the grants that they come from.

use super::reach::{grants_reaching, matches_key};
use crate::views::{can_see_grant, decision_reason, denies, scope_ref};
use charter_api_types as dto;
use charter_events::{CorePermission, GrantId, PermissionKey, Scope, Subject, UserId};
use charter_http_core::{request_context::AuthenticatedRequest, views::decision_for_stranger};
use charter_policy::{DecisionReason, GrantView, ObjectView};

/// How one permission of a subject was decided.
struct Outcome {
    state: dto::PermissionState,
    reason: DecisionReason,
    scope: Option<Scope>,
    grants: Vec<GrantId>,
}

/// Returns the state of each permission that applies to the object, and with `explained` where it comes from.
pub fn permissions(
    request: &AuthenticatedRequest,
    object: &ObjectView<'_>,
    subject: Subject,
    explained: bool,
) -> Vec<dto::PermissionEntry> {
    let policy = &request.policy;
    let scope = Scope::Object(object.id);
    let needs_grants = explained || matches!(subject, Subject::Group(_));
    let grants = if needs_grants { active_grants(request, subject, scope) } else { Vec::new() };
    // A platform-wide wildcard also reaches an object that does not inherit.
    let global = if needs_grants { active_grants(request, subject, Scope::Global) } else { Vec::new() };
    let applicable = policy.permissions().filter(|known| known.applies_to_type(object.object_type));
    applicable
        .map(|known| {
            let outcome = match subject {
                Subject::User(user) => user_outcome(request, user, known.key, scope),
                Subject::Group(_) if is_capped(request, subject, known.key, scope) => Outcome {
                    state: dto::PermissionState::Denied,
                    reason: DecisionReason::Ceiling,
                    scope: None,
                    grants: Vec::new(),
                },
                Subject::Group(_) => group_outcome(request, &global, &grants, known.key),
            };
            let source = explained.then(|| dto::PermissionSource {
                reason_code: decision_reason(outcome.reason),
                scope: outcome.scope.map(|scope| scope_ref(request, scope)),
                overruled: overruled(request, &grants, known.key, &outcome.grants)
                    .map(|view| view.id)
                    .collect(),
                grants: outcome.grants.clone(),
            });
            dto::PermissionEntry { permission: known.key.clone(), state: outcome.state, source }
        })
        .collect()
}

/// Returns the grants that can decide for a subject on a scope, nearest scope first.
pub(crate) fn active_grants(
    request: &AuthenticatedRequest,
    subject: Subject,
    scope: Scope,
) -> Vec<GrantView<'_>> {
    let policy = &request.policy;
    let mut grants = grants_reaching(request, subject, scope);
    grants.retain(|view| view.is_active(request.now));
    grants.sort_by_cached_key(|view| match view.scope {
        Scope::Global => (usize::MAX, view.position),
        Scope::Object(id) => (usize::MAX - 1 - policy.depth(id), view.position),
    });
    grants
}

/// Returns the grants that the caller may see, that name the permission, and that did not decide.
pub(crate) fn overruled<'a, 'p>(
    request: &'a AuthenticatedRequest,
    grants: &'a [GrantView<'p>],
    key: &'a PermissionKey,
    deciding: &'a [GrantId],
) -> impl Iterator<Item = &'a GrantView<'p>> {
    grants.iter().filter(move |view| {
        !deciding.contains(&view.id) && matches_key(request, view, key, false) && can_see_grant(request, view)
    })
}

/// Whether a ceiling caps a user, or a member of a group who is in no other group.
pub fn is_capped(
    request: &AuthenticatedRequest,
    subject: Subject,
    key: &PermissionKey,
    scope: Scope,
) -> bool {
    let policy = &request.policy;
    let capping = || match subject {
        Subject::User(user) => policy.ceilings_capping(user, key, scope, request.now),
        Subject::Group(group) => policy.ceilings_capping_member(Some(group), key, scope, request.now),
    };
    policy.has_ceilings() && !capping().is_empty()
}

fn user_outcome(request: &AuthenticatedRequest, user: UserId, key: &PermissionKey, scope: Scope) -> Outcome {
    let mut decision = request.policy.check(user, key, scope, request.now);
    if decision.because == DecisionReason::InactiveSubject
        && !request.has_core_permission(CorePermission::UserRead, Scope::Global)
    {
        decision = decision_for_stranger(request, key, scope);
    }
    let state = match (decision.allowed(), decision.because) {
        (true, _) => dto::PermissionState::Allowed,
        (false, DecisionReason::Grant | DecisionReason::Ceiling) => dto::PermissionState::Denied,
        (false, _) => dto::PermissionState::NotSet,
    };
    Outcome { state, reason: decision.because, scope: decision.scope, grants: decision.grants.to_vec() }
}

/// Returns what a group gives: the nearest scope with a matching grant decides, and a deny wins over an allow. This is
/// the result for a member without other grants. The access of an actual member has to be checked for the member.
fn group_outcome(
    request: &AuthenticatedRequest,
    global: &[GrantView<'_>],
    grants: &[GrantView<'_>],
    key: &PermissionKey,
) -> Outcome {
    let by_wildcard: Vec<_> =
        global.iter().filter(|view| matches_key(request, view, key, true)).map(|view| view.id).collect();
    if !by_wildcard.is_empty() {
        let state = dto::PermissionState::Allowed;
        let reason = DecisionReason::Administrator;
        return Outcome { state, reason, scope: None, grants: by_wildcard };
    }
    let matching: Vec<_> = grants.iter().filter(|view| matches_key(request, view, key, false)).collect();
    let scope = matching.first().map(|view| view.scope);
    let nearest = || matching.iter().filter(|view| Some(view.scope) == scope);
    let is_denied = nearest().any(|view| denies(view.effect));
    let (state, reason) = match scope {
        None => (dto::PermissionState::NotSet, DecisionReason::NotSet),
        Some(_) if is_denied => (dto::PermissionState::Denied, DecisionReason::Grant),
        Some(_) => (dto::PermissionState::Allowed, DecisionReason::Grant),
    };
    let grants = nearest().filter(|view| denies(view.effect) == is_denied).map(|view| view.id).collect();
    Outcome { state, reason, scope, grants }
}

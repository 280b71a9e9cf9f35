//! The permissions of one user or group on an object, and the grants that they come from.

use crate::views::{can_see_grant, decision_reason, scope_ref};
use charter_api_types as dto;
use charter_events::{CorePermission, GrantId, PermissionKey, Scope, Subject};
use charter_http_core::{request_context::AuthenticatedRequest, views::decision_for_stranger};
use charter_policy::{Decision, DecisionReason, GrantView, ObjectView};

/// Returns the state of each permission that applies to the object, and with `explained` where it comes from.
pub fn permissions(
    request: &AuthenticatedRequest,
    object: &ObjectView<'_>,
    subject: Subject,
    explained: bool,
) -> Vec<dto::PermissionEntry> {
    let scope = Scope::Object(object.id);
    let entry = |key: &PermissionKey| {
        let decision = decision_for(request, subject, key, scope);
        let source = explained.then(|| dto::PermissionSource {
            reason_code: decision_reason(decision.because),
            scope: decision.scope.map(|scope| scope_ref(request, scope)),
            overruled: overruled(request, subject, key, scope, &decision.grants)
                .iter()
                .map(|it| it.id)
                .collect(),
            grants: decision.grants.to_vec(),
        });
        dto::PermissionEntry { permission: key.clone(), state: state_of(&decision), source }
    };
    let applicable = request.known_permissions().filter(|known| known.applies_to_type(object.object_type));
    applicable.map(|known| entry(known.key)).collect()
}

/// Returns the active grants that the caller may see, that reach a scope with the permission, and that did not decide.
pub(crate) fn overruled<'p>(
    request: &'p AuthenticatedRequest,
    subject: Subject,
    key: &PermissionKey,
    scope: Scope,
    deciding: &[GrantId],
) -> Vec<GrantView<'p>> {
    let mut grants = request.policy.grants_reaching(subject, Some(key), scope);
    grants.retain(|it| it.is_active(request.now) && !deciding.contains(&it.id) && can_see_grant(request, it));
    grants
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

/// A group's decision is that for a member without other groups and grants. An actual member may have other access.
fn decision_for(
    request: &AuthenticatedRequest,
    subject: Subject,
    key: &PermissionKey,
    scope: Scope,
) -> Decision {
    let decision = match subject {
        Subject::User(user) => request.policy.check(user, key, scope, request.now),
        Subject::Group(group) => request.policy.check_member_of(group, key, scope, request.now),
    };
    let hides_status = decision.because == DecisionReason::InactiveSubject
        && !request.has_core_permission(CorePermission::UserRead, Scope::Global);
    if hides_status { decision_for_stranger(request, key, scope) } else { decision }
}

fn state_of(decision: &Decision) -> dto::PermissionState {
    match (decision.allowed(), decision.because) {
        (true, _) => dto::PermissionState::Allowed,
        (false, DecisionReason::Grant | DecisionReason::Ceiling) => dto::PermissionState::Denied,
        (false, _) => dto::PermissionState::NotSet,
    }
}

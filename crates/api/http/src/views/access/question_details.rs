//! What `explain` and `effective` answer in addition with `details=true`.

use super::{inactive_grants::inactive_grants, why_not_set};
use crate::views::{QuestionSubject, scope_ref};
use charter_api_types as dto;
use charter_events::{CorePermission, PermissionKey, Scope};
use charter_http_core::{parameter::Parameter, problem::Problem, request_context::AuthenticatedRequest};
use charter_policy::{Decision, DecisionReason};
use uuid::Uuid;

pub const DETAILS: Parameter =
    Parameter::flag("details", "Whether to return the members that take more work");

/// Whether the request asks for details.
pub(crate) fn are_wanted(request: &AuthenticatedRequest) -> Result<bool, Problem> {
    request.params.is_true(DETAILS)
}

/// Returns what comes close to deciding a check.
pub(crate) async fn of_explanation(
    request: &AuthenticatedRequest,
    subject: QuestionSubject,
    key: &PermissionKey,
    scope: Scope,
    decision: &Decision,
) -> dto::ExplanationDetails {
    // To a caller who may not know accounts, an inactive user looks like one without grants.
    let is_active = |user: &_| request.policy.user(*user).is_some_and(|it| it.is_active());
    let Some(user) = subject.user.filter(|user| subject.may_see_accounts || is_active(user)) else {
        return dto::ExplanationDetails::default();
    };
    let mut details = inactive_grants(request, user, key, scope).await;
    if decision.because == DecisionReason::NotSet {
        details.allowed_from = why_not_set::later_grant(request, user, key, scope).map(|(start, _)| start);
        let above = why_not_set::allowed_above(request, user, key, scope);
        details.allowed_above = above.map(|above| scope_ref(request, above));
    }
    if subject.is_caller && !decision.allowed() {
        details.eligibility = own_eligibility(request, key, scope);
    }
    details
}

/// Describes the permissions that the caller may know, and tells callers which of their own they can ask for.
pub(crate) fn add_to_permissions(
    request: &AuthenticatedRequest,
    subject: QuestionSubject,
    scope: Scope,
    permissions: &mut [dto::EffectivePermission],
) {
    let policy = &request.policy;
    let reads_catalog = request.has_core_permission(CorePermission::PermissionRead, Scope::Global);
    let seen_types: Vec<_> = policy
        .object_types()
        .filter(|of| request.require_anywhere(&of.definition.read).is_ok())
        .map(|of| of.definition.name.clone())
        .collect();
    for entry in permissions {
        let Some(known) = policy.permission(entry.permission.as_str()) else { continue };
        let is_allowed = entry.state == dto::PermissionState::Allowed;
        let is_known = reads_catalog
            || (subject.is_caller && is_allowed)
            || (scope != Scope::Global && !entry.does_not_apply)
            || seen_types.iter().any(|of| known.applies_to_type(of));
        entry.description = is_known.then(|| known.description.to_string());
        if subject.is_caller && !is_allowed && !entry.does_not_apply {
            entry.eligibility = own_eligibility(request, &entry.permission, scope);
        }
    }
}

fn own_eligibility(request: &AuthenticatedRequest, key: &PermissionKey, scope: Scope) -> Option<Uuid> {
    // A role does not help a token that lacks the permission.
    if !request.caller.token_allows(key) {
        return None;
    }
    request.policy.eligibility_allowing(request.user, key, scope, request.now).map(|it| it.id.as_uuid())
}

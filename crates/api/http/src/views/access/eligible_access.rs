//! Eligibilities in the views of who has access: a user who may escalate to a role is one request away from it.

use super::eligibilities::eligibilities;
use charter_api_types as dto;
use charter_events::{Content, CorePermission, Eligibility, Pattern, PermissionKey, Scope, Subject};
use charter_http_core::request_context::{AuthenticatedRequest, PAGE_ROWS_MAX};

/// Whether the caller may see an eligibility of others.
pub fn can_see(request: &AuthenticatedRequest, it: &Eligibility) -> bool {
    [CorePermission::EscalationRead, CorePermission::EscalationConfigure]
        .iter()
        .any(|key| request.has_core_permission(*key, it.scope))
}

/// Returns the eligibilities whose role would give a permission on a scope, or any permission. `None` if there is none.
pub async fn on_scope(
    request: &AuthenticatedRequest,
    scope: Scope,
    permission: Option<&PermissionKey>,
    subjects: Option<&[Subject]>,
) -> Option<dto::EligibleAccess> {
    let policy = &request.policy;
    let is_capped = |it: &Eligibility| {
        let of_role = || policy.content_items(&Content::Role(it.role));
        let makes_administrator = it.scope == Scope::Global && of_role().contains(&Pattern::all());
        let content = permission.map_or_else(of_role, |key| vec![key.clone().into()]);
        !makes_administrator && policy.is_wholly_capped(it.subject, &content, scope, request.now)
    };
    let found = policy.eligibilities_reaching(scope, permission)
        .into_iter()
        .filter(|it| subjects.is_none_or(|subjects| subjects.contains(&it.subject)))
        .filter(|it| !(policy.has_ceilings() && is_capped(it)))
        .filter(|it| !matches!(it.subject, Subject::User(user) if policy.has_ended_for_giver(it, user, request.now)));
    let (visible, hidden): (Vec<&Eligibility>, Vec<&Eligibility>) =
        found.partition(|it| can_see(request, it));
    if visible.is_empty() && hidden.is_empty() {
        return None;
    }
    let listed: Vec<Eligibility> = visible.iter().take(PAGE_ROWS_MAX).map(|it| (*it).clone()).collect();
    Some(dto::EligibleAccess {
        hidden: hidden.len() as u64,
        more: (visible.len() - listed.len()) as u64,
        items: eligibilities(request, &listed).await,
    })
}

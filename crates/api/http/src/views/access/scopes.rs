//! The scopes that a check reads, as far as the caller may see them.

use crate::views::{object_ref, scope_ref};
use charter_api_types as dto;
use charter_events::Scope;
use charter_http_core::request_context::AuthenticatedRequest;

/// Returns the scopes that a check evaluates, nearest first. Hidden folders in a row are one entry, so that the caller
/// does not learn their number.
pub fn evaluated_scopes(request: &AuthenticatedRequest, scope: Scope) -> Vec<dto::ScopeRef> {
    let shown = |evaluated: Scope| match evaluated.object().and_then(|id| request.policy.object(id)) {
        Some(object) if evaluated == scope => dto::ScopeRef::Object { object: object_ref(request, &object) },
        _ => scope_ref(request, evaluated),
    };
    let mut scopes: Vec<_> = request.policy.scopes_of_check(scope).into_iter().map(shown).collect();
    scopes.dedup();
    scopes
}

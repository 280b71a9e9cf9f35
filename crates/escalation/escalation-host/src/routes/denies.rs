//! Finds the denies that an escalation does not lift, so that its requester does not find out in an emergency.

use super::requested_access::with_grant;
use charter_api_types as dto;
use charter_events::{Effect, EscalationRequest, PermissionKey, Scope, Subject};
use charter_http_core::{budget::run_part, request_context::AuthenticatedRequest, views::can_see_grant};
use charter_policy::{DecisionReason, Escalation, GrantView, Policy};

/// The most denies that are named.
const DENIES_MAX: usize = 20;
/// The most checks for one request.
const CHECKS_MAX: usize = 100_000;

/// Returns the denies against an open escalation, if the caller is its requester.
pub(super) async fn of_escalation(
    request: &AuthenticatedRequest,
    escalation: &Escalation,
) -> Option<dto::EscalationDenies> {
    let is_own_and_open = request.as_of.is_none()
        && escalation.direct.is_none()
        && escalation.request.user == request.user
        && escalation.state(request.now).is_open();
    if !is_own_and_open {
        return None;
    }
    of_request(request, &escalation.request).await
}

/// Returns the denies against a request of the caller, if it began now.
pub(super) async fn of_request(
    request: &AuthenticatedRequest,
    wanted: &EscalationRequest,
) -> Option<dto::EscalationDenies> {
    let start = |request| {
        let wanted = wanted.clone();
        async move {
            let searched = search(&request, &wanted);
            searched.inspect_err(
                |error| tracing::error!(%error, "the denies against an escalation can't be evaluated"),
            )
        }
    };
    // The escalation may have begun already, so a failure here must not look like a refusal.
    let Ok(Ok(denies)) = run_part(request, start).await else {
        return Some(dto::EscalationDenies { complete: false, items: Vec::new() });
    };
    (!denies.complete || !denies.items.is_empty()).then_some(denies)
}

fn search(
    request: &AuthenticatedRequest,
    wanted: &EscalationRequest,
) -> Result<dto::EscalationDenies, String> {
    let policy = &request.policy;
    let candidates = candidates(request, wanted.scope);
    let mut items = Vec::new();
    if candidates.is_empty() {
        return Ok(dto::EscalationDenies { complete: true, items });
    }
    let role = policy.role(wanted.role).ok_or("the role of an open request is missing")?;
    let keys: Vec<&PermissionKey> = policy
        .permissions()
        .map(|permission| permission.key)
        .filter(|key| {
            role.permissions.iter().any(|item| item.matches(key)) && request.caller.token_allows(key)
        })
        .collect();
    let mut search = Search { request, escalated: with_grant(policy, wanted, request.now)?, checks: 0 };
    for deny in candidates {
        let permissions = search.denied_by(&deny, &keys);
        if !permissions.is_empty() {
            let subject = match deny.subject {
                Subject::User(_) => dto::SubjectKind::User,
                Subject::Group(_) => dto::SubjectKind::Group,
            };
            // The eligibility has told the requester the name of its scope.
            let may_name = deny.scope == wanted.scope || can_see_scope(request, deny.scope);
            let scope = may_name.then(|| policy.scope_name(deny.scope));
            items.push(dto::EscalationDeny { grant: deny.id.as_uuid(), subject, scope, permissions });
        }
        if items.len() > DENIES_MAX || search.is_exhausted() {
            items.truncate(DENIES_MAX);
            return Ok(dto::EscalationDenies { complete: false, items });
        }
    }
    Ok(dto::EscalationDenies { complete: true, items })
}

/// Returns the denies in force that could beat a grant to the caller on `scope`, and that the list of grants or a check
/// would show them.
fn candidates(request: &AuthenticatedRequest, scope: Scope) -> Vec<GrantView<'_>> {
    let policy = &request.policy;
    let could_win = |deny: &GrantView<'_>| match deny.scope {
        same if same == scope => deny.subject == Subject::User(request.user),
        Scope::Global => false,
        Scope::Object(object) => {
            scope == Scope::Global || policy.ancestors(object).any(|folder| Scope::Object(folder) == scope)
        }
    };
    let mut denies: Vec<_> = policy
        .subjects_of(request.user)
        .flat_map(|subject| policy.grants_of(subject))
        .filter(|grant| grant.effect == Effect::Deny && grant.is_active(request.now))
        .filter(could_win)
        .filter(|deny| can_see_grant(request, deny) || can_see_scope(request, deny.scope))
        .collect();
    denies.sort_by_key(|deny| deny.scope != scope);
    denies
}

fn can_see_scope(request: &AuthenticatedRequest, scope: Scope) -> bool {
    match scope {
        Scope::Global => true,
        Scope::Object(id) => request.policy.object(id).is_some_and(|object| request.can_see(&object)),
    }
}

struct Search<'a> {
    request: &'a AuthenticatedRequest,
    /// The policy with the grant of the escalation.
    escalated: Policy,
    checks: usize,
}

impl Search<'_> {
    const fn is_exhausted(&self) -> bool {
        self.checks > CHECKS_MAX
    }

    fn denied_by(&mut self, deny: &GrantView<'_>, keys: &[&PermissionKey]) -> Vec<String> {
        let content = self.escalated.grant_content(deny.id);
        let named = keys.iter().filter(|key| content.iter().any(|item| item.matches(key)));
        named.filter(|key| self.decides_somewhere(deny, key)).map(ToString::to_string).collect()
    }

    /// A deny may be for the contents of its folder alone, so those are tried too.
    fn decides_somewhere(&mut self, deny: &GrantView<'_>, key: &PermissionKey) -> bool {
        let request = self.request;
        let folder = match deny.scope {
            Scope::Global => None,
            Scope::Object(id) => Some(id),
        };
        let below = folder.into_iter().flat_map(|id| request.policy.subtree(id)).map(Scope::Object);
        for scope in [deny.scope].into_iter().chain(below) {
            self.checks = self.checks.saturating_add(1);
            if self.is_exhausted() {
                return false;
            }
            let decision = self.escalated.check(request.user, key, scope, request.now);
            if decision.because == DecisionReason::Administrator {
                return false;
            }
            if decision.grants.contains(&deny.id) && self.escalated.permission_applies(key, scope) {
                return true;
            }
        }
        false
    }
}

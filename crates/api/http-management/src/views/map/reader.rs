//! What the caller of a map may know. In a preview, they have to be allowed it both before and after the change.

use charter_events::{CorePermission, PermissionKey, Scope, Subject};
use charter_http_core::request_context::AuthenticatedRequest;
use charter_policy::{AccessControl, Decision, GrantView};

/// A permission that is asked about on many scopes.
struct Right {
    key: &'static PermissionKey,
    /// Whether no deny and no folder without inheritance can take it away.
    holds_everywhere: bool,
}

pub(super) struct Reader<'r> {
    pub(super) before: &'r AuthenticatedRequest,
    /// The state that the map shows.
    pub(super) request: &'r AuthenticatedRequest,
    pub(super) reads_groups: bool,
    decisions: Right,
    grants: Right,
}

impl<'r> Reader<'r> {
    /// Outside a preview, both states are the same.
    pub(super) fn new(before: &'r AuthenticatedRequest, request: &'r AuthenticatedRequest) -> Self {
        let right = |permission: CorePermission| Right {
            key: permission.key(),
            holds_everywhere: before.reads_everywhere(permission) && request.reads_everywhere(permission),
        };
        Self {
            before,
            request,
            reads_groups: before.has_core_permission(CorePermission::GroupRead, Scope::Global),
            decisions: right(CorePermission::DecisionRead),
            grants: right(CorePermission::GrantRead),
        }
    }

    pub(super) const fn reads_all_decisions(&self) -> bool {
        self.decisions.holds_everywhere
    }

    pub(super) fn reads_decisions(&self, scope: Scope) -> bool {
        self.has(&self.decisions, scope)
    }

    pub(super) fn reads_grants(&self, scope: Scope) -> bool {
        self.has(&self.grants, scope)
    }

    pub(super) fn reads_grant(&self, grant: &GrantView<'_>) -> bool {
        grant.subject == Subject::User(self.request.user) || self.reads_grants(grant.scope)
    }

    fn has(&self, right: &Right, scope: Scope) -> bool {
        let is_allowed = |side| decision(side, right.key, scope).is_some_and(|it| it.allowed());
        right.holds_everywhere
            || (is_allowed(self.request)
                && (std::ptr::eq(self.before, self.request) || is_allowed(self.before)))
    }
}

fn decision(request: &AuthenticatedRequest, key: &PermissionKey, scope: Scope) -> Option<Decision> {
    request.policy.at(request.now).is_allowed(&request.caller, key, scope).ok()
}

//! One permission of one user, which is checked on many scopes.

use super::evaluator::{Evaluator, Principal, RequestedPermission};
use crate::Policy;
use charter_events::{PermissionKey, Scope, Timestamp, UserId};

/// A check whose user and permission are looked up already. [`At::prepare`](crate::At::prepare) makes one.
#[derive(Debug, Clone, Copy)]
pub struct PreparedCheck<'p> {
    policy: &'p Policy,
    now: Timestamp,
    principal: Principal<'p>,
    requested: RequestedPermission<'p>,
}

impl<'p> PreparedCheck<'p> {
    pub(crate) fn new(policy: &'p Policy, user: UserId, key: &PermissionKey, now: Timestamp) -> Option<Self> {
        let principal = policy.active_principal(user)?;
        let requested = policy.registered_permission(key)?;
        Some(Self { policy, now, principal, requested })
    }

    /// Whether the user has the permission on a scope.
    pub fn allows(&self, scope: Scope) -> bool {
        let Some(target) = self.policy.target(scope) else { return false };
        Evaluator::new(self.policy, self.now).evaluate(self.principal, self.requested, target).allowed()
    }
}

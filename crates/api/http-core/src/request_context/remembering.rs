//! Remembers the last calls of integrations. The calls of other callers are ignored.

use super::{AuthenticatedRequest, RequestContext};
use crate::{last_calls::Check, problem::Problem};
use charter_api_types::LastRefusal;
use charter_events::{PermissionKey, Scope, UserId};
use charter_policy::Decision;

impl AuthenticatedRequest {
    /// Remembers a check about a user.
    pub fn remember_check(
        &self,
        user: Option<UserId>,
        permission: &PermissionKey,
        scope: Scope,
        decision: &Decision,
    ) {
        if let Some(integration) = self.integration() {
            let check = Check {
                at: self.now,
                user,
                permission: permission.clone(),
                scope,
                allowed: decision.allowed(),
            };
            self.app.last_calls.remember_check(integration.service, check);
        }
    }
}

impl RequestContext {
    /// Remembers that this request was refused. `sender` is the account of its credential.
    pub fn remember_refusal(&self, sender: UserId, problem: &Problem) {
        if self.policy.integration_of_service(sender).is_none() {
            return;
        }
        let parts: Vec<&str> = problem.field().into_iter().chain(problem.detail()).collect();
        let refusal = LastRefusal {
            at: self.now,
            route: format!("{} {}", self.route.method, self.route.path),
            code: problem.code().to_owned(),
            detail: parts.join(": "),
        };
        self.app.last_calls.remember_refusal(sender, refusal);
    }
}

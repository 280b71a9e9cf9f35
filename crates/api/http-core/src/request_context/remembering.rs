//! Remembers the last refusal of each integration. The refusals of other callers are ignored.

use super::RequestContext;
use crate::problem::Problem;
use charter_api_types::LastRefusal;
use charter_events::UserId;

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

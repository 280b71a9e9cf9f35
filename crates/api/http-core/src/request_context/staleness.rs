//! Refuses the decisions that rest on stale data of an application, and marks the responses that only inform.

use super::AuthenticatedRequest;
use crate::{codes, problem::Problem};
use axum::http::HeaderValue;
use charter_events::{CorePermission, Scope, UserId};
use charter_policy::{StaleData, Staleness};

impl From<&StaleData> for Problem {
    fn from(stale: &StaleData) -> Self {
        Self::overloaded(codes::SYNC_STALE, stale.to_string())
    }
}

impl AuthenticatedRequest {
    /// Returns what is stale. Nothing is for a question about the past.
    #[inline]
    pub fn staleness(&self) -> Staleness {
        match self.as_of {
            None => self.app.control.sync_reports().staleness(&self.policy, self.now),
            Some(_) => Staleness::default(),
        }
    }

    /// Refuses the decisions about a user on a scope, unless the caller only inspects them.
    pub fn require_current(&self, user: Option<UserId>, scope: Scope) -> Result<(), Problem> {
        self.refuse_unless_inspecting(self.staleness().of_check(&self.policy, user, scope))
    }

    /// Like [`Self::require_current`], for a list of a user's objects.
    pub fn require_current_list(
        &self,
        user: Option<UserId>,
        object_type: &str,
        within: Scope,
    ) -> Result<(), Problem> {
        self.refuse_unless_inspecting(self.staleness().of_list(
            &self.policy,
            user,
            object_type,
            within,
            self.now,
        ))
    }

    fn refuse_unless_inspecting(&self, stale: Option<&StaleData>) -> Result<(), Problem> {
        stale.filter(|_| !self.only_inspects()).map_or(Ok(()), |stale| Err(stale.into()))
    }

    /// Returns the value of the header `Sync-Stale`: the applications with stale data that the caller may be reading.
    pub fn stale_applications(&self) -> Option<HeaderValue> {
        let staleness = self.staleness();
        if staleness.is_empty() {
            return None;
        }
        let reads_all = self.has_core_permission(CorePermission::AuditRead, Scope::Global);
        let concerns_caller = |stale: &&StaleData| match self.integration() {
            Some(own) => own.service == stale.service,
            None => reads_all || self.policy.may_have_access_in(self.user, stale.folder, self.now),
        };
        let names: Vec<&str> =
            staleness.all().iter().filter(concerns_caller).map(|it| it.name.as_str()).collect();
        HeaderValue::from_str(&names.join(", ")).ok().filter(|value| !value.is_empty())
    }
}

//! Puts what a request asks into the decision log.

use super::{AuthenticatedRequest, prefers};
use crate::{budget::attempt::record_once, cookies::PAGE_HEADER};
use charter_control::decision_log::{Asked, Asker, Question, Source};
use charter_events::{Scope, UserId};
use charter_policy::EffectiveEntry;

impl AuthenticatedRequest {
    /// Returns who asks, if that is to be recorded. A question about the past decides nothing, and neither does one
    /// that only looks at the access of another user.
    pub(crate) fn asker_about(&self, user: Option<UserId>) -> Option<Asker> {
        let asker = self.app.control.decision_log().asker(Source::Api, &self.caller)?;
        let inspects_other = user != Some(self.user) && self.only_inspects();
        (self.as_of.is_none() && !inspects_other).then_some(asker)
    }

    /// Whether the caller says that they decide nothing by the answer, or is the dashboard.
    pub fn only_inspects(&self) -> bool {
        let is_from_page = self.caller.token().is_none() && self.headers.contains_key(PAGE_HEADER);
        is_from_page || prefers(&self.headers, "unrecorded")
    }

    /// Records a question about a user whose single decisions are not seen.
    pub fn record_use(&self, user: Option<UserId>, asked: Asked) {
        if let Some(asker) = self.asker_about(user)
            && let Some(user) = user
        {
            let log = self.app.control.decision_log();
            record_once(|| log.record_use(self.policy.at(self.now), Question { asker, user, asked }));
        }
    }

    /// Records that all permissions of a user on a scope were asked for.
    pub fn record_effective(&self, user: Option<UserId>, scope: Scope, entries: &[EffectiveEntry]) {
        if let Some(asker) = self.asker_about(user)
            && let Some(user) = user
        {
            let log = self.app.control.decision_log();
            record_once(|| log.record_effective(self.policy.at(self.now), asker, user, scope, entries));
        }
    }
}

//! Puts what a request asks into the decision log.

use super::{AuthenticatedRequest, prefers};
use crate::{attempt::record_once, cookies::PAGE_HEADER};
use charter_control::decision_log::{Asked, Asker, Question, Source};
use charter_events::{ObjectId, Scope, UserId};
use charter_policy::EffectiveEntry;

impl AuthenticatedRequest {
    /// Returns who asks, if that is to be recorded. A question about the past decides nothing. Neither does a question
    /// in the dashboard, or a question that only looks at the access of another user.
    pub(crate) fn asker_about(&self, user: Option<UserId>) -> Option<Asker> {
        let asker = self.present_asker()?;
        let inspects = if user == Some(self.user) { self.is_from_dashboard() } else { self.only_inspects() };
        (!inspects).then_some(asker)
    }

    /// Returns the seconds until the caller may ask about themselves again, if they have used up their share of the
    /// decision log.
    pub(crate) fn seconds_until_next_share(&self) -> Option<u64> {
        let time = self.app.control.decision_log().next_share_at(self.user, self.now)?;
        Some(time.as_micros().abs_diff(self.now.as_micros()).div_ceil(1_000_000))
    }

    fn present_asker(&self) -> Option<Asker> {
        self.app.control.decision_log().asker(Source::Api, &self.caller).filter(|_| self.as_of.is_none())
    }

    pub(crate) fn is_from_dashboard(&self) -> bool {
        self.caller.token().is_none() && self.headers.contains_key(PAGE_HEADER)
    }

    /// Whether the caller says that they decide nothing by the answer, or is the dashboard.
    pub fn only_inspects(&self) -> bool {
        self.is_from_dashboard() || prefers(&self.headers, "unrecorded")
    }

    /// Records a list of a user's objects in one folder.
    pub fn record_list_within(&self, user: Option<UserId>, asked: Asked, folder: ObjectId) {
        if let Some(asker) = self.asker_about(user)
            && let Some(user) = user
        {
            let log = self.app.control.decision_log();
            let question = Question { asker, user, asked };
            record_once(|| log.record_list_within(self.policy.at(self.now), &question, folder));
        }
    }

    /// Records a question about a user whose single decisions are not seen.
    pub fn record_use(&self, user: Option<UserId>, asked: Asked) {
        let asker = if asked.is_decision() { self.asker_about(user) } else { self.present_asker() };
        if let Some(asker) = asker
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

//! When a grant, a membership or an eligibility was last used, as far as that is known.

use charter_api_types::{self as dto, UnknownUseCause, UseState};
use charter_control::decision_log::{DAY_MICROS, Use, UseReport};
use charter_events::{EligibilityId, GrantId, GroupId, Timestamp, UserId};
use charter_http::views::decision_coverage::coverage;
use charter_http_core::{problem::Problem, request_context::AuthenticatedRequest};
use charter_store::causes;
use std::{collections::HashMap, sync::Arc, time::Duration};

/// A review goes on without the last use if the decision log is slow.
const REPORT_WAIT: Duration = Duration::from_secs(15);

#[derive(Debug, Clone, Copy)]
pub(crate) enum Used {
    Grant(GrantId),
    Membership { group: GroupId, user: UserId },
    Eligibility(EligibilityId),
}

pub(crate) struct UseIndex {
    /// Absent if the decision log can't be read.
    report: Option<Arc<UseReport>>,
    coverage: Option<dto::DecisionCoverage>,
    /// Escalations are events, so their last one is always known.
    last_escalations: HashMap<EligibilityId, Timestamp>,
}

impl UseIndex {
    /// Checks no permission.
    pub(crate) async fn load(request: &AuthenticatedRequest) -> Result<Self, Problem> {
        let log = Arc::clone(request.app.control.decision_log());
        let share = request.share;
        // A long report goes on after the wait, so that the next request finds it.
        let reporting = tokio::spawn(async move {
            let report = log.all_use(share).await;
            report
                .inspect_err(|error| tracing::warn!(error = %causes(error), "the last use can't be read"))
                .ok()
        });
        let report = match tokio::time::timeout(REPORT_WAIT, reporting).await {
            Ok(ended) => ended.map_err(|error| {
                tracing::error!(%error, "the report on the last use failed");
                Problem::internal()
            })?,
            Err(_) => None,
        };
        let mut last_escalations = HashMap::new();
        for escalation in request.policy.escalations() {
            let last = last_escalations.entry(escalation.request.eligibility).or_insert(Timestamp::MIN);
            *last = escalation.requested_at.max(*last);
        }
        let coverage = report.as_ref().map(|report| coverage(request, &report.coverage));
        Ok(Self { report, coverage, last_escalations })
    }

    pub(crate) fn coverage(&self) -> Option<dto::DecisionCoverage> {
        self.coverage.clone()
    }

    pub(crate) fn last_use(&self, used: Used) -> dto::LastUse {
        match (used, &self.report) {
            (Used::Eligibility(id), _) => {
                self.last_escalations.get(&id).copied().map_or(unused_since(None), used_at)
            }
            (_, None) => not_known(UnknownUseCause::Unavailable),
            (Used::Grant(id), Some(report)) => {
                describe(report, report.usage.of_grant(id), report.usage.start_of_grant(id))
            }
            (Used::Membership { group, user }, Some(report)) => {
                describe(report, Some(report.usage.of_membership(group, user)), None)
            }
        }
    }
}

fn describe(report: &UseReport, found: Option<Use>, began: Option<Timestamp>) -> dto::LastUse {
    let watched_since = report.coverage.complete_since.and_then(|since| began.max(Some(since)));
    let has_whole_day = |since: &Timestamp| since.saturating_add_micros(DAY_MICROS) <= report.coverage.until;
    match (found, watched_since.filter(has_whole_day)) {
        (Some(Use::At(time)), _) => used_at(time),
        (None, _) | (_, None) => not_known(UnknownUseCause::NotRecorded),
        (Some(Use::PerhapsByFollowers), _) => not_known(UnknownUseCause::Followers),
        (Some(Use::PerhapsInCharter), _) => not_known(UnknownUseCause::CheckedByCharter),
        (Some(Use::NotRecorded), since) => unused_since(since),
    }
}

const fn used_at(time: Timestamp) -> dto::LastUse {
    dto::LastUse { state: UseState::Used, at: Some(time), since: None, cause: None }
}

const fn unused_since(since: Option<Timestamp>) -> dto::LastUse {
    dto::LastUse { state: UseState::Unused, at: None, since, cause: None }
}

const fn not_known(cause: UnknownUseCause) -> dto::LastUse {
    dto::LastUse { state: UseState::NotKnown, at: None, since: None, cause: Some(cause) }
}

//! Which times the decision log covers, as the API shows them.

use charter_api_types as dto;
use charter_control::decision_log::{Coverage, Gap, GapCause};
use charter_http_core::request_context::AuthenticatedRequest;

const GAPS_LISTED_MAX: usize = 20;

pub fn coverage(request: &AuthenticatedRequest, coverage: &Coverage) -> dto::DecisionCoverage {
    dto::DecisionCoverage {
        kept_days: request.app.control.decision_log().kept_days(),
        from: coverage.from,
        until: coverage.until,
        complete_since: coverage.complete_since,
        gaps: coverage.gaps.iter().take(GAPS_LISTED_MAX).map(gap).collect(),
        gap_count: coverage.gaps.len() as u64,
        not_seen: vec![dto::UnseenDecisions::Followers, dto::UnseenDecisions::RowsOfLists],
    }
}

const fn gap(gap: &Gap) -> dto::DecisionGap {
    let cause = match gap.cause {
        GapCause::Dropped(_) => dto::DecisionGapCause::Dropped,
        GapCause::NotRecording => dto::DecisionGapCause::NotRecording,
        GapCause::NotStored => dto::DecisionGapCause::NotStored,
        GapCause::NoServer => dto::DecisionGapCause::NoServer,
    };
    let dropped = if let GapCause::Dropped(count) = gap.cause { Some(count) } else { None };
    dto::DecisionGap { from: gap.from, until: gap.until, cause, dropped }
}

//! The summary of a difference in a response. Its numbers are for every caller, and its names for those who may read
//! them.

mod approvals;
mod describe;
mod page;
mod select;

pub(crate) use page::{FIRST_LINE_MAX, LINES_MAX, NAMES_MAX, SummaryPage};

use super::{
    eligibility_changes::{ChangedEligibilities, change},
    later_gains::LaterStarts,
};
use charter_api_types as dto;
use charter_control::SUMMARY_STEPS_MAX;
use charter_http::views::BeforeAndAfter;
use charter_http_core::{problem::Problem, request_context::AuthenticatedRequest};
use charter_policy::{DiffFilter, Policy, SummaryOptions};
use select::Selector;
use std::sync::Arc;

/// What a summary is asked for.
pub(crate) struct SummaryRequest {
    pub(crate) filter: DiffFilter,
    /// Whether it is that of a preview, and so also has what changes later.
    pub(crate) looks_ahead: bool,
    /// Whether other users are only counted, whatever the caller may read.
    pub(crate) hides_others: bool,
    pub(crate) page: SummaryPage,
}

/// One page of a summary, with what the single rows of a preview need from all of its pages.
pub(crate) struct Summarized {
    pub(crate) summary: dto::AccessSummary,
    pub(crate) later_starts: LaterStarts,
    pub(crate) eligibilities: ChangedEligibilities,
}

/// Compares the two states on a blocking thread, and returns one page.
pub(crate) async fn access_summary(
    sides: &Arc<BeforeAndAfter>,
    wanted: SummaryRequest,
) -> Result<Summarized, Problem> {
    let options = SummaryOptions {
        filter: wanted.filter.clone(),
        looks_ahead: wanted.looks_ahead,
        applicable_only: true,
        steps_max: SUMMARY_STEPS_MAX,
    };
    let tries_requests = wanted.looks_ahead && wanted.filter.key.is_none() && wanted.page.first_line == 0;
    let only_own = wanted.hides_others;
    let states = Arc::clone(sides);
    let select = move || {
        let BeforeAndAfter { before, after } = &*states;
        let summary = before.policy.summarize(before.now, &after.policy, after.now, &options);
        (
            Selector::new(&states, &wanted).select(&summary),
            LaterStarts::of(&summary),
            ChangedEligibilities::of(&states, &summary),
        )
    };
    let (selected, later_starts, eligibilities) =
        sides.before.app.control.run_comparison(sides.before.share, select).await?;
    let mut summary = describe::with_names(sides, selected, only_own).await;
    if tries_requests {
        summary.refused_requests = super::refused_requests::refused_requests(sides, only_own).await;
    }
    Ok(Summarized { summary, later_starts, eligibilities })
}

/// Returns the first page of who would gain and lose if the policy became `after`. It hides no user, so it is for
/// callers who may see all of them.
pub async fn summary_of_change(
    request: &AuthenticatedRequest,
    after: Policy,
) -> Result<dto::AccessSummary, Problem> {
    let sides =
        BeforeAndAfter { before: request.clone(), after: request.with_policy(Arc::new(after), request.now) };
    let page = SummaryPage::default();
    let wanted =
        SummaryRequest { filter: DiffFilter::default(), looks_ahead: true, hides_others: false, page };
    Ok(access_summary(&Arc::new(sides), wanted).await?.summary)
}

//! The recorded checks of a user while they used break-glass, for the reviewer of that use.

use super::views::with_names;
use charter_api_types as dto;
use charter_control::decision_log::{Report, RowFilter};
use charter_events::Scope;
use charter_http::views::{access::break_glass::BreakGlassUse, decision_coverage::coverage};
use charter_http_core::{
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
    views::object_ref,
};

/// Lists the recorded decisions about a user while they used break-glass, the newest period first.
///
/// Only the decisions on objects that the grant reached are listed, unless the grant was platform-wide. The caller must
/// be able to review the use, or have `core.audit.read` platform-wide.
#[describe(operation_id = "escalation_decisions", tag = "escalations",
    params(("id" = String, Path, description = "The id of the escalation")),
    responses((status = 200, description = "One page of decisions", body = dto::RecordedDecisionList)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<dto::RecordedDecisionList> {
    let page = request.page_from_query()?;
    let mut used = BreakGlassUse::of_path(&request)?;
    let before = match page.start.key.as_str() {
        "" => None,
        id => Some(id.parse().map_err(|_| Problem::invalid_cursor())?),
    };
    let control = &request.app.control;
    let filter =
        RowFilter { user: Some(used.user), from: Some(used.from), to: Some(used.to), ..RowFilter::default() };
    let Report { found, coverage: covered } =
        control.decision_log().search(request.share, filter, before, page.limit).await?;
    let mut rows = Vec::new();
    for row in found.rows {
        let object = row.question.asked.scope().and_then(Scope::object);
        // After a restore, a decision may name a version that this log does not have.
        let version = row.tally.version.min(request.policy.version());
        if row.tally.last_at >= used.from && used.reached(&request, object, version).await? {
            rows.push(row);
        }
    }
    let mut items = with_names(&request, &rows).await;
    for item in &mut items {
        // The reviewer gets the name of each listed object, although they may have no access to it.
        if let Some(object) = item.object_id.and_then(|id| request.policy.object(id)) {
            item.scope = Some(dto::ScopeRef::Object { object: object_ref(&request, &object) });
        }
    }
    let next = found.continues_before.map(|id| page.next_cursor_by_key(&id.to_string()));
    let list = dto::RecordedDecisionList {
        coverage: coverage(&request, &covered),
        items,
        next,
        log_id: control.log_id(),
        reused_names: Vec::new(),
    };
    Ok(ApiResponse::ok(request.policy.version(), list))
}

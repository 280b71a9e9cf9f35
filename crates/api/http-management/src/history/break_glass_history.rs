//! The changes that a user made while they used break-glass, for the reviewer of that use.

use super::{
    audit_entries::{Cells, entries},
    audit_rows::{Found, Selection, as_offset},
    home_history::HomeHistory,
};
use charter_events::{ObjectId, Scope};
use charter_http::views::{access::break_glass::BreakGlassUse, unknown_spans::HistoryRange};
use charter_http_core::{
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use charter_policy::Position;
use charter_store::{AsOf, Filter};
use charter_tables::Value;

/// Lists the changes that a user made while they used break-glass, newest first.
///
/// Only the changes on objects that the grant reached are listed, unless the grant was platform-wide. The caller must
/// be able to review the use, or have `core.audit.read` platform-wide. A page can be short or empty, and still have a
/// `next`.
#[describe(operation_id = "escalation_changes", tag = "escalations",
    params(("id" = String, Path, description = "The id of the escalation")),
    responses((status = 200, description = "One page of entries", body = HomeHistory)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<HomeHistory> {
    let page = request.page_from_query()?;
    let mut used = BreakGlassUse::of_path(&request)?;
    let selection = Selection::of(vec![
        Filter::Is("asked_by_id", Value::Uuid(used.user.as_uuid())),
        Filter::AtLeast("recorded_at", Value::Int(used.from.as_micros())),
        Filter::Below("recorded_at", Value::Int(used.to.as_micros().saturating_add(1))),
    ]);
    let read = selection.read(&request, page.after().map(Position::get), page.limit + 1).await?;
    let found = Found::first_of(read, page.limit);
    let mut rows = Vec::new();
    for row in found.rows {
        if is_reached(&request, &mut used, Cells(&row)).await? {
            rows.push(row);
        }
    }
    let range =
        HistoryRange { from: Some(AsOf::Time(used.from)), to: Some(AsOf::Time(used.to.min(request.now))) };
    let answer = HomeHistory {
        unknown: range.unknown_spans(&request, &request.app.control.lost_times().await?).await?,
        items: entries(&request, &rows, false).await,
        next: found.continues_before.map(|offset| page.next_cursor(Position::new(offset))),
        complete: used.scope == Scope::Global,
    };
    Ok(ApiResponse::ok(request.policy.version(), answer))
}

/// A group or a role counts as its home. A new object counts as its parent, because it did not exist before its
/// command.
async fn is_reached(
    request: &AuthenticatedRequest,
    used: &mut BreakGlassUse,
    row: Cells<'_>,
) -> Result<bool, Problem> {
    let before = as_offset(row.first_of_command().ok_or_else(Problem::internal)?.saturating_sub(1));
    let parent =
        row.json("new_value").and_then(|values| values.get("parent")?.as_str()?.parse::<ObjectId>().ok());
    let object = row.id("object_id").or(row.id("home_id")).map(ObjectId::new);
    Ok(used.reached(request, object, before).await?
        || (parent.is_some() && used.reached(request, parent, before).await?))
}

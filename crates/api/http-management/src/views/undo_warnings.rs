//! Warns of the parts of a change that its undo leaves as they are. The undo's own events don't show those parts.

use charter_events::{Event, HistoryUndone};
use charter_http_core::{problem::Problem, request_context::AuthenticatedRequest};

pub(crate) async fn for_preview(
    request: &AuthenticatedRequest,
    previewed: &[Event],
) -> Result<Vec<String>, Problem> {
    let Some(&Event::HistoryUndone(HistoryUndone { first, .. })) = previewed.first() else {
        return Ok(Vec::new());
    };
    let left = request.app.control.left_by_undo(&request.caller, first).await?;
    let mut warnings = Vec::new();
    if let Some(skipped) = left.skipped {
        warnings.push(format!("this undo does not reverse {skipped}"));
    }
    let withdrawn = left.withdrawn_eligibilities;
    if withdrawn > 0 {
        let noun = if withdrawn == 1 { "eligibility" } else { "eligibilities" };
        warnings.push(format!(
            "the change also withdrew {withdrawn} {noun}, which this undo does not restore: look in the history \
             from event {first}, and give again what is still needed"
        ));
    }
    Ok(warnings)
}

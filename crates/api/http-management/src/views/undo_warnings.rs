//! Warns of the eligibilities that an undo leaves as they are. The undo's own events don't show them.

use charter_commands::{Purpose, RecordedReason};
use charter_events::{Event, StoredEvent};
use charter_http_core::{problem::Problem, request_context::AuthenticatedRequest};

pub(crate) async fn for_preview(
    request: &AuthenticatedRequest,
    previewed: &[StoredEvent],
) -> Result<Option<String>, Problem> {
    let reason = previewed.first().and_then(|event| event.command.reason.as_deref());
    let Some(Purpose::Undo(first)) = reason.and_then(|reason| RecordedReason::parse(reason).purpose) else {
        return Ok(None);
    };
    let undone = request.app.control.events_to_undo(&request.caller, first).await?;
    let withdrawn = undone.iter().filter(|event| matches!(event, Event::EligibilityWithdrawn(_))).count();
    let noun = if withdrawn == 1 { "eligibility" } else { "eligibilities" };
    Ok((withdrawn > 0).then(|| {
        format!(
            "the change also withdrew {withdrawn} {noun}, which this undo does not restore: look in the history \
             from event {first}, and give again what is still needed"
        )
    }))
}

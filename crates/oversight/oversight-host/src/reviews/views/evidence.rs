//! The evidence of a closed review: its events, each with its proof, under one signed checkpoint.

use charter_api_types as dto;
use charter_control::{ProvenEvent, ProvenEvents, TransparencyLog, TreeError};
use charter_events::{EventJson, Offset};
use charter_http_core::{codes, problem::Problem, request_context::AuthenticatedRequest};
use charter_policy::AccessReview;
use charter_transparency::VerifierKey;
use std::time::Duration;

/// Evidence is usually asked for right after the close, and a checkpoint is signed about once a second.
const CHECKPOINT_POLLS_MAX: u32 = 100;
const CHECKPOINT_POLL_EVERY: Duration = Duration::from_millis(50);

pub(crate) async fn evidence(
    request: &AuthenticatedRequest,
    review: &AccessReview,
) -> Result<dto::ReviewEvidence, Problem> {
    let log = request.app.control.transparency_log();
    let mut offsets: Vec<Offset> = review.offsets().collect();
    // A restore may have undone an earlier close, whose evidence still verifies.
    let span = review.offsets().min()..review.offsets().max();
    offsets.extend(request.policy.restores().iter().filter(|restore| span.contains(&Some(**restore))));
    offsets.sort_unstable();
    let ProvenEvents { signed, events } = prove_when_signed(log, &offsets).await?;
    let key = log.verifier_key();
    // Right after a rotation, the newest checkpoint is still of the key before.
    if !key.parse::<VerifierKey>().is_ok_and(|key| signed.note.check(&key).is_ok()) {
        return Err(not_signed_yet());
    }
    let mut unknown = super::unknown_spans(request, review).await?;
    unknown.retain(|span| span.restore.is_none());
    Ok(dto::ReviewEvidence {
        format: dto::ReviewEvidence::FORMAT.to_owned(),
        key,
        checkpoint: signed.note.to_string(),
        steps: events.iter().map(step).collect::<Result<_, _>>()?,
        unknown,
    })
}

async fn prove_when_signed(log: &TransparencyLog, offsets: &[Offset]) -> Result<ProvenEvents, Problem> {
    for _ in 0..CHECKPOINT_POLLS_MAX {
        match log.prove_all(offsets).await {
            Err(TreeError::NotBuilt | TreeError::Beyond { .. }) => {
                tokio::time::sleep(CHECKPOINT_POLL_EVERY).await
            }
            proven => return Ok(proven?),
        }
    }
    Err(not_signed_yet())
}

fn not_signed_yet() -> Problem {
    Problem::overloaded(
        codes::CHECKPOINT_NOT_MADE,
        "no current checkpoint has this review yet: try again soon",
    )
}

fn step(proven: &ProvenEvent) -> Result<dto::ReviewEvidenceStep, Problem> {
    let event =
        EventJson::new(&proven.event).and_then(|json| serde_json::to_string(&json)).map_err(|error| {
            tracing::error!(%error, offset = %proven.event.offset, "an event can't be written as JSON");
            Problem::internal()
        })?;
    Ok(dto::ReviewEvidenceStep { event, proof: proven.path.clone() })
}

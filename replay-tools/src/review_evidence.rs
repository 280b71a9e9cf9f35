//! Verifies the evidence of an access review with the log's key alone.
//!
//! The proofs show that each event is in the signed log. They number themselves from the start to the close, which
//! shows that none was left out. The result is then computed from the events, so the file states nothing unproven.

use charter_events::{
    AccessReviewEvent, Area, Event, EventJson, FeatureEvent, Hash, LogId, StoredEvent, Timestamp,
};
use charter_policy::{AccessReview, ReviewFault};
use charter_store::chain;
use charter_transparency::{Checkpoint, NoteError, SignedNote, VerifierKey, check_inclusion, origin};

/// One event of a review, as a file has it.
#[derive(Debug, Clone, Copy)]
pub struct EvidenceStep<'a> {
    /// The event as JSON.
    pub event: &'a str,
    /// The hashes from it to the root.
    pub proof: &'a [Hash],
}

/// A closed review whose events are all in a signed log.
#[derive(Debug)]
pub struct VerifiedReview {
    pub checkpoint: Checkpoint,
    pub review: AccessReview,
    /// When backups were restored during the review. These events are not numbered, so a file could leave them out.
    pub restores: Vec<Timestamp>,
}

/// Why evidence is not valid.
#[derive(Debug, thiserror::Error)]
pub enum EvidenceError {
    #[error("its checkpoint is not accepted")]
    Checkpoint(#[from] NoteError),
    #[error("its checkpoint is not of the log that the key belongs to")]
    OtherLog,
    #[error("entry {entry} of its steps is not accepted")]
    Step {
        /// The place in the file, from 1.
        entry: usize,
        #[source]
        fault: StepFault,
    },
    #[error("it ends before the close of the review")]
    NotClosed,
}

/// What is wrong with one step.
#[derive(Debug, thiserror::Error)]
pub enum StepFault {
    #[error("it can't be read: {0}")]
    Unreadable(String),
    #[error("the signed log does not have this event")]
    NotInLog,
    #[error("it is not an event of an access review")]
    OtherEvent,
    #[error("the start of the review is missing before it")]
    NoStart,
    #[error(transparent)]
    OutOfPlace(#[from] ReviewFault),
}

/// Returns the review that the steps are the whole of.
///
/// # Errors
/// [`EvidenceError`], for the first fault.
pub fn verify_evidence<'a>(
    key: &VerifierKey,
    signed_checkpoint: &str,
    steps: impl IntoIterator<Item = EvidenceStep<'a>>,
) -> Result<VerifiedReview, EvidenceError> {
    let note: SignedNote = signed_checkpoint.parse()?;
    note.check(key)?;
    let checkpoint = Checkpoint::from_note(&note)?;
    let log = key.name().rsplit('/').next().and_then(|id| id.parse::<LogId>().ok());
    let log = log.filter(|log| origin(*log) == checkpoint.origin).ok_or(EvidenceError::OtherLog)?;
    let mut review = None;
    let mut restores = Vec::new();
    for (entry, step) in (1..).zip(steps) {
        let at_entry = |fault| EvidenceError::Step { entry, fault };
        let event = proven_event(step, log, &checkpoint).map_err(at_entry)?;
        if matches!(event.decode(), Ok(Event::BackupRestored(_))) {
            restores.push(event.recorded_at);
        } else {
            review = Some(with_event(review, &event).map_err(at_entry)?);
        }
    }
    let review = review.filter(|review| review.closed.is_some()).ok_or(EvidenceError::NotClosed)?;
    Ok(VerifiedReview { checkpoint, review, restores })
}

fn proven_event(
    step: EvidenceStep<'_>,
    log: LogId,
    checkpoint: &Checkpoint,
) -> Result<StoredEvent, StepFault> {
    let event = serde_json::from_str::<EventJson<'_>>(step.event).map_err(unreadable)?.into_event();
    let index = event.offset.get().checked_sub(1).ok_or(StepFault::NotInLog)?;
    let is_proven = chain::hash(log, &event) == event.hash
        && check_inclusion(&event.hash, index, checkpoint.size, step.proof, &checkpoint.root).is_ok();
    if is_proven { Ok(event) } else { Err(StepFault::NotInLog) }
}

fn with_event(review: Option<AccessReview>, stored: &StoredEvent) -> Result<AccessReview, StepFault> {
    let event = stored.decode().map_err(unreadable)?;
    let Area::Feature(FeatureEvent::AccessReview(event)) = event.area() else {
        return Err(StepFault::OtherEvent);
    };
    match (review, event) {
        (None, AccessReviewEvent::Started(started)) => Ok(AccessReview::new(started.clone(), &stored.meta())),
        (None, _) => Err(StepFault::NoStart),
        (Some(mut review), _) => {
            review.apply(event, &stored.meta())?;
            Ok(review)
        }
    }
}

fn unreadable(error: impl std::error::Error) -> StepFault {
    StepFault::Unreadable(error.to_string())
}

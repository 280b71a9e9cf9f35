//! Verifies a whole log in a store: its hash chain, its Merkle tree against saved checkpoints, and that this build can
//! apply all events. [`verify_file`](crate::verify_file) does the same for a file.

pub use crate::checkpoint_check::ReplacedKey;
use crate::{Progress, ToolError, VerifyError, checkpoint_check::CheckpointVerifier, replay};
use charter_events::{Hash, Offset, Timestamp};
use charter_policy::Policy;
use charter_store::{
    LogStore, Pages,
    verify::{self, ScanResult},
};
use charter_transparency::Checkpoint;

/// The result for a valid log.
#[derive(Debug, Clone)]
pub struct VerifiedLog {
    /// The number of events, and the head. Only a head or a checkpoint that was saved elsewhere shows whether the whole
    /// log was truncated or rewritten: **this result alone does not**.
    pub scanned: ScanResult,
    /// The root of the Merkle tree over all events.
    pub root: Hash,
    /// SHA-256 of the resulting policy, for comparing two installations.
    pub digest: [u8; 32],
    /// When the last event was recorded.
    pub recorded_at: Timestamp,
    /// The keys for checkpoints that the log says were replaced.
    pub replaced_keys: Vec<ReplacedKey>,
}

/// Verifies every event's hash and link and the recorded head, and applies each event.
///
/// # Errors
/// [`ToolError::Store`] with the first invalid offset; [`ToolError::Fold`] for a valid event that this build can't
/// apply.
pub async fn verify(
    log: &dyn LogStore,
    progress: impl FnMut(Progress) + Send,
) -> Result<VerifiedLog, ToolError> {
    verify_against(log, &[], progress).await.map_err(|error| match error {
        VerifyError::Tool(error) => error,
        // Only checkpoints cause other errors, and there are none.
        other => ToolError::OtherLog(other.to_string()),
    })
}

/// Like [`verify`], and compares the log with checkpoints. The caller has to verify their signatures.
///
/// # Errors
/// As [`verify`]; [`ToolError::OtherLog`] for a checkpoint of another log; [`VerifyError::Cut`] and
/// [`VerifyError::Rewritten`] if the chain is valid but the history differs from a checkpoint.
pub async fn verify_against(
    log: &dyn LogStore,
    checkpoints: &[Checkpoint],
    mut progress: impl FnMut(Progress) + Send,
) -> Result<VerifiedLog, VerifyError> {
    let mut verifier = CheckpointVerifier::new(log.head().await?.log_id, checkpoints)?;
    let mut replaced_keys = Vec::new();
    let scanned = verify::scan_each(log, Offset::ZERO, &mut progress, |event| {
        verifier.event(event);
        replaced_keys.extend(ReplacedKey::by(event));
    })
    .await?;
    let root = verifier.end()?;
    let policy = fold(log, scanned.head.offset, progress).await?;
    Ok(VerifiedLog {
        scanned,
        root,
        digest: policy.digest(),
        recorded_at: policy.recorded_at(),
        replaced_keys,
    })
}

/// Returns the policy at an offset, by applying all events from the first one.
///
/// # Errors
/// As [`verify`].
pub async fn fold(
    log: &dyn LogStore,
    end: Offset,
    mut progress: impl FnMut(Progress) + Send,
) -> Result<Policy, ToolError> {
    let mut policy = Policy::new();
    let mut pages = Pages::new(log, policy.version(), end);
    while let Some(page) = pages.next().await? {
        for stored in &page {
            replay::apply(&mut policy, stored)?;
        }
        progress(Progress { at: policy.version(), end });
    }
    Ok(policy)
}

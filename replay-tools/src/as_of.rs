//! The policy at an earlier version, built from the first event of the log without a snapshot. Each event is verified,
//! so the result depends on the log alone and not on a server.

use crate::{Progress, ToolError, replay};
use charter_events::{Head, Offset, Timestamp};
use charter_policy::Policy;
use charter_store::{
    AsOf, Fault, FaultKind, LogStore, Pages,
    as_of::{ResolvedVersion, clock_corrections, require_known, resolve_version},
    chain::Verifier,
};

/// The policy at an earlier version.
#[derive(Clone)]
pub struct HistoricalPolicy {
    /// The version, and the time for evaluations.
    pub version: ResolvedVersion,
    /// The policy at this version.
    pub policy: Policy,
}

/// Returns the policy as of an offset or a time. `now` is the current time: later times have no version yet.
///
/// # Errors
/// [`ToolError::Version`] if there is no such version; [`ToolError::Store`] with the first invalid offset up to it;
/// [`ToolError::Fold`].
pub async fn as_of(
    log: &dyn LogStore,
    requested: AsOf,
    now: Timestamp,
    progress: impl FnMut(Progress) + Send,
) -> Result<HistoricalPolicy, ToolError> {
    let end = log.head().await?;
    let corrections = match requested {
        AsOf::Time(time) if time < end.recorded_at => clock_corrections(log, &end).await?,
        _ => Vec::new(),
    };
    let version = resolve_version(log, &end, &corrections, requested, now).await?;
    require_known(log, &version).await?;
    let policy = fold_to(log, &version.head, progress).await?;
    Ok(HistoricalPolicy { version, policy })
}

/// Returns the policy at a head of the log.
///
/// # Errors
/// As [`as_of`].
pub async fn fold_to(
    log: &dyn LogStore,
    end: &Head,
    mut progress: impl FnMut(Progress) + Send,
) -> Result<Policy, ToolError> {
    let mut policy = Policy::new();
    let mut verifier = Verifier::from_start(end.log_id);
    let mut pages = Pages::new(log, Offset::ZERO, end.offset);
    while policy.version() < end.offset {
        let Some(page) = pages.next().await? else {
            let missing = policy.version().plus(1).unwrap_or(Offset::MAX);
            return Err(ToolError::Store(Fault::new(missing, FaultKind::Missing).into()));
        };
        for stored in page {
            verifier.next(&stored).map_err(|fault| ToolError::Store(fault.into()))?;
            replay::apply(&mut policy, &stored)?;
        }
        progress(Progress { at: policy.version(), end: end.offset });
    }
    if verifier.head().hash != end.hash {
        return Err(ToolError::Store(Fault::new(end.offset, FaultKind::HeadMismatch).into()));
    }
    Ok(policy)
}

//! Compares the permissions at two versions of a log, from the log alone.

use crate::{
    Progress, ToolError,
    as_of::{HistoricalPolicy, as_of},
};
use charter_events::Timestamp;
use charter_policy::{Diff, DiffBounds, DiffFilter};
use charter_store::{AsOf, LogStore};

/// Two versions, and the differences between them.
#[derive(Clone)]
pub struct Comparison {
    /// The version that changes are counted from.
    pub from: HistoricalPolicy,
    /// The version that changes lead to.
    pub to: HistoricalPolicy,
    /// The changes from `from` to `to`.
    pub diff: Diff,
}

/// Compares two versions. `filter` gets both policies and selects what is compared. `now` is the current time: later
/// times have no version yet.
///
/// # Errors
/// As [`as_of`]; any error of `filter`.
pub async fn diff<E: From<ToolError>>(
    log: &dyn LogStore,
    from: AsOf,
    to: AsOf,
    now: Timestamp,
    filter: impl FnOnce(&HistoricalPolicy, &HistoricalPolicy) -> Result<DiffFilter, E> + Send,
    bounds: DiffBounds,
    mut progress: impl FnMut(Progress) + Send,
) -> Result<Comparison, E> {
    let from = as_of(log, from, now, &mut progress).await?;
    let to = as_of(log, to, now, progress).await?;
    let filter = filter(&from, &to)?;
    let diff = from.policy.diff(from.version.now, &to.policy, to.version.now, &filter, bounds);
    Ok(Comparison { from, to, diff })
}

//! Evaluates questions as of a historical version: from the nearest earlier state in the cache, and the events after
//! it.
//!
//! Owns the limits of such questions: how many states are cached, how many replays run at the same time, how long
//! callers wait. Must not check the caller's permissions: other code does, with the current policy.

use crate::{
    control::ControlPlane,
    replays::{self, AsOfError},
};
use charter_engine::ClientKey;
use charter_events::{Head, Timestamp};
use charter_policy::Policy;
use charter_store::{
    StoreError,
    as_of::{self, AsOf, LostTime, ResolveVersionError, ResolvedVersion},
    lost_times,
};
use std::sync::Arc;

/// A policy at one version, and the time to evaluate it at.
#[derive(Clone)]
pub struct HistoricalPolicy {
    pub policy: Arc<Policy>,
    /// The requested time, or that of the version's last event. Grants that expired later are active.
    pub now: Timestamp,
    /// The head of the log at this version.
    pub head: Head,
}

impl std::fmt::Debug for HistoricalPolicy {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("HistoricalPolicy")
            .field("head", &self.head)
            .field("now", &self.now)
            .finish_non_exhaustive()
    }
}

impl ControlPlane {
    /// Returns the losses that operators have accepted without a restore, on any server.
    ///
    /// # Errors
    /// If the store can't be read.
    pub async fn lost_times(&self) -> Result<Vec<LostTime>, StoreError> {
        lost_times::read(self.inner.store.as_ref()).await
    }

    /// Returns the losses that were accepted when this server started, for requests that can't afford to read them.
    pub fn lost_times_at_start(&self) -> &[LostTime] {
        &self.inner.config.lost_times
    }

    /// Returns the policy as of an offset or a time. This includes what other servers committed and this one has not
    /// published yet. For a large log this may take long. After a timeout the replay continues, so that a later call
    /// succeeds.
    ///
    /// # Errors
    /// [`AsOfError`].
    pub async fn as_of(&self, requested: AsOf) -> Result<HistoricalPolicy, AsOfError> {
        self.as_of_for(ClientKey::Unidentified, requested).await
    }

    /// Does the same as [`ControlPlane::as_of`] for a caller that may only use their share of the replays.
    ///
    /// # Errors
    /// [`AsOfError`].
    pub async fn as_of_for(&self, client: ClientKey, requested: AsOf) -> Result<HistoricalPolicy, AsOfError> {
        if matches!(requested, AsOf::Time(_)) {
            let accepted = self.lost_times().await.map_err(ResolveVersionError::from)?;
            if let Some(lost) = accepted.into_iter().find(|lost| lost.covers(requested)) {
                return Err(AsOfError::Lost(lost));
            }
        }
        let inner = &self.inner;
        let beyond = |head: &Head| match requested {
            AsOf::Offset(offset) => offset > head.offset,
            AsOf::Time(time) => time > head.recorded_at,
        };
        let mut published = inner.engine.state();
        if beyond(&published.head) && self.sync().await {
            published = inner.engine.state();
        }
        let log = inner.store.as_ref();
        let corrections: Vec<_> = published.policy.clock_corrections().iter().map(|it| it.offset).collect();
        let ResolvedVersion { head, now } =
            as_of::resolve_version(log, &published.head, &corrections, requested, self.now()).await?;
        let state = if head.offset == published.head.offset {
            published
        } else {
            as_of::require_known(log, &ResolvedVersion { head, now }).await?;
            replays::state(&inner.historical_policies, client, head).await?
        };
        Ok(HistoricalPolicy { policy: Arc::clone(&state.policy), now, head })
    }
}

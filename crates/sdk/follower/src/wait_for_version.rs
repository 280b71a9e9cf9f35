//! Waits for a version, which may arrive on the stream or be requested from the server. Ensures that a caller that
//! waits for a version that never exists does not delay others. Must not know what events mean.

use crate::{
    error::{FollowerError, VersionWaitError},
    head_check::CHECK_MAX,
    replica::Replica,
};
use charter_backoff::Backoff;
use charter_events::Offset;
use charter_policy::Policy;
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

/// The first pause between requests for a version that the server does not have yet. It doubles with each request.
const REQUEST_PAUSE_FIRST: Duration = Duration::from_millis(20);
/// The longest pause between such requests.
const REQUEST_PAUSE_MAX: Duration = Duration::from_millis(500);

impl Replica {
    /// Waits for a version and returns the policy. Missing events are requested from the server at once.
    pub(crate) async fn wait_for_version(
        &self,
        wanted: Offset,
        wait: Duration,
    ) -> Result<Arc<Policy>, VersionWaitError> {
        if self.version() >= wanted {
            return Ok(Arc::clone(&self.state().policy));
        }
        let mut why = None;
        let reached = tokio::time::timeout(wait, self.request_until_reached(wanted, &mut why)).await;
        let state = self.state();
        let at = state.head.offset;
        match (reached, self.freshness.stopped()) {
            _ if at >= wanted => Ok(Arc::clone(&state.policy)),
            (_, Some(stopped)) => Err(VersionWaitError::Stopped { wanted, at, stopped: stopped.clone() }),
            _ => Err(VersionWaitError::InTime { wanted, at, why }),
        }
    }

    /// Waits until the version has arrived or the follower has stopped, and meanwhile requests the version from the
    /// server.
    async fn request_until_reached(&self, wanted: Offset, why: &mut Option<String>) {
        let mut versions = self.versions();
        let is_over = |version: &Offset| *version >= wanted || self.freshness.stopped().is_some();
        let mut backoff = Backoff::new(REQUEST_PAUSE_FIRST, REQUEST_PAUSE_MAX);
        let requests = async {
            loop {
                *why = self.request_version(wanted).await.err().map(|error| error.to_string());
                tokio::time::sleep(backoff.next_pause()).await;
            }
        };
        tokio::select! {
            _ = versions.wait_for(is_over) => {}
            () = requests => {}
        }
    }

    /// Reads events up to a version if the server has it. Concurrent callers share one request for the head.
    async fn request_version(&self, wanted: Offset) -> Result<(), FollowerError> {
        let began = Instant::now();
        if self.server_version() < wanted {
            let mut requested_at = self.head_requested.lock().await;
            if requested_at.is_none_or(|requested_at| requested_at < began) {
                *requested_at = Some(Instant::now());
                self.fetch_head(CHECK_MAX).await?;
            }
        }
        if self.server_version() < wanted {
            return Ok(());
        }
        self.catch_up(Some(wanted)).await
    }

    fn server_version(&self) -> Offset {
        self.tracker().server_version
    }
}

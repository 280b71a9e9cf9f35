//! Verifies the whole log again at an interval. After a fault the server is not ready and refuses commands, and reports
//! the first damaged offset.
//!
//! The first verification after a start is not made here. The control plane makes it while it builds the Merkle tree,
//! so that a start reads the log once.

use crate::{engine::Engine, engine_state::EngineState, load::LoadError};
use charter_events::{Head, Offset};
use charter_store::{
    Fault, FaultKind, StoreError,
    background::Priority,
    causes,
    chain::{self, Verifier},
};
use std::{sync::Arc, time::Duration};

/// How many events are read at once.
const PAGE_EVENTS_MAX: u32 = 1_000;

/// Verifies the log at an interval.
pub(crate) async fn run(inner: Arc<EngineState>) {
    let Some(every) = inner.config.verify_every else { return };
    let pace = inner.config.verify_events_per_second.max(1);
    let task = async {
        loop {
            tokio::time::sleep(every).await;
            match verify_once(&inner, Some(pace)).await {
                Ok(head) => report_intact(&inner, head.offset),
                Err(error) => report(&inner, &error),
            }
        }
    };
    inner.stop.run_until_cancelled(task).await;
}

#[expect(clippy::cast_precision_loss, reason = "a gauge is a float; seconds stay far below 2^53")]
fn report_intact(inner: &EngineState, version: Offset) {
    tracing::info!(%version, "the log is intact");
    let seconds = inner.time().as_micros() / 1_000_000;
    metrics::gauge!("charter_log_verified_timestamp_seconds").set(seconds as f64);
}

fn report(inner: &EngineState, error: &LoadError) {
    tracing::error!(error = %causes(&error), "the log can't be verified");
    if !matches!(error, LoadError::Store(store) if store.fault().is_none()) {
        inner.health.fail(error.not_ready());
    }
}

/// Verifies every event up to the published head. The last one must be that head.
async fn verify_once(inner: &EngineState, events_per_second: Option<u32>) -> Result<Head, LoadError> {
    let head = inner.published.load().head;
    let mut verifier = Verifier::from_start(head.log_id);
    while verifier.head().offset < head.offset {
        let missing = head.offset.get() - verifier.head().offset.get();
        let limit = u32::try_from(missing).map_or(PAGE_EVENTS_MAX, |missing| missing.min(PAGE_EVENTS_MAX));
        let limit = usize::try_from(limit).unwrap_or(1);
        let page = inner.store.read(verifier.head().offset, limit).await?;
        if page.is_empty() {
            let missing = verifier.head().offset.plus(1).unwrap_or(Offset::MAX);
            return Err(LoadError::Damaged(Fault::new(missing, FaultKind::Missing)));
        }
        let events = u32::try_from(page.len()).unwrap_or(PAGE_EVENTS_MAX);
        let verifying = Priority::for_items(page.len()).spawn(move || {
            page.iter().try_for_each(|event| verifier.next(event).map(drop)).map(|()| verifier)
        });
        let verified = verifying.await.map_err(|e| StoreError::unavailable("verifying the log", e))?;
        verifier = verified.map_err(LoadError::Damaged)?;
        if let Some(pace) = events_per_second {
            tokio::time::sleep(Duration::from_secs(1) * events / pace).await;
        }
    }
    if verifier.head() != head && head != chain::empty(head.log_id) {
        return Err(LoadError::Damaged(Fault::new(head.offset, FaultKind::HeadMismatch)));
    }
    Ok(head)
}

impl Engine {
    /// Reports that every event from the start of the log up to a version was verified.
    pub fn report_intact(&self, version: Offset) {
        report_intact(&self.inner, version);
    }

    /// Verifies the whole log now, without throttling, and returns its head. After a fault the server is not ready and
    /// refuses commands.
    ///
    /// # Errors
    /// [`LoadError::Damaged`] with the first damaged offset; [`LoadError::Store`].
    pub async fn verify_log(&self) -> Result<Head, LoadError> {
        let result = verify_once(&self.inner, None).await;
        match &result {
            Ok(head) => self.report_intact(head.offset),
            Err(error) => report(&self.inner, error),
        }
        result
    }
}

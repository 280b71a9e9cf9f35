//! Handles an operation that can't continue: it fails, or is tried again after a growing pause and reports that. It
//! delays nothing else.

use crate::{batch_group::RunnerError, runner::ProjectionRunner};
use charter_backoff::Backoff;
use charter_engine::truncated;
use charter_store::{Operation, StoreError, causes};
use std::time::{Duration, Instant};
use uuid::Uuid;

/// The pause before an operation that could not continue is tried again: at first, and at most.
const RETRY_PAUSE_MIN: Duration = Duration::from_millis(100);
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(60);

impl ProjectionRunner {
    /// Whether an operation may continue now.
    pub(crate) fn is_retry_due(&self, id: Uuid) -> bool {
        let until = self.builds.get(&id).and_then(|build| build.retry_at);
        until.is_none_or(|until| until <= Instant::now())
    }

    /// Delays an operation, longer each time.
    pub(crate) fn delay(&mut self, id: Uuid) {
        let build = self.builds.entry(id).or_default();
        let pause = Backoff::new(RETRY_PAUSE_MIN, RETRY_PAUSE_MAX).after_failures(build.failures);
        build.failures += 1;
        build.retry_at = Some(Instant::now() + pause);
    }

    /// An operation could not continue. If the store refused, it would refuse again, so the operation fails. Otherwise
    /// it is tried again after a pause, and reports that.
    pub(crate) async fn handle_failure(&mut self, operation: &Operation, error: &RunnerError) {
        self.request_refresh();
        self.delay(operation.id);
        let why = causes(error);
        let problem = if matches!(error, RunnerError::Store(StoreError::Refused(_) | StoreError::Row { .. }))
        {
            let Err(error) = self.fail(operation, &why).await else { return };
            format!("{why}; {}", causes(&error))
        } else {
            let updated = Operation {
                detail: truncated(&format!("trying again: {why}")),
                updated_at: self.projector.engine.time(),
                ..operation.clone()
            };
            match self.projector.store.put_operation(&updated).await {
                Ok(()) => why,
                Err(error) => format!("{why}; {}", causes(&error)),
            }
        };
        let problem = format!("operation on `{}` can't continue: {problem}", operation.target);
        self.record_problem(operation.id.to_string(), problem);
    }
}

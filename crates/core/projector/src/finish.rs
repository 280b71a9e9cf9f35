//! The last steps of an operation: records that a generation was activated, and removes those that are no longer
//! needed.

use crate::{
    batch_group::RunnerError,
    build::BuildContext,
    projector::Projector,
    runner::ProjectionRunner,
    targets::{self, REBUILD, REPAIR, SWITCH},
    work_in_progress::{Comparison, Phase},
};
use charter_commands::RecordRebuild;
use charter_engine::{CommandError, Request, RequestMeta, truncated};
use charter_events::{Hash, ProjectionRebuilt, UserId, Via};
use charter_policy::Caller;
use charter_store::{Generation, OperationState, StoreError, background::Urgency, causes};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

/// The pause before recording a rebuild is tried again.
const RECORD_RETRY_PAUSE: Duration = Duration::from_secs(1);

impl ProjectionRunner {
    /// Records that the generation was activated, and removes those that are no longer needed.
    pub(crate) async fn complete(&mut self, context: BuildContext) -> Result<(), RunnerError> {
        let id = context.operation.id;
        let replaced = self.generations.iter().any(|one| one.projection == context.name() && !one.active);
        let recorded = [REBUILD, REPAIR, SWITCH].contains(&context.operation.kind.as_str())
            && (replaced || context.operation.requested_by.is_some());
        if recorded && !self.ensure_recorded(&context).await? {
            return Ok(());
        }
        self.drop_unneeded_generations(&context).await?;
        let at = context.generation.checkpoint.offset;
        let detail = format!("generation {} is in use since offset {at}", context.number());
        self.builds.remove(&id);
        self.end(&context.completed_operation(), OperationState::Done, &detail).await
    }

    /// Records the rebuild once, however often this is called. Returns whether that is done.
    async fn ensure_recorded(&mut self, context: &BuildContext) -> Result<bool, RunnerError> {
        let id = context.operation.id;
        let build = self.builds.entry(id).or_default();
        match std::mem::take(&mut build.phase) {
            Phase::Recording(task) if !task.is_finished() => {
                build.phase = Phase::Recording(task);
                Ok(false)
            }
            Phase::Recording(task) => match task.await.map_err(|_| RunnerError::Panicked)? {
                Ok(()) => Ok(true),
                Err(error) => {
                    build.retry_at = Some(Instant::now() + RECORD_RETRY_PAUSE);
                    let at = context.generation.checkpoint.offset;
                    let detail = truncated(&format!("in use, but not recorded yet: {error}"));
                    self.report_progress(context, at, at, &detail).await.map(|()| false)
                }
            },
            _ => {
                let comparison = match build.comparison {
                    Some(comparison) => comparison,
                    // The generation was compared before a crash.
                    None => self.digest_of(context).await?,
                };
                let record = record(Arc::clone(&self.projector), context, comparison)?;
                let task = self.spawn(record);
                self.set_phase(id, Phase::Recording(task));
                Ok(false)
            }
        }
    }

    async fn digest_of(&self, context: &BuildContext) -> Result<Comparison, RunnerError> {
        // All tables wait until this is done.
        let _urgency = Urgency::begin();
        let digests = self.projector.store.digest_rows(&[context.target()]).await?;
        let found = digests.first().map(|(at, digest)| (at.offset, Hash::new(digest.finish())));
        let (up_to, digest) = found.unwrap_or_default();
        // Whether a repair changed anything is no longer known, so it may have.
        Ok(Comparison { up_to, digest, differed: context.operation.kind == REPAIR })
    }

    /// Removes all generations of the projection, except the active one and the one before it.
    async fn drop_unneeded_generations(&mut self, context: &BuildContext) -> Result<(), RunnerError> {
        let previous = targets::previously_active(&self.generations, &self.operations, context.name())
            .map(|one| one.number);
        let is_unneeded = |one: &&Generation| {
            one.projection == context.name() && !one.active && Some(one.number) != previous
        };
        for one in self.generations.iter().filter(is_unneeded) {
            match self.projector.store.drop_generation(context.name(), one.number).await {
                // A view that a user created depends on the tables. This operation is not affected.
                Err(error @ StoreError::Refused(_)) => {
                    let projection = context.name();
                    let number = one.number;
                    tracing::warn!(projection, number, error = %causes(&error), "unneeded tables can't be removed");
                }
                dropped => dropped?,
            }
        }
        self.request_refresh();
        Ok(())
    }
}

/// Returns the command that records that a generation was rebuilt and activated. The operation's id is its idempotency
/// key, so repeating it is harmless.
fn record(
    projector: Arc<Projector>,
    context: &BuildContext,
    comparison: Comparison,
) -> Result<impl Future<Output = Result<(), CommandError>> + use<>, RunnerError> {
    let rebuilt = ProjectionRebuilt {
        projection: context.name().parse().map_err(|_| StoreError::Refused(context.name().to_owned()))?,
        version: context.generation.version,
        generation: context.number(),
        up_to: comparison.up_to,
        digest: comparison.digest,
        differed: comparison.differed,
        asked_by: context.operation.requested_by.map(UserId::new),
    };
    let id = context.operation.id;
    let mut hash = [0; 32];
    hash.iter_mut().zip(id.as_bytes()).for_each(|(to, from)| *to = *from);
    let meta = RequestMeta {
        idempotency: Some((format!("rebuilt:{id}"), Hash::new(hash))),
        ..RequestMeta::new(Via::System)
    };
    let request = Request::new(Caller::System, RecordRebuild { rebuilt }.into(), meta);
    Ok(async move { projector.engine.submit(request).await.map(|_| ()) })
}

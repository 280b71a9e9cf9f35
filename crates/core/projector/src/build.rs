//! The steps of an operation on a generation: its tables are filled, compared with the active ones, indexed, activated,
//! and that is recorded ([`super::finish`]). Each step is derived from what the store holds. So another server, or this
//! one after a crash, continues where it stopped.

use crate::{
    batch_group::{GroupMember, RunnerError},
    progress::{BuildProgress, Estimator},
    runner::ProjectionRunner,
    targets::{self, BUILD, REBUILD, REPAIR, ROLLBACK, active},
    work_in_progress::{Comparison, Digests, Phase},
};
use charter_backoff::Backoff;
use charter_engine::State;
use charter_events::{Hash, Offset};
use charter_store::{Checkpoint, Generation, GenerationRef, Operation, OperationState, StoreError};
use charter_tables::{Projection, RowsDigest};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};
use tokio_util::task::AbortOnDropHandle;

/// The shortest time between two stored progress reports.
const PROGRESS_INTERVAL_MIN: Duration = Duration::from_millis(250);
/// How long the active tables are paused, so that both generations are read at the same event. Longer after each
/// attempt in which they were not.
const COMPARE_PAUSE_MIN: Duration = Duration::from_millis(50);
const COMPARE_PAUSE_MAX: Duration = Duration::from_secs(3);

/// The step of a generation that is complete, and that only the servers of this release read.
const WAITING_FOR_OLDER_SERVERS: &str =
    "ready for traffic; it is activated when the last older server has stopped";

/// An operation, and the generation it is about.
pub(crate) struct BuildContext {
    pub(crate) operation: Operation,
    projection: &'static dyn Projection,
    pub(crate) generation: Generation,
}

impl BuildContext {
    pub(crate) fn name(&self) -> &'static str {
        self.projection.spec().name
    }

    pub(crate) const fn number(&self) -> u32 {
        self.generation.number
    }

    /// Returns the operation with its progress complete.
    pub(crate) fn completed_operation(&self) -> Operation {
        let at = self.generation.checkpoint.offset.get();
        Operation { done: at, total: at, ..self.operation.clone() }
    }

    pub(crate) fn target(&self) -> GenerationRef {
        GroupMember { projection: self.projection, number: self.number() }.target()
    }
}

impl ProjectionRunner {
    /// Continues a running operation by at most one step.
    pub(crate) async fn advance(&mut self, operation: &Operation, goal: &State) -> Result<(), RunnerError> {
        let Some((name, number)) = targets::generation_of(operation) else { return Ok(()) };
        // The servers of another release work on this projection.
        let Some(projection) = self.projection(name) else { return Ok(()) };
        let Some(generation) = self.generation(name, number).cloned() else {
            return self.fail(operation, "its tables no longer exist").await;
        };
        let context = BuildContext { operation: operation.clone(), projection, generation };
        let version = projection.spec().version;
        let is_of_older_server =
            self.older_servers.versions_of(name).any(|older| older >= context.generation.version);
        if context.generation.version > version || is_of_older_server {
            return Ok(());
        }
        if context.generation.version < version {
            let why = format!(
                "its tables have version {}, and this build creates version {version}",
                context.generation.version
            );
            return self.fail(operation, &why).await;
        }
        if let Some(fault) = &context.generation.fault {
            let why = format!("stopped at the event at offset {}: {}", fault.offset, fault.why);
            return self.end(operation, OperationState::Cancelled, &why).await;
        }
        if context.generation.active {
            return self.complete(context).await;
        }
        let Some(build) = self.builds.get_mut(&operation.id) else { return Ok(()) };
        match std::mem::take(&mut build.phase) {
            Phase::Filling => self.fill(context, goal).await,
            Phase::Comparing(task) if !task.is_finished() => {
                build.phase = Phase::Comparing(task);
                Ok(())
            }
            Phase::Comparing(task) => self.handle_comparison(context, flatten(task.await)).await,
            Phase::Compared => self.index(&context),
            Phase::Indexing(task) if !task.is_finished() => {
                build.phase = Phase::Indexing(task);
                let at = context.generation.checkpoint.offset;
                self.report_progress(&context, at, at, "creating its indexes").await
            }
            Phase::Indexing(task) => {
                flatten(task.await)?;
                self.set_phase(operation.id, Phase::ReadyToSwitch);
                self.request_refresh();
                Ok(())
            }
            Phase::ReadyToSwitch | Phase::Recording(_) => {
                self.set_phase(operation.id, Phase::ReadyToSwitch);
                self.switch(context, goal).await
            }
        }
    }

    /// Reports how far the generation is. Starts the next step once it has caught up.
    async fn fill(&mut self, context: BuildContext, goal: &State) -> Result<(), RunnerError> {
        if !self.has_caught_up(&context, goal) {
            let at = context.generation.checkpoint.offset;
            return self.report_progress(&context, at, goal.head.offset, "filling its tables").await;
        }
        // A first build has nothing to be compared with, and its digest is not recorded.
        let is_first_build = context.operation.kind == REBUILD
            && context.operation.requested_by.is_none()
            && active(&self.generations, context.name()).is_none();
        if context.operation.kind == ROLLBACK || is_first_build {
            return self.index(&context);
        }
        self.compare(context).await
    }

    /// Whether the generation is at the head of the log, and in the same group as the active one if that advances.
    fn has_caught_up(&self, context: &BuildContext, goal: &State) -> bool {
        let name = context.name();
        let number = context.number();
        let group = self.group_of(name, number).filter(|group| group.accepts_members());
        group.is_some_and(|group| group.state.head.offset >= goal.head.offset)
            && self.comparable_active(context).is_none_or(|read| self.in_same_group(name, number, read))
    }

    /// Returns the active generation if it advances and has the same version of the tables.
    fn comparable_active(&self, context: &BuildContext) -> Option<u32> {
        active(&self.generations, context.name())
            .filter(|read| read.fault.is_none() && read.version == context.generation.version)
            .map(|read| read.number)
    }

    /// Starts to read the rows of both generations. Both are paused until they are read at the same event, or for a
    /// short time.
    async fn compare(&mut self, context: BuildContext) -> Result<(), RunnerError> {
        let Ok(slot) = Arc::clone(&self.task_slots).try_acquire_owned() else { return Ok(()) };
        let at = context.generation.checkpoint.offset;
        self.report_progress(&context, at, at, "comparing its tables").await?;
        let active_target =
            self.comparable_active(&context).map(|number| GenerationRef { number, ..context.target() });
        let targets: Vec<GenerationRef> = [context.target()].into_iter().chain(active_target).collect();
        let store = Arc::clone(&self.projector.store);
        let mut task = self.spawn(async move {
            let _slot = slot;
            store.digest_rows(&targets).await
        });
        let build = self.builds.entry(context.operation.id).or_default();
        let pause = Backoff::new(COMPARE_PAUSE_MIN, COMPARE_PAUSE_MAX).after_failures(build.attempts);
        build.attempts += 1;
        match tokio::time::timeout(pause, &mut task).await {
            Ok(digests) => self.handle_comparison(context, flatten(digests)).await,
            Err(_) => {
                build.phase = Phase::Comparing(task);
                Ok(())
            }
        }
    }

    /// Handles the result of reading the rows.
    async fn handle_comparison(
        &mut self,
        context: BuildContext,
        digests: Digests,
    ) -> Result<(), RunnerError> {
        let digests = match digests {
            // One of the generations was removed or has advanced: check again.
            Err(StoreError::CheckpointMoved { .. }) => {
                self.request_refresh();
                return Ok(());
            }
            digests => digests?,
        };
        let Some((at, digest)) = digests.first() else { return Ok(()) };
        let mut differed = false;
        if let Some((other, read)) = digests.get(1) {
            if other != at {
                tracing::debug!(
                    projection = context.name(),
                    "two generations were compared at different events"
                );
                return Ok(());
            }
            if read.finish() != digest.finish() {
                differed = true;
                let why = report_difference(&context, at, [digest, read]);
                if context.operation.kind != REPAIR {
                    let why = format!(
                        "{why}: nothing was switched. To switch anyway, rebuild and accept the difference"
                    );
                    return self.fail(&context.operation, &why).await;
                }
            }
        }
        let comparison = Comparison { up_to: at.offset, digest: Hash::new(digest.finish()), differed };
        let build = self.builds.entry(context.operation.id).or_default();
        build.comparison = Some(comparison);
        build.attempts = 0;
        if context.operation.kind == BUILD {
            let detail = format!("built and compared at offset {}; ready to switch", at.offset);
            return self.end(&context.completed_operation(), OperationState::Done, &detail).await;
        }
        self.index(&context)
    }

    /// Starts to create the remaining indexes of the generation.
    fn index(&mut self, context: &BuildContext) -> Result<(), RunnerError> {
        let phase = if context.generation.indexed {
            Phase::ReadyToSwitch
        } else if let Ok(slot) = Arc::clone(&self.task_slots).try_acquire_owned() {
            self.pause(context.name(), context.number());
            let store = Arc::clone(&self.projector.store);
            let target = context.target();
            Phase::Indexing(self.spawn(async move {
                let _slot = slot;
                store.index_generation(target).await
            }))
        } else {
            Phase::Compared
        };
        self.set_phase(context.operation.id, phase);
        Ok(())
    }

    /// Activates the generation once it has caught up, unless the operation was cancelled meanwhile.
    async fn switch(&mut self, context: BuildContext, goal: &State) -> Result<(), RunnerError> {
        if !self.has_caught_up(&context, goal) {
            let at = context.generation.checkpoint.offset;
            return self.report_progress(&context, at, goal.head.offset, "catching up").await;
        }
        if self.is_active_needed_by_older_server(&context).await? {
            let at = context.generation.checkpoint.offset;
            return self.report_progress(&context, at, at, WAITING_FOR_OLDER_SERVERS).await;
        }
        let all = self.projector.store.operations().await?;
        let runs = |one: &Operation| one.id == context.operation.id && one.state == OperationState::Running;
        self.request_refresh();
        if !all.iter().any(runs) {
            return Ok(());
        }
        let read = active(&self.generations, context.name()).map(|read| read.number);
        match self.projector.store.activate_generation(context.target(), read).await {
            // The active generation is ahead, or another one was activated. The next refresh shows which.
            Err(StoreError::CheckpointMoved { .. }) => {
                self.delay(context.operation.id);
                Ok(())
            }
            Err(error) => Err(error.into()),
            Ok(()) => {
                let projection = context.name();
                let generation = context.number();
                tracing::info!(
                    projection,
                    generation,
                    version = context.generation.version,
                    "new tables are in use"
                );
                Ok(())
            }
        }
    }

    /// Whether a switch would take the tables away from a running server of an older release.
    async fn is_active_needed_by_older_server(&self, context: &BuildContext) -> Result<bool, StoreError> {
        let spec = context.projection.spec();
        if active(&self.generations, spec.name).is_none_or(|read| read.version >= spec.version) {
            return Ok(false);
        }
        // The known servers include those that have not reconnected after an outage, and the leases include those that
        // have just started.
        Ok(self.projector.known_older_servers().read_earlier(spec)
            || self.projector.read_older_servers().await?.read_earlier(spec))
    }

    /// Runs a slow task while the groups advance, and wakes the runner when it is done.
    pub(crate) fn spawn<T: Send + 'static>(
        &self,
        task: impl Future<Output = T> + Send + 'static,
    ) -> AbortOnDropHandle<T> {
        let projector = Arc::clone(&self.projector);
        AbortOnDropHandle::new(tokio::spawn(async move {
            let done = task.await;
            projector.operations.changed.notify_one();
            done
        }))
    }

    pub(crate) async fn fail(&mut self, operation: &Operation, why: &str) -> Result<(), RunnerError> {
        tracing::error!(id = %operation.id, target = operation.target, why, "an operation on a projection failed");
        self.end(operation, OperationState::Failed, why).await
    }

    pub(crate) async fn end(
        &mut self,
        operation: &Operation,
        state: OperationState,
        detail: &str,
    ) -> Result<(), RunnerError> {
        self.builds.remove(&operation.id);
        self.clear_problem(&operation.id.to_string());
        self.request_refresh();
        let ended = self.projector.operations.end(operation, state, detail).await?;
        if let Some(ended) = ended {
            self.operations.iter_mut().filter(|one| one.id == ended.id).for_each(|one| *one = ended.clone());
        }
        Ok(())
    }

    /// Stores how far an operation is, and how long its step will still take. Only a new step is stored at once.
    pub(crate) async fn report_progress(
        &mut self,
        context: &BuildContext,
        at: Offset,
        of: Offset,
        step: &str,
    ) -> Result<(), RunnerError> {
        let build = self.builds.entry(context.operation.id).or_default();
        if build.step != step {
            step.clone_into(&mut build.step);
            build.estimator = Estimator::default();
        } else if build.reported_at.is_some_and(|at| at.elapsed() < PROGRESS_INTERVAL_MIN) {
            return Ok(());
        }
        let now = Instant::now();
        build.reported_at = Some(now);
        let seconds_left = build.estimator.seconds_left(now, of.get().saturating_sub(at.get()));
        let detail = BuildProgress { step: step.to_owned(), seconds_left }.into_detail();
        let mut updated = Operation { done: at.get(), total: of.get(), detail, ..context.operation.clone() };
        if updated == context.operation {
            return Ok(());
        }
        updated.updated_at = self.projector.engine.time();
        self.projector.store.put_operation(&updated).await?;
        self.operations.iter_mut().filter(|one| one.id == updated.id).for_each(|one| *one = updated.clone());
        Ok(())
    }
}

/// Logs that the rows of a new generation differ from the active ones, and returns how.
fn report_difference(context: &BuildContext, at: &Checkpoint, [built, read]: [&RowsDigest; 2]) -> String {
    metrics::counter!("charter_projection_differences_total", "projection" => context.name()).increment(1);
    let projection = context.name();
    let generation = context.number();
    let offset = at.offset;
    tracing::error!(projection, generation, %offset, "rebuilt tables differ from those in use");
    format!(
        "at offset {offset} its {} rows have digest {}, and the {} rows in use have {}",
        built.rows(),
        Hash::new(built.finish()),
        read.rows(),
        Hash::new(read.finish())
    )
}

/// Turns a task that panicked into an error of the store.
fn flatten<T>(joined: Result<Result<T, StoreError>, tokio::task::JoinError>) -> Result<T, StoreError> {
    joined.unwrap_or(Err(StoreError::Unavailable { what: "updating tables", source: None }))
}

//! Finds the state at a generation's checkpoint, and replays it in the background if it is not cached. Also handles
//! tables that were made from another history, such as that before a restore: they are never continued or read.

use crate::{
    batch_group::RunnerError,
    projector::Projector,
    runner::ProjectionRunner,
    targets,
    work_in_progress::{Replay, StateLookup},
};
use charter_engine::{State, with_timeout};
use charter_events::{Head, Offset};
use charter_policy::Policy;
use charter_store::{Checkpoint, OperationState, StoreError, chain};
use std::sync::Arc;

/// How many states are replayed at the same time: each takes a processor, and the memory of a whole state.
const CONCURRENT_REPLAYS_MAX: usize = 2;

/// The detail of operations on tables whose last event is not in the log.
const OTHER_HISTORY: &str = "the tables were built from another log, and are rebuilt";

/// Returns the head that the log had at a checkpoint. None if the checkpoint is of another history. Reads the log
/// itself, because this server may not have seen yet what another one committed.
pub(crate) async fn head_at(projector: &Projector, at: Checkpoint) -> Result<Option<Head>, StoreError> {
    let request = charter_store::as_of::head_at(projector.store.as_ref(), at.offset);
    let head = with_timeout(
        projector.engine.config().store_wait,
        "checking which log the tables were built from",
        request,
    )
    .await?;
    let is_it = |head: &Head| head.log_id == at.log_id && (at.offset == Offset::ZERO || head.hash == at.hash);
    Ok(head.filter(is_it))
}

impl ProjectionRunner {
    /// Looks for the state at a checkpoint. Starts to replay it if it is not available and there is a free slot.
    pub(crate) async fn state_at(&mut self, at: Checkpoint) -> Result<StateLookup, RunnerError> {
        let published = self.projector.engine.state();
        if at.offset == Offset::ZERO && at.log_id == published.head.log_id {
            let head = chain::empty(at.log_id);
            return Ok(StateLookup::Ready(Arc::new(State { policy: Arc::new(Policy::new()), head })));
        }
        let here = |state: &&Arc<State>| {
            let head = &state.head;
            head.log_id == at.log_id && head.offset == at.offset && head.hash == at.hash
        };
        let cached = self.groups.iter().map(|group| &group.state).chain(&self.recent_states);
        if let Some(state) = cached.chain([&published]).find(here) {
            return Ok(StateLookup::Ready(Arc::clone(state)));
        }
        if let Some(index) = self.replays.iter().position(|replay| replay.at == at) {
            if self.replays.get(index).is_some_and(|replay| !replay.task.is_finished()) {
                return Ok(StateLookup::Pending);
            }
            let folded = self.replays.swap_remove(index).task.await;
            return Ok(StateLookup::Ready(folded.map_err(|_| RunnerError::Panicked)??));
        }
        let Some(head) = head_at(&self.projector, at).await? else { return Ok(StateLookup::OtherHistory) };
        if head.offset <= published.head.offset && self.replays.len() < CONCURRENT_REPLAYS_MAX {
            let store = Arc::clone(&self.projector.store);
            let task = self.spawn(async move { charter_engine::state_at(store.as_ref(), head).await });
            self.replays.push(Replay { at, task });
        }
        Ok(StateLookup::Pending)
    }

    /// Cancels the replays that are no longer needed.
    pub(crate) fn retain_replays(&mut self, mut is_needed: impl FnMut(Checkpoint) -> bool) {
        self.replays.retain(|replay| is_needed(replay.at));
    }

    /// Discards active tables that were made from another history. Returns whether there were any.
    pub(crate) async fn discard_other_histories(&mut self) -> Result<bool, RunnerError> {
        let mut found = false;
        for one in self.generations.clone() {
            let name = one.projection.as_str();
            let number = one.number;
            let is_known = self.group_of(name, number).is_some() || self.projection(name).is_none();
            if one.active && !is_known && head_at(&self.projector, one.checkpoint).await?.is_none() {
                self.discard_generation(name, number, one.checkpoint.offset).await?;
                found = true;
            }
        }
        Ok(found)
    }

    /// Discards a generation of another history. If it is the active one, discards everything of its projection, so
    /// that this is rebuilt whatever became of earlier operations on it.
    pub(crate) async fn discard_generation(
        &mut self,
        projection: &str,
        number: u32,
        offset: Offset,
    ) -> Result<(), RunnerError> {
        tracing::error!(projection, generation = number, %offset, "tables of another log are rebuilt");
        self.refreshed_at = None;
        if !self.generation(projection, number).is_some_and(|one| one.active) {
            return Ok(self.projector.store.drop_generation(projection, number).await?);
        }
        let related = self
            .operations
            .iter()
            .filter(|one| targets::generation_of(one).is_some_and(|(on, _)| on == projection));
        for operation in related.cloned().collect::<Vec<_>>() {
            if operation.state == OperationState::Running {
                self.end(&operation, OperationState::Failed, OTHER_HISTORY).await?;
            }
        }
        let others = self.generations.iter().filter(|one| one.projection == projection && !one.active);
        for other in others.map(|one| one.number).collect::<Vec<_>>() {
            self.projector.store.drop_generation(projection, other).await?;
        }
        // This must be the last step: until it is done, all of this is found again.
        Ok(self.projector.store.retire_generation(projection, number).await?)
    }
}

//! Generations at the same event advance as a group: the log is read and folded once for all of them. The rows and the
//! checkpoint of each one are written in a separate transaction. So one that fails leaves the group, and does not delay
//! the others. While a group is far behind, it makes the rows of its next batch as those of the last are written.

use crate::{
    events_to_rows::{Batch, Bounds, GenerationBatch, checkpoint, find_faulty_event, table_fault},
    projector::Projector,
};
use charter_engine::{LoadError, State, page_limit, with_timeout};
use charter_events::{Offset, StoredEvent};
use charter_store::{
    Checkpoint, Fault, FaultKind, GenerationRef, StoreError, TableFault,
    as_of::head_at,
    background::{self, Priority},
    causes,
};
use charter_tables::Projection;
use futures_util::future::join_all;
use std::{sync::Arc, time::Duration};
use tokio_util::task::AbortOnDropHandle;

/// The timeout for one page of events.
const PAGE_TIMEOUT: Duration = Duration::from_secs(10);

/// By how much the batches of a paced group are smaller while other groups wait for them. A reader on another server
/// can't end the rests of this one, and would otherwise wait for seconds.
const PACED_BATCH_DIVISOR: usize = 4;

/// A generation that advances.
#[derive(Clone, Copy)]
pub(crate) struct GroupMember {
    pub(crate) projection: &'static dyn Projection,
    pub(crate) number: u32,
}

impl GroupMember {
    pub(crate) fn target(&self) -> GenerationRef {
        GenerationRef { spec: self.projection.spec(), number: self.number }
    }

    pub(crate) fn matches(&self, projection: &str, number: u32) -> bool {
        self.number == number && self.projection.spec().name == projection
    }
}

impl PartialEq for GroupMember {
    fn eq(&self, other: &Self) -> bool {
        self.matches(other.projection.spec().name, other.number)
    }
}

/// Generations at the same event.
pub(crate) struct BatchGroup {
    /// The state at that event.
    pub(crate) state: Arc<State>,
    pub(crate) members: Vec<GroupMember>,
    /// The most commands in the next batch. After a row was refused, it is half of the last batch, until the faulty
    /// event is found.
    pub(crate) commands_max: usize,
    /// Whether no member is read, so that the group may fall behind while the server is busy.
    pub(crate) is_paced: bool,
    /// Whether other groups wait for the batches of this one.
    pub(crate) delays_others: bool,
    next: Option<NextBatch>,
}

/// The batch after a group's state, while it is being made.
struct NextBatch {
    /// The members that it is made for.
    members: Vec<GroupMember>,
    task: AbortOnDropHandle<Result<Batch, RunnerError>>,
}

/// Why the tables could not be updated.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RunnerError {
    /// The log can't be read or folded.
    #[error(transparent)]
    Load(#[from] LoadError),
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error("reading events for the tables panicked")]
    Panicked,
}

/// The result of advancing a group.
pub(crate) struct Step {
    pub(crate) events: u64,
    /// Generations that can continue only in a separate group, from where this one started.
    pub(crate) split_off: Option<BatchGroup>,
    /// Whether the known state of the generations is outdated.
    pub(crate) is_outdated: bool,
}

impl BatchGroup {
    pub(crate) const fn new(state: Arc<State>, members: Vec<GroupMember>) -> Self {
        Self { state, members, commands_max: usize::MAX, is_paced: false, delays_others: false, next: None }
    }

    pub(crate) fn checkpoint(&self) -> Checkpoint {
        checkpoint(&self.state.head)
    }

    /// Whether other generations may join the group.
    pub(crate) const fn accepts_members(&self) -> bool {
        self.commands_max == usize::MAX
    }

    /// Advances by one batch, but not beyond the published state.
    pub(crate) async fn step(
        &mut self,
        projector: &Arc<Projector>,
        goal: &Arc<State>,
    ) -> Result<Step, RunnerError> {
        let before = Arc::clone(&self.state);
        let batch = match self.next_batch(projector, goal).await {
            Ok(batch) => batch,
            Err(RunnerError::Load(error)) if faulty_offset(&error).is_some() => {
                // If the log has lost what this server has seen, the tables are not at fault.
                let stored = head_at(projector.store.as_ref(), goal.head.offset);
                if with_timeout(PAGE_TIMEOUT, "reading events for the tables", stored).await?
                    != Some(goal.head)
                {
                    return Err(error.into());
                }
                return self.stop_all(projector, &error).await;
            }
            Err(error) => return Err(error),
        };
        let commands = batch.commands();
        let (policy, head, parts) = batch.into_parts();
        // At the published state, the two share their memory.
        let reached = head == goal.head;
        self.state = if reached {
            background::discard(policy);
            Arc::clone(goal)
        } else {
            Arc::new(State { policy: Arc::new(policy), head })
        };
        let more = self.commands_max.saturating_mul(2);
        self.commands_max =
            if reached || more > projector.config.tables_batch_events_max { usize::MAX } else { more };
        self.prepare_next_batch(projector, goal);
        let events = head.offset.get().saturating_sub(before.head.offset.get());
        let mut split_off = Self { commands_max: commands / 2, ..Self::new(Arc::clone(&before), Vec::new()) };
        let mut is_outdated = false;
        let members = std::mem::take(&mut self.members);
        let writes: Vec<_> = members
            .iter()
            .zip(parts)
            .map(|(member, part)| write(projector, *member, &before, part))
            .collect();
        for (member, written) in members.into_iter().zip(join_all(writes).await) {
            match written {
                Ok(true) => self.members.push(member),
                Ok(false) | Err(StoreError::CheckpointMoved { .. }) => is_outdated = true,
                Err(StoreError::Row { .. } | StoreError::Refused(_)) if commands > 1 => {
                    split_off.members.push(member);
                }
                Err(error @ (StoreError::Row { .. } | StoreError::Refused(_))) => {
                    stop_at_row(projector, member, &before, goal, &error).await?;
                    is_outdated = true;
                }
                Err(error) => return Err(error.into()),
            }
        }
        Ok(Step {
            events,
            split_off: Some(split_off).filter(|split_off| !split_off.members.is_empty()),
            is_outdated,
        })
    }

    /// Returns the batch after the group's state. One that was prepared for other members is of no use.
    async fn next_batch(&mut self, projector: &Projector, goal: &State) -> Result<Batch, RunnerError> {
        match self.next.take().filter(|next| next.members == self.members) {
            Some(next) => next.task.await.map_err(|_| RunnerError::Panicked)?,
            None => fill(projector, self.empty_batch(projector), goal, self.is_paced).await,
        }
    }

    /// Starts to make the next batch, unless that is the last: it has to end at the goal of its own round, or the group
    /// would never catch up with a log that keeps growing.
    fn prepare_next_batch(&mut self, projector: &Arc<Projector>, goal: &Arc<State>) {
        let behind = goal.head.offset.get().saturating_sub(self.state.head.offset.get());
        if behind > projector.config.tables_batch_events_max as u64 {
            let batch = self.empty_batch(projector);
            let projector = Arc::clone(projector);
            let goal = Arc::clone(goal);
            let is_paced = self.is_paced;
            let task = tokio::spawn(async move { fill(&projector, batch, &goal, is_paced).await });
            self.next = Some(NextBatch { members: self.members.clone(), task: AbortOnDropHandle::new(task) });
        }
    }

    fn empty_batch(&self, projector: &Projector) -> Batch {
        let share = if self.is_paced && self.delays_others { PACED_BATCH_DIVISOR } else { 1 };
        let events_max = (projector.config.tables_batch_events_max / share).max(1);
        let bounds = Bounds { events_max, commands_max: self.commands_max };
        let projections = self.members.iter().map(|member| member.projection);
        Batch::new((*self.state.policy).clone(), self.state.head, projections, bounds)
    }

    /// The log can't be folded any further: stops all generations of the group before that event.
    async fn stop_all(&mut self, projector: &Projector, error: &LoadError) -> Result<Step, RunnerError> {
        let offset = faulty_offset(error).unwrap_or(Offset::ZERO);
        for member in self.members.drain(..) {
            record_fault(projector, member, table_fault(offset, &causes(error))).await?;
        }
        Ok(Step { events: 0, split_off: None, is_outdated: true })
    }
}

/// Adds the next events of the log to a batch, until it is full or has reached the goal.
async fn fill(
    projector: &Projector,
    mut batch: Batch,
    goal: &State,
    is_paced: bool,
) -> Result<Batch, RunnerError> {
    loop {
        let at = batch.head().offset;
        let limit = page_limit(at, &goal.head).min(projector.config.tables_batch_events_max.max(1));
        let page = projector.store.read(at, limit);
        let page = with_timeout(PAGE_TIMEOUT, "reading events for the tables", page).await?;
        if page.is_empty() {
            let missing = at.plus(1).unwrap_or(Offset::MAX);
            return Err(LoadError::Damaged(Fault::new(missing, FaultKind::Missing)).into());
        }
        let present = Arc::clone(&goal.policy);
        let priority = Priority::for_items(page.len());
        let priority = if is_paced { priority.paced() } else { priority };
        let taken = priority.spawn(move || batch.take(&page, &present).map(|()| batch));
        batch = taken.await.map_err(|_| RunnerError::Panicked)??;
        if !batch.is_open() && (batch.is_full() || batch.head().offset >= goal.head.offset) {
            return Ok(batch);
        }
    }
}

/// Returns the offset at which the log is faulty. None if the store only did not answer.
fn faulty_offset(error: &LoadError) -> Option<Offset> {
    match error {
        LoadError::Damaged(fault) | LoadError::Store(StoreError::Damaged(fault)) => Some(fault.offset),
        LoadError::Unknown { offset, .. } | LoadError::Inconsistent { offset, .. } => Some(*offset),
        LoadError::Store(_) => None,
    }
}

/// Writes a batch to one generation. Returns whether that can continue.
async fn write(
    projector: &Projector,
    member: GroupMember,
    before: &State,
    part: GenerationBatch,
) -> Result<bool, StoreError> {
    let from = checkpoint(&before.head);
    let to = checkpoint(&part.head);
    if from != to {
        projector.store.change_rows(member.target(), from, to, &part.changes).await?;
    }
    match part.fault {
        None => Ok(true),
        Some(fault) => {
            record_fault(projector, member, fault).await?;
            Ok(false)
        }
    }
}

/// Logs and stores that a generation stops at an event.
async fn record_fault(
    projector: &Projector,
    member: GroupMember,
    fault: TableFault,
) -> Result<(), StoreError> {
    let projection = member.projection.spec().name;
    let generation = member.number;
    let TableFault { offset, why } = &fault;
    tracing::error!(projection, generation, %offset, why, "a projection stopped at an event that it can't apply");
    projector.store.set_fault(member.target(), Some(fault)).await
}

/// The next command results in a row that is never accepted. Finds the event that the row comes from, and stops the
/// generation there.
async fn stop_at_row(
    projector: &Projector,
    member: GroupMember,
    before: &State,
    goal: &State,
    error: &StoreError,
) -> Result<(), RunnerError> {
    let command = next_command(projector, before).await?;
    let table = match error {
        StoreError::Row { table, .. } => Some(table.as_str()),
        _ => None,
    };
    let policy = (*before.policy).clone();
    let offset = find_faulty_event(policy, before.head, &command, member.projection, table, &goal.policy)?;
    Ok(record_fault(projector, member, table_fault(offset, &causes(error))).await?)
}

async fn next_command(projector: &Projector, before: &State) -> Result<Vec<StoredEvent>, StoreError> {
    let mut command: Vec<StoredEvent> = Vec::new();
    let mut at = before.head.offset;
    loop {
        let page = projector.store.read(at, projector.config.tables_batch_events_max.max(1));
        let page = with_timeout(PAGE_TIMEOUT, "reading events for the tables", page).await?;
        let Some(last) = page.last() else { return Ok(command) };
        at = last.offset;
        for event in page {
            let ends = event.ends_command();
            command.push(event);
            if ends {
                return Ok(command);
            }
        }
    }
}

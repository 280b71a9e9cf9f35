//! The states and commands near the head of the log, which are read and applied once for all consumers.
//!
//! Only states that descend from a published policy are kept here, because they share most of their memory with it. A
//! consumer that is further behind gets its state like any question about the past, within the limits of those.

use super::error::FeedError;
use charter_engine::{Engine, Folding, LoadError, State};
use charter_events::{CommandMeta, Event, EventMeta, Head, Offset, StoredEvent};
use charter_store::{Fault, FaultKind, background::discard};
use std::{
    collections::{BTreeMap, VecDeque},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

const STATES_MAX: usize = 16;
const COMMANDS_MAX: usize = 128;
/// How many events are read at once, unless a command has more.
const READ_EVENTS: usize = 64;
/// Nothing is kept that is more than so many events behind the head.
const DISTANCE_EVENTS_MAX: u64 = 20_000;
const IDLE_MAX: Duration = Duration::from_secs(10 * 60);

/// A command with the states on both sides.
pub(crate) struct AppliedCommand {
    pub(crate) before: Arc<State>,
    pub(crate) after: Arc<State>,
    pub(crate) meta: CommandMeta,
    pub(crate) events: Vec<(EventMeta, Event)>,
}

impl AppliedCommand {
    pub(crate) fn corrects_clock(&self) -> bool {
        self.after.policy.clock_corrections().len() > self.before.policy.clock_corrections().len()
    }
}

#[derive(Default)]
pub(crate) struct RecentStates {
    kept: Mutex<Kept>,
    /// Held while commands are read, so that the consumers who wake together wait for one read.
    reading: tokio::sync::Mutex<()>,
}

#[derive(Default)]
struct Kept {
    /// States at which responses ended, and at which requests will therefore begin.
    states: BTreeMap<Offset, Arc<State>>,
    /// The commands in the order in which they were read.
    commands: VecDeque<Arc<AppliedCommand>>,
    used_at: Option<Instant>,
}

impl RecentStates {
    /// Returns the latest kept state up to an offset, if that state is near the offset.
    pub(crate) fn nearest(&self, offset: Offset) -> Option<Arc<State>> {
        let kept = self.kept();
        let of_commands = kept.commands.iter().flat_map(|command| [&command.before, &command.after]);
        let earlier = of_commands.chain(kept.states.values()).filter(|state| state.head.offset <= offset);
        earlier.max_by_key(|state| state.head.offset).filter(|state| is_near(state, offset)).cloned()
    }

    /// Keeps the state at which a response ends. To make room, it removes the state that is cheapest to compute again.
    pub(crate) fn keep(&self, state: &Arc<State>, head: Offset) {
        let mut kept = self.kept();
        kept.used_at = Some(Instant::now());
        kept.states.retain(|_, state| is_near(state, head));
        if kept.states.len() >= STATES_MAX && !kept.states.contains_key(&state.head.offset) {
            let neighbours = kept.states.keys().zip(kept.states.keys().skip(1));
            let closest = neighbours.min_by_key(|(earlier, later)| later.get() - earlier.get());
            if let Some(offset) = closest.map(|(_, later)| *later) {
                kept.states.remove(&offset);
            }
        }
        kept.states.insert(state.head.offset, Arc::clone(state));
    }

    /// Returns at least one command after a state that descends from a published policy.
    pub(crate) async fn commands_after(
        &self,
        engine: &Engine,
        state: &Arc<State>,
    ) -> Result<Vec<Arc<AppliedCommand>>, FeedError> {
        if let Some(command) = self.command_after(&state.head) {
            return Ok(vec![command]);
        }
        let _reading = self.reading.lock().await;
        if let Some(command) = self.command_after(&state.head) {
            return Ok(vec![command]);
        }
        let commands = read_commands(engine, state).await?;
        let head = engine.version();
        let mut kept = self.kept();
        kept.used_at = Some(Instant::now());
        kept.commands.retain(|command| is_near(&command.before, head));
        kept.commands.extend(commands.iter().cloned());
        let surplus = kept.commands.len().saturating_sub(COMMANDS_MAX);
        kept.commands.drain(..surplus);
        Ok(commands)
    }

    pub(crate) fn remove_idle(&self) {
        let mut kept = self.kept();
        if kept.used_at.is_some_and(|used_at| used_at.elapsed() > IDLE_MAX) {
            discard(std::mem::take(&mut *kept));
        }
    }

    fn command_after(&self, head: &Head) -> Option<Arc<AppliedCommand>> {
        self.kept().commands.iter().rev().find(|command| command.before.head == *head).cloned()
    }

    fn kept(&self) -> MutexGuard<'_, Kept> {
        // A panic can only leave entries out, and a missing entry is computed again.
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn is_near(state: &State, offset: Offset) -> bool {
    offset.get().saturating_sub(state.head.offset.get()) <= DISTANCE_EVENTS_MAX
}

/// Reads, verifies and applies at least one command after a state that is behind the published head.
pub(crate) async fn read_commands(
    engine: &Engine,
    state: &Arc<State>,
) -> Result<Vec<Arc<AppliedCommand>>, FeedError> {
    let mut events = Vec::new();
    let mut after = state.head.offset;
    let mut wanted = READ_EVENTS;
    while wanted > 0 {
        let page = engine.events(after, wanted).await?;
        let Some(last) = page.last() else {
            let missing = after.plus(1).unwrap_or(Offset::MAX);
            return Err(LoadError::Damaged(Fault::new(missing, FaultKind::Missing)).into());
        };
        after = last.offset;
        wanted = last.command_size.saturating_sub(last.command_index).saturating_sub(1) as usize;
        events.extend(page);
    }
    let state = Arc::clone(state);
    let applied = tokio::task::spawn_blocking(move || apply(state, &events)).await.map_err(|error| {
        tracing::error!(%error, "the commands of a feed can't be applied");
        FeedError::Failed
    })?;
    Ok(applied?)
}

fn apply(mut state: Arc<State>, stored: &[StoredEvent]) -> Result<Vec<Arc<AppliedCommand>>, LoadError> {
    let mut folding = Folding::new((*state.policy).clone(), state.head);
    let mut commands = Vec::new();
    let mut events = Vec::new();
    for event in stored {
        folding.fold_with(event, |_, decoded| events.push((event.meta(), decoded.clone())))?;
        if event.ends_command() {
            let after = Arc::new(State { policy: Arc::new(folding.policy.clone()), head: folding.head() });
            commands.push(Arc::new(AppliedCommand {
                before: std::mem::replace(&mut state, Arc::clone(&after)),
                after,
                meta: event.command.clone(),
                events: std::mem::take(&mut events),
            }));
        }
    }
    Ok(commands)
}

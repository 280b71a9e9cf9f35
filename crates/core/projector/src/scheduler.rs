//! Advances the groups batch by batch, merges and splits them, and keeps recent states for a while.

use crate::{
    batch_group::{BatchGroup, RunnerError},
    report::record_metrics,
    runner::ProjectionRunner,
};
use charter_engine::State;
use charter_store::{Generation, background};
use std::sync::Arc;

/// How many states without a group are kept, in case a generation continues from there.
const RECENT_STATES_MAX: usize = 4;

impl ProjectionRunner {
    /// Returns the group that a generation is in.
    pub(crate) fn group_of(&self, projection: &str, number: u32) -> Option<&BatchGroup> {
        self.groups.iter().find(|group| group.members.iter().any(|member| member.matches(projection, number)))
    }

    /// Advances every group by one batch. Returns whether one is still behind.
    pub(crate) async fn advance_groups(&mut self, goal: &Arc<State>) -> Result<bool, RunnerError> {
        let projector = Arc::clone(&self.projector);
        let mut split_off = Vec::new();
        let count = self.groups.len();
        for at in 0..count {
            let Some(group) = self.groups.get_mut(at) else { break };
            if group.state.head.offset >= goal.head.offset || group.members.is_empty() {
                continue;
            }
            group.is_paced = !group.members.iter().any(|member| {
                Generation::readable(&self.generations, member.projection.spec())
                    .is_some_and(|read| read.number == member.number)
            });
            group.delays_others = count > 1;
            let before = Arc::clone(&group.state);
            let step = match group.step(&projector, goal).await {
                Ok(step) => step,
                Err(error) => {
                    // The outcome of the last write is unknown, so each generation starts again from its stored
                    // checkpoint.
                    group.members.clear();
                    self.cache_state(before);
                    self.remove_empty_groups();
                    return Err(error);
                }
            };
            // Readers of this group need not wait for the next one.
            if step.events > 0 {
                self.update_checkpoints();
            }
            metrics::counter!("charter_projection_events_total").increment(step.events);
            if step.is_outdated {
                self.cache_state(before);
                self.refreshed_at = None;
            } else {
                background::discard(before);
            }
            split_off.extend(step.split_off);
        }
        self.groups.append(&mut split_off);
        self.remove_empty_groups();
        Ok(self.groups.iter().any(|group| group.state.head.offset < goal.head.offset))
    }

    /// Updates the known checkpoints of the generations from their groups.
    fn update_checkpoints(&mut self) {
        for group in &self.groups {
            let at = group.checkpoint();
            for one in &mut self.generations {
                if group.members.iter().any(|member| member.matches(&one.projection, one.number)) {
                    one.checkpoint = at;
                }
            }
        }
        self.projector.record_generations(&self.generations);
        record_metrics(&self.projector, &self.generations, true);
    }

    /// Merges groups that have reached the same event.
    pub(crate) fn merge_groups(&mut self) {
        let mut merged: Vec<BatchGroup> = Vec::new();
        for group in std::mem::take(&mut self.groups) {
            let same = |other: &&mut BatchGroup| {
                other.accepts_members() && group.accepts_members() && other.checkpoint() == group.checkpoint()
            };
            match merged.iter_mut().find(same) {
                Some(other) => other.members.extend(group.members),
                None => merged.push(group),
            }
        }
        self.groups = merged;
    }

    /// Whether two generations are in the same group.
    pub(crate) fn in_same_group(&self, projection: &str, one: u32, other: u32) -> bool {
        let group = self.group_of(projection, one);
        group.is_some_and(|group| group.members.iter().any(|member| member.matches(projection, other)))
    }

    /// Takes a generation out of its group, so that it does not advance.
    pub(crate) fn pause(&mut self, projection: &str, number: u32) {
        if let Some(state) = self.group_of(projection, number).map(|group| Arc::clone(&group.state)) {
            self.cache_state(state);
        }
        for group in &mut self.groups {
            group.members.retain(|member| !member.matches(projection, number));
        }
        self.remove_empty_groups();
    }

    pub(crate) fn remove_empty_groups(&mut self) {
        let (used, empty) = std::mem::take(&mut self.groups).into_iter().partition(|l| !l.members.is_empty());
        self.groups = used;
        let empty: Vec<BatchGroup> = empty;
        empty.into_iter().for_each(|group| self.cache_state(group.state));
    }

    fn cache_state(&mut self, state: Arc<State>) {
        self.recent_states.retain(|known| known.head != state.head);
        self.recent_states.push_front(state);
        self.recent_states.truncate(RECENT_STATES_MAX);
    }
}

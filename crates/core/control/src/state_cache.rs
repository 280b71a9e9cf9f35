//! A cache of a few historical states: those that were used last, and fewer if they are large.

use charter_engine::{Replayed, State};
use charter_events::{Head, Offset};
use std::{
    collections::VecDeque,
    sync::Arc,
    time::{Duration, Instant},
};

/// A state that is unused for this time is removed, because it may be as large as the current one.
const IDLE_MAX: Duration = Duration::from_secs(10 * 60);

/// The most grants, objects and users that all cached states hold together; only the state that was used last may
/// exceed it. A million of them take hundreds of megabytes, and a replayed state shares no memory with the current one.
pub(crate) const ENTRIES_MAX: usize = 400_000;

/// Only the id of a deleted object is kept, so this many deleted objects take the memory of one entry.
const DELETED_OBJECTS_PER_ENTRY: usize = 10;

/// Historical states, the last used first.
pub(crate) struct StateCache {
    states: VecDeque<(Replayed, Instant)>,
    states_max: usize,
    entries_max: usize,
}

fn entry_count(state: &State) -> usize {
    let policy = &state.policy;
    let deleted_objects = policy.object_count() - policy.existing_object_count();
    let existing = policy.existing_grant_count() + policy.existing_object_count() + policy.user_count();
    existing + deleted_objects / DELETED_OBJECTS_PER_ENTRY
}

impl StateCache {
    pub(crate) const fn new(states_max: usize, entries_max: usize) -> Self {
        Self { states: VecDeque::new(), states_max, entries_max }
    }

    /// Returns the state at a head, if it is cached.
    pub(crate) fn get(&mut self, head: &Head, now: Instant) -> Option<Arc<State>> {
        let index = self.states.iter().position(|(known, _)| known.state.head == *head)?;
        let (known, _) = self.states.remove(index)?;
        let state = Arc::clone(&known.state);
        self.states.push_front((known, now));
        Some(state)
    }

    /// Returns the latest state or base up to an offset, for a replay to start from.
    pub(crate) fn latest_until(&self, offset: Offset) -> Option<Replayed> {
        let starts = self.states.iter().filter_map(|(known, _)| {
            let state = [&known.state, &known.base].into_iter().find(|state| state.head.offset <= offset)?;
            Some(Replayed { state: Arc::clone(state), base: Arc::clone(&known.base) })
        });
        starts.max_by_key(|start| start.state.head.offset)
    }

    /// Adds a state. Removes those that were unused for the longest time until the limits are met, and returns them,
    /// because freeing them takes long.
    pub(crate) fn insert(&mut self, replayed: Replayed, now: Instant) -> Vec<Replayed> {
        self.states.retain(|(known, _)| known.state.head.offset != replayed.state.head.offset);
        self.states.push_front((replayed, now));
        let mut total = 0_usize;
        let fits = |(known, _): &&(Replayed, Instant)| {
            total = total.saturating_add(entry_count(&known.state));
            total <= self.entries_max
        };
        let count = self.states.iter().take_while(fits).count();
        self.states.drain(count.max(1).min(self.states_max)..).map(|(removed, _)| removed).collect()
    }

    /// Removes states that were not used lately.
    pub(crate) fn remove_idle(&mut self, now: Instant) {
        self.states.retain(|(_, used)| now.saturating_duration_since(*used) < IDLE_MAX);
    }

    pub(crate) fn len(&self) -> usize {
        self.states.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_events::{Hash, LogId, Timestamp};
    use charter_policy::Policy;
    use charter_testkit::History;

    fn head(offset: u64) -> Head {
        let offset = Offset::new(offset).unwrap();
        Head { log_id: LogId::from_u128(1), offset, hash: Hash::ZERO, recorded_at: Timestamp::MIN }
    }

    /// Returns a state with this many users.
    fn of_users(offset: u64, users: usize) -> Replayed {
        let history = (0..users).fold(History::empty(), |history, n| history.user(&format!("u{n}")));
        let mut policy = Policy::new();
        for (meta, event) in history.into_events() {
            policy.apply(&meta, &event).unwrap();
        }
        let base = Arc::new(State { policy: Arc::new(Policy::new()), head: head(offset - 2) });
        Replayed { state: Arc::new(State { policy: Arc::new(policy), head: head(offset) }), base }
    }

    fn state(offset: u64) -> Replayed {
        of_users(offset, 0)
    }

    fn cached_offsets(cache: &StateCache) -> Vec<u64> {
        cache.states.iter().map(|(known, _)| known.state.head.offset.get()).collect()
    }

    #[test]
    fn least_recently_used_state_is_removed_first() {
        let mut cache = StateCache::new(3, ENTRIES_MAX);
        let now = Instant::now();
        for offset in [10, 20, 30] {
            cache.insert(state(offset), now);
        }
        assert!(cache.get(&head(10), now).is_some() && cache.get(&head(11), now).is_none());
        cache.insert(state(40), now);
        assert_eq!(cached_offsets(&cache), [40, 10, 30]);
        let start = |offset: u64| {
            cache.latest_until(Offset::new(offset).unwrap()).map(|start| start.state.head.offset.get())
        };
        assert_eq!(
            [7, 9, 11, 35, 38, 99].map(start),
            [None, Some(8), Some(10), Some(30), Some(38), Some(40)]
        );
    }

    #[test]
    fn fewer_large_states_are_cached_but_always_the_last_used() {
        let mut cache = StateCache::new(4, 10);
        let now = Instant::now();
        for offset in [10, 20, 30] {
            cache.insert(of_users(offset, 5), now);
        }
        assert_eq!(cached_offsets(&cache), [30, 20], "ten users in two states");
        cache.insert(of_users(40, 1), now);
        assert_eq!(cached_offsets(&cache), [40, 30]);
        cache.insert(of_users(50, 11), now);
        assert_eq!(cached_offsets(&cache), [50], "larger than all together may be");
        cache.insert(of_users(60, 2), now);
        assert_eq!(cached_offsets(&cache), [60]);
    }

    #[test]
    fn state_of_another_history_is_not_found() {
        let mut cache = StateCache::new(3, ENTRIES_MAX);
        let now = Instant::now();
        cache.insert(state(10), now);
        assert!(cache.get(&Head { hash: Hash::new([1; 32]), ..head(10) }, now).is_none());
    }

    #[test]
    fn idle_states_are_removed() {
        let mut cache = StateCache::new(3, ENTRIES_MAX);
        let started_at = Instant::now();
        cache.insert(state(10), started_at);
        cache.insert(state(20), started_at);
        assert!(cache.get(&head(10), started_at + IDLE_MAX / 2).is_some());
        cache.remove_idle(started_at + IDLE_MAX);
        assert_eq!(cached_offsets(&cache), [10]);
        cache.remove_idle(started_at + IDLE_MAX * 2);
        assert_eq!(cache.len(), 0);
    }
}

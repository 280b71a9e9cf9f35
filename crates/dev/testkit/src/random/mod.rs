//! Small random histories with many conflicting grants. Each could come from a real installation.
//!
//! A history is a list of steps. Each step contains the events of one command and the state that it reads and writes.
//! Therefore independent steps can be reordered, and steps can be removed to find the smallest history that still shows
//! a difference.

mod all_people;
mod ceilings;
mod edits;
mod entities;
mod initial_history;
mod long;
mod over_time;
mod questions;

pub use questions::{HoldingQuestion, Question};

use crate::Rng;
use charter_events::{Actor, Event, EventMeta, Offset, Timestamp};
use std::collections::BTreeSet;

/// A part of the state that a step reads or writes: its kind, and the id of the resource.
pub(crate) type StateKey = (StateKind, u128);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum StateKind {
    Exists,
    Content,
    Status,
    Owner,
    Inherits,
    Member,
    Key,
    Tree,
}

/// The events of one command.
#[derive(Debug, Clone)]
pub struct Step {
    /// The events, in order.
    pub events: Vec<Event>,
    /// The time of the command. In a long history it advances; otherwise it always equals the time of the questions.
    pub at: Timestamp,
    pub(crate) reads: Vec<StateKey>,
    pub(crate) writes: Vec<StateKey>,
}

impl Step {
    fn must_keep_order(&self, other: &Self) -> bool {
        let touches = |step: &Self, key: &StateKey| step.reads.contains(key) || step.writes.contains(key);
        self.writes.iter().any(|key| touches(other, key)) || other.writes.iter().any(|key| touches(self, key))
    }
}

/// A history, and the time at which questions are evaluated.
#[derive(Debug, Clone)]
pub struct History {
    /// The seed that generated the history.
    pub seed: u64,
    /// The commands, in order.
    pub steps: Vec<Step>,
    /// The time of the last event and of the questions.
    pub now: Timestamp,
}

impl History {
    /// Generates a small history from a seed.
    pub fn of(seed: u64) -> Self {
        initial_history::history(seed, initial_history::Size::Small)
    }

    /// Generates a small history that continues with grants to all people, while users come, go and change their kind.
    pub fn with_all_people(seed: u64) -> Self {
        all_people::history(seed)
    }

    /// Generates a history with hundreds of grants, most of them global or on one object, and dozens of users.
    pub fn crowded(seed: u64) -> Self {
        initial_history::history(seed, initial_history::Size::Crowded)
    }

    /// Generates a long history with this number of commands over several weeks. Users, groups, roles, objects and
    /// grants are created and deleted, and grants start and expire over time.
    pub fn long(seed: u64, commands: usize) -> Self {
        long::history(seed, commands)
    }

    /// Returns the numbered events.
    pub fn events(&self) -> Vec<(EventMeta, Event)> {
        let events = self.steps.iter().flat_map(|step| step.events.iter().map(|event| (step.at, event)));
        (1..)
            .zip(events)
            .map(|(number, (recorded_at, event))| {
                let offset = Offset::new(number).expect("a random history is short");
                (EventMeta { offset, recorded_at, actor: Actor::System }, event.clone())
            })
            .collect()
    }

    /// Returns the same history with independent steps in another order.
    #[must_use]
    pub fn reordered(&self, seed: u64) -> Self {
        let mut rng = Rng::part(self.seed, 21, seed);
        let mut steps = self.steps.clone();
        if steps.len() > 2 {
            for _ in 0..steps.len() * 6 {
                let at = rng.between(1, steps.len() - 2);
                if !steps[at].must_keep_order(&steps[at + 1]) {
                    steps.swap(at, at + 1);
                }
            }
        }
        Self { steps, ..*self }
    }

    /// Removes steps one by one and returns the smallest history for which `differs` still holds.
    #[must_use]
    pub fn shrunk(&self, differs: impl Fn(&Self) -> bool) -> Self {
        let mut smallest = self.clone();
        let mut at = smallest.steps.len();
        while at > 1 {
            at -= 1;
            let smaller = smallest.without(at);
            if smaller.steps.len() < smallest.steps.len() && differs(&smaller) {
                smallest = smaller;
                at = at.min(smallest.steps.len());
            }
        }
        smallest
    }

    /// Returns the history without a step and without all later steps that depend on it.
    fn without(&self, left_out: usize) -> Self {
        let mut missing: BTreeSet<StateKey> = BTreeSet::new();
        let mut steps = Vec::new();
        for (at, step) in self.steps.iter().enumerate() {
            if at == left_out || step.reads.iter().chain(&step.writes).any(|key| missing.contains(key)) {
                missing.extend(&step.writes);
            } else {
                steps.push(step.clone());
            }
        }
        Self { steps, ..*self }
    }

    /// Formats the history with one event in each line.
    pub fn to_text(&self) -> String {
        let mut text = format!("seed {} at {}\n", self.seed, self.now);
        for step in &self.steps {
            for event in &step.events {
                let payload = event.encode().unwrap_or_default();
                text.push_str(&format!("  {} {}\n", event.type_name(), String::from_utf8_lossy(&payload)));
            }
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::World;
    use charter_events::Effect;

    #[test]
    fn same_seed_gives_same_history_with_all_event_types() {
        let mut kinds = BTreeSet::new();
        for seed in 0..400 {
            let history = History::of(seed);
            assert_eq!(history.events(), History::of(seed).events());
            kinds.extend(history.events().iter().map(|(_, event)| event.type_name()));
        }
        assert_eq!(kinds.len(), 29, "{kinds:?}");
    }

    #[test]
    fn long_history_advances_and_stays_small() {
        let history = History::long(1, 2_000);
        assert_eq!(history.steps.len(), 2_000);
        assert!(history.steps.windows(2).all(|two| two[0].at <= two[1].at));
        let kinds: BTreeSet<_> = history.events().iter().map(|(_, event)| event.type_name()).collect();
        assert_eq!(kinds.len(), 29, "{kinds:?}");
        let world = World::of(history.steps.iter().flat_map(|step| &step.events));
        let counts = [world.groups.len(), world.roles.len(), world.objects.len(), world.grants.len()];
        assert!(counts.iter().all(|count| (1..1_000).contains(count)), "{counts:?}");
        assert!(world.grants.iter().any(|grant| grant.expires_at.is_some_and(|end| end > history.now)));
    }

    #[test]
    fn one_third_of_random_grants_deny() {
        let mut denies = 0;
        let mut all = 0;
        for seed in 0..400 {
            let grants = World::of(History::of(seed).steps.iter().flat_map(|step| &step.events)).grants;
            denies += grants.iter().filter(|grant| grant.effect == Effect::Deny).count();
            all += grants.len();
        }
        assert!((25..42).contains(&(denies * 100 / all)), "{denies} of {all}");
    }

    #[test]
    fn reordered_history_gives_the_same_state() {
        let mut moved = 0;
        let mut differ = 0;
        for seed in 0..200 {
            let one = History::of(seed);
            let other = History::of(seed).reordered(1);
            let world = |history: &History| {
                let mut grants: Vec<_> = World::of(history.steps.iter().flat_map(|s| &s.events))
                    .grants
                    .iter()
                    .map(|g| g.id)
                    .collect();
                grants.sort();
                grants
            };
            moved += usize::from(one.events() != other.events());
            differ += usize::from(world(&one) != world(&other));
        }
        assert!(moved > 190 && differ == 0, "{moved} moved, {differ} differ");
    }

    #[test]
    fn shrinking_keeps_the_difference() {
        let denies = |history: &History| {
            let events = history.steps.iter().flat_map(|step| &step.events);
            events.filter(|e| matches!(e, Event::GrantIssued(g) if g.effect == Effect::Deny)).count()
        };
        let history = (0..).map(History::of).find(|history| denies(history) > 2).unwrap();
        let smallest = history.shrunk(|smaller| denies(smaller) > 0);
        assert_eq!(denies(&smallest), 1);
        assert!(smallest.steps.len() <= 6, "{}", smallest.to_text());
    }
}

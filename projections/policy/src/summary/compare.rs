//! Compares the decisions of one user at one scope, once for each class of keys that the same grants match.

use super::{
    budget::Budget,
    causes::{CauseIx, ChangedDecision},
    key_set::{KeySet, split},
    pair::{PolicyPair, Side},
    states::States,
    timeline::{Difference, Extent, Level, Timeline},
};
use crate::{
    DiffBound,
    containers::index::{KeyIx, ObjectIx, RoleOrKeys, UserIx},
    questions::evaluator::{Evaluation, Evaluator, Principal, Target, Wildcard, subjects_of},
    state::entries::{Entries, Entry},
};
use charter_events::{Reach, Timestamp};
use std::collections::BTreeSet;

/// A scope at which decisions are compared.
#[derive(Debug, Clone, Copy)]
pub(super) struct ComparedScope {
    pub(super) object: ObjectIx,
    pub(super) is_container: bool,
    /// Whether the objects below it are of no interest.
    pub(super) is_alone: bool,
}

/// How the decisions for a class of keys differ.
pub(super) struct Outcome {
    pub(super) keys: KeySet,
    pub(super) timeline: Timeline,
    pub(super) causes: Vec<CauseIx>,
    /// Whether the user has a platform-wide wildcard in only one state, or a capped wildcard. Then even unchanged
    /// denies, seals and ceilings further down make a difference.
    pub(super) wildcard_differs_or_is_capped: bool,
}

pub(super) struct Comparison<'s, 'p> {
    states: &'s States<'p>,
    user: UserIx,
    site: ComparedScope,
    /// The classes of keys.
    parts: Vec<KeySet>,
    /// When grants that matter begin or end, after the time of the comparison.
    later_times: BTreeSet<Timestamp>,
    /// Whether a grant that matters reaches only some of what is below its scope.
    has_limited_reach: bool,
    has_administrator_grant: bool,
    /// The cost that has not been charged to the budget yet.
    uncharged_cost: u64,
}

impl<'s, 'p> Comparison<'s, 'p> {
    /// Compares the keys of `parts`. No outcome has keys of two of them.
    pub(super) fn run(
        states: &'s States<'p>,
        user: UserIx,
        site: ComparedScope,
        parts: Vec<KeySet>,
        budget: &mut Budget,
    ) -> Result<Vec<Outcome>, DiffBound> {
        let mut comparison = Self {
            states,
            user,
            site,
            parts,
            later_times: BTreeSet::new(),
            has_limited_reach: false,
            has_administrator_grant: false,
            uncharged_cost: 0,
        };
        split(&mut comparison.parts, &states.lasting_keys);
        PolicyPair::BOTH.into_iter().for_each(|side| comparison.note_grants(side));
        let mut outcomes = Vec::new();
        for keys in std::mem::take(&mut comparison.parts) {
            outcomes.extend(comparison.outcome(keys, budget)?);
        }
        Ok(outcomes)
    }

    fn note_grants(&mut self, side: Side) {
        let Some(principal) = self.states.principal(side, self.user) else { return };
        let policy = self.states.policy(side);
        for ceiling in policy.ceilings_over(self.site.object) {
            self.uncharged_cost += 1;
            split(&mut self.parts, &self.states.keys_of_ceiling(ceiling));
        }
        for entry in addressed_to(&policy.administrators, principal) {
            self.has_administrator_grant = true;
            if let RoleOrKeys::Role(role) = entry.content.unpack() {
                split(&mut self.parts, &self.states.wildcard_keys_of(side, role));
            }
            self.note_entry(side, entry);
        }
        for scope in self.target(side, 0).into_iter().flat_map(|target| policy.scope_chain(target)) {
            self.uncharged_cost += 1;
            addressed_to(scope.entries, principal).for_each(|entry| self.note_entry(side, entry));
        }
    }

    fn note_entry(&mut self, side: Side, entry: Entry) {
        self.uncharged_cost += 1 + self.parts.len() as u64 / 8;
        let keys = self.states.keys_of(side, entry.content);
        if !self.parts.iter().any(|part| part.overlaps(&keys)) {
            return;
        }
        split(&mut self.parts, &keys);
        self.has_limited_reach |= entry.flags.reach() != Reach::ALL;
        if self.states.looks_ahead
            && entry.flags.is_timed()
            && let Some(grant) = self.states.grant(side, entry.grant)
        {
            let now = self.states.pair.get(side).now;
            let boundaries = std::iter::once(grant.not_before).chain(grant.expires_at.time());
            self.later_times.extend(boundaries.filter(|time| *time > now));
        }
    }

    fn outcome(&mut self, keys: KeySet, budget: &mut Budget) -> Result<Option<Outcome>, DiffBound> {
        let Some(key) = keys.iter().next() else { return Ok(None) };
        let mut outcome = Outcome {
            keys,
            timeline: Timeline::default(),
            causes: Vec::new(),
            wildcard_differs_or_is_capped: false,
        };
        let mut time = None;
        loop {
            let difference = self.difference(key, time, &mut outcome);
            outcome.timeline.push(time, difference);
            budget.spend(usize::try_from(std::mem::take(&mut self.uncharged_cost)).unwrap_or(usize::MAX))?;
            let after = time.map_or(Timestamp::MIN, |time: Timestamp| time.saturating_add_micros(1));
            match self.later_times.range(after..).next() {
                Some(next) if time != Some(*next) => time = Some(*next),
                _ => return Ok(Some(outcome)),
            }
        }
    }

    /// Evaluates a key in both states, at a later time or else at the time of each.
    fn difference(&mut self, key: KeyIx, time: Option<Timestamp>, outcome: &mut Outcome) -> Difference {
        let mut difference = Difference::default();
        if self.has_administrator_grant {
            let [before, after] = PolicyPair::BOTH.map(|side| self.wildcard(side, key, time));
            outcome.wildcard_differs_or_is_capped |= before != after || before == Wildcard::Capped;
            if [before, after] == [Wildcard::Everywhere; 2] && !self.states.every_place {
                return difference;
            }
        }
        let itself = [Level { below: 0, is_container: self.site.is_container }];
        let is_uneven = self.has_limited_reach && self.site.is_container && !self.site.is_alone;
        for level in if is_uneven { &Level::OF_FOLDER[..] } else { &itself[..] } {
            let [before, after] = PolicyPair::BOTH.map(|side| self.evaluate(side, key, time, *level));
            if before.allowed() == after.allowed() {
                continue;
            }
            let places = if is_uneven || self.site.is_alone { level.extent() } else { Extent::ALL };
            let extent = if after.allowed() { &mut difference.gained } else { &mut difference.lost };
            *extent = extent.with(places);
            let object = self.site.object;
            let decision = ChangedDecision { user: self.user, key, object, before: &before, after: &after };
            decision.add_causes(self.states, &mut outcome.causes);
            self.states.overruled_denies.borrow_mut().extend(decision.overruled_denies(self.states));
        }
        difference
    }

    fn wildcard(&self, side: Side, key: KeyIx, time: Option<Timestamp>) -> Wildcard {
        let principal = self.states.principal(side, self.user);
        let requested = self.states.policy(side).registered_permission_by_ix(key);
        let question = principal.zip(requested);
        question.map_or(Wildcard::Absent, |(principal, requested)| {
            self.evaluator(side, time).wildcard(principal, requested)
        })
    }

    fn evaluate(&mut self, side: Side, key: KeyIx, time: Option<Timestamp>, level: Level) -> Evaluation {
        let principal = self.states.principal(side, self.user);
        let requested = self.states.policy(side).registered_permission_by_ix(key);
        let target = self
            .target(side, level.below)
            .map(|target| Target { is_container: level.is_container, ..target });
        let (Some(principal), Some(requested), Some(target)) = (principal, requested, target) else {
            return Evaluation::default();
        };
        let mut evaluator = self.evaluator(side, time);
        let evaluation = evaluator.evaluate(principal, requested, target);
        self.uncharged_cost += 1 + evaluator.visited / 8;
        evaluation
    }

    fn evaluator(&self, side: Side, time: Option<Timestamp>) -> Evaluator<'p> {
        let state = self.states.pair.get(side);
        Evaluator::new(state.policy, time.unwrap_or(state.now))
    }

    fn target(&self, side: Side, levels_below: usize) -> Option<Target> {
        let Some(object) = self.site.object.to_option() else { return Some(Target::GLOBAL) };
        Some(Target { levels_below, ..self.states.policy(side).target_of_object(object)? })
    }
}

/// Returns the entries for a user and their groups.
fn addressed_to<'e>(entries: &'e Entries, principal: Principal<'e>) -> impl Iterator<Item = Entry> + 'e {
    let short_list = entries.as_short_list();
    let read =
        short_list.into_iter().flatten().copied().filter(move |entry| principal.includes(entry.subject));
    let subjects = subjects_of(principal).take_while(move |_| short_list.is_none());
    read.chain(subjects.flat_map(|subject| entries.addressed_to(subject)))
}

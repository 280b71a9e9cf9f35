//! Finds the later times at which a decision can change by itself, because a grant begins or ends.

use charter_events::{Scope, Subject, Timestamp};
use charter_policy::Policy;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct SubjectAtTime {
    pub(super) subject: Subject,
    pub(super) time: Timestamp,
}

/// The later starts and ends of the grants of some states, by the scopes of those grants.
pub(super) struct GrantTimes(BTreeMap<Scope, BTreeSet<SubjectAtTime>>);

impl GrantTimes {
    pub(super) fn of(states: &[&Policy], now: Timestamp) -> Self {
        let mut by_scope: BTreeMap<Scope, BTreeSet<SubjectAtTime>> = BTreeMap::new();
        for grant in states.iter().flat_map(|state| state.grants()) {
            let times = grant.not_before.into_iter().chain(grant.expires_at);
            for time in times.filter(|time| now < *time) {
                by_scope
                    .entry(grant.scope)
                    .or_default()
                    .insert(SubjectAtTime { subject: grant.subject, time });
            }
        }
        Self(by_scope)
    }

    /// Returns the times of the grants on a scope, and on all that is above the scope in any of the states.
    pub(super) fn reaching<'p>(
        &self,
        scope: Scope,
        states: impl Iterator<Item = &'p Policy>,
    ) -> Vec<SubjectAtTime> {
        if self.0.is_empty() {
            return Vec::new();
        }
        let mut scopes = BTreeSet::from([scope, Scope::Global]);
        if let Some(object) = scope.object() {
            scopes.extend(states.flat_map(|state| state.ancestors(object)).map(Scope::Object));
        }
        scopes.iter().filter_map(|scope| self.0.get(scope)).flatten().copied().collect()
    }
}

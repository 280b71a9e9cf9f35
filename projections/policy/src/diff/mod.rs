//! Who gained and who lost which permissions between two states of one log.
//!
//! The result depends on decisions, not on event types. The summary's search finds the regions in which decisions
//! differ. Each decision in them is evaluated in both states ([`rows`]), and becomes a row if the verdict changed.

mod rows;

use crate::{
    Decision, Policy,
    summary::{Budget, DiffBound, DiffChange, DiffFilter, PolicyAt, PolicyPair, with_regions},
};
use charter_events::{PermissionKey, Scope, Timestamp, UserId};
use rows::DiffRows;

/// The limits of a comparison.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DiffBounds {
    /// The maximum number of rows.
    pub rows_max: usize,
    /// The maximum number of steps: grants followed, members and scopes listed, decisions compared, and entries visited
    /// for them.
    pub steps_max: u64,
}

/// The scope on which a user gained or lost a permission.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum DiffScope {
    /// In one of the states the user is an administrator for the key, on every scope; in the other each scope decides.
    /// The two decisions of the row are those for the whole platform.
    Everywhere,
    /// The whole platform, or one object.
    At(Scope),
}

/// One decision that changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DiffRow {
    /// The user whose permission changed.
    pub user: UserId,
    /// The scope on which it changed.
    pub scope: DiffScope,
    /// The permission key.
    pub key: PermissionKey,
    /// Whether the permission was gained or lost.
    pub change: DiffChange,
    /// The decision in the first state.
    pub before: Decision,
    /// The decision in the second state.
    pub after: Decision,
}

/// The result of a comparison.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Diff {
    /// The rows in order of user (by creation), scope (everywhere, whole platform, objects by creation), and key.
    pub rows: Vec<DiffRow>,
    /// The limit that ended the comparison; `None` if it is complete.
    pub ended_by: Option<DiffBound>,
    /// The number of steps taken.
    pub steps: u64,
}

impl Policy {
    /// Compares this state at one time with another state of the same log at another time, and returns who gained and
    /// who lost which permissions. The other state may be earlier or later. On an object or for a key that does not
    /// exist, permissions are denied. The cost depends on what differs between the two and what that reaches. Data that
    /// both states share is not read.
    pub fn diff(
        &self,
        at_before: Timestamp,
        after: &Self,
        at_after: Timestamp,
        filter: &DiffFilter,
        bounds: DiffBounds,
    ) -> Diff {
        self.diff_where(at_before, after, at_after, filter, bounds, &|_| true)
    }

    /// Does the same as [`diff`](Self::diff), but returns and counts only the rows that `keep` accepts. Other rows
    /// still cost steps.
    pub fn diff_where(
        &self,
        at_before: Timestamp,
        after: &Self,
        at_after: Timestamp,
        filter: &DiffFilter,
        bounds: DiffBounds,
        keep: &dyn Fn(&DiffRow) -> bool,
    ) -> Diff {
        let states = PolicyPair {
            before: PolicyAt { policy: self, now: at_before },
            after: PolicyAt { policy: after, now: at_after },
            is_reversed: self.version() > after.version(),
        };
        let Some(resolved) = states.resolve(filter) else { return Diff::default() };
        let mut budget = Budget::new(bounds.steps_max);
        let mut diff = Diff::default();
        let ended = with_regions(states, filter, &mut budget, |regions, scopes, budget| {
            let mut rows = DiffRows { rows: &mut diff.rows, rows_max: bounds.rows_max, keep };
            rows::compare(states, resolved, regions, scopes, budget, &mut rows)
        });
        diff.ended_by = ended.err();
        diff.steps = budget.spent();
        diff
    }
}

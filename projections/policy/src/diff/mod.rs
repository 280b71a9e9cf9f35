//! Who gained and who lost which permissions between two states of one log.
//!
//! The result depends on decisions, not on event types. What differs between the two states, and which grants began or
//! ended between the two times, only selects which decisions to compare ([`changed`], [`candidates`]). Each candidate
//! is evaluated in both states ([`rows`]), and becomes a row if the verdict changed.

mod candidates;
mod changed;
mod rows;

use crate::{
    Decision, Policy,
    containers::index::{KeyIx, ObjectIx, UserIx},
};
use candidates::CandidateSearch;
use charter_events::{PermissionKey, Scope, Timestamp, UserId};
use rows::DiffRows;

pub(crate) use changed::by_role;

/// Which decisions are compared. A filter that is absent does not restrict them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DiffFilter {
    /// Compares only this user.
    pub user: Option<UserId>,
    /// Compares only this scope.
    pub scope: Option<Scope>,
    /// Compares only this key.
    pub key: Option<PermissionKey>,
    /// An administrator has their permissions on every scope. If `false`, a single row ([`DiffScope::Everywhere`])
    /// shows that a user became an administrator or ceased to be one, and objects that were created or deleted cause no
    /// rows for administrators. If `true`, there is a row for each scope instead.
    pub every_place: bool,
}

/// The limits of a comparison.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DiffBounds {
    /// The maximum number of rows.
    pub rows_max: usize,
    /// The maximum number of steps: grants followed, members and scopes listed, decisions compared, and entries visited
    /// for them.
    pub steps_max: u64,
}

/// Which limit ended a comparison early.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DiffBound {
    /// There are more rows.
    Rows,
    /// There was more to compare.
    Steps,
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

/// Whether a permission was gained or lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum DiffChange {
    /// The permission was denied and is now allowed.
    Gained,
    /// The permission was allowed and is now denied.
    Lost,
}

impl DiffChange {
    /// Returns the name used in the API.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Gained => "gained",
            Self::Lost => "lost",
        }
    }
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
        };
        let Some(filter) = states.resolve(filter) else { return Diff::default() };
        let mut budget = Budget::new(bounds.steps_max);
        let mut diff = Diff::default();
        let found = CandidateSearch::new(states, filter, &mut budget).run();
        let ended = found.and_then(|candidates| {
            let mut rows = DiffRows { rows: &mut diff.rows, rows_max: bounds.rows_max, keep };
            rows::compare(states, filter, &candidates, &mut budget, &mut rows)
        });
        diff.ended_by = ended.err();
        diff.steps = budget.spent;
        diff
    }
}

/// One of the two states, with the time it is evaluated at.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PolicyAt<'p> {
    pub(crate) policy: &'p Policy,
    pub(crate) now: Timestamp,
}

/// Both states. Dense indexes mean the same in both, because they are given in order of creation and never reused.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PolicyPair<'p> {
    pub(crate) before: PolicyAt<'p>,
    pub(crate) after: PolicyAt<'p>,
}

/// Selects one of the two states.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Side {
    Before,
    After,
}

impl Side {
    pub(crate) const fn other(self) -> Self {
        match self {
            Self::Before => Self::After,
            Self::After => Self::Before,
        }
    }
}

/// The filter in dense indexes. The scope [`ObjectIx::NONE`] is the global one.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ResolvedFilter {
    pub(crate) user: Option<UserIx>,
    pub(crate) scope: Option<ObjectIx>,
    pub(crate) key: Option<KeyIx>,
    /// Whether a change of an administrator is one row.
    pub(crate) merges_administrators: bool,
}

impl<'p> PolicyPair<'p> {
    pub(crate) const BOTH: [Side; 2] = [Side::Before, Side::After];

    pub(crate) const fn get(self, side: Side) -> PolicyAt<'p> {
        match side {
            Side::Before => self.before,
            Side::After => self.after,
        }
    }

    /// Returns the later state, which knows every id of the other.
    pub(crate) fn later(self) -> &'p Policy {
        if self.before.policy.version() > self.after.policy.version() {
            self.before.policy
        } else {
            self.after.policy
        }
    }

    /// Resolves the ids of a filter. Returns `None` if one of them never existed: then nothing about it changed.
    pub(crate) fn resolve(self, filter: &DiffFilter) -> Option<ResolvedFilter> {
        let known = self.later();
        let user = filter.user.map(|id| known.user_ix(id).ok_or(())).transpose().ok()?;
        let scope = match filter.scope {
            None => None,
            Some(Scope::Global) => Some(ObjectIx::NONE),
            Some(Scope::Object(id)) => Some(known.objects.ids.get(id.as_uuid()).map(ObjectIx)?),
        };
        let key =
            filter.key.as_ref().map(|key| known.catalog.key(key.as_str()).ok_or(())).transpose().ok()?;
        Some(ResolvedFilter {
            user,
            scope,
            key,
            merges_administrators: scope.is_none() && !filter.every_place,
        })
    }
}

/// The number of steps taken, and their limit.
#[derive(Debug)]
pub(crate) struct Budget {
    spent: u64,
    max: u64,
}

impl Budget {
    pub(crate) const fn new(max: u64) -> Self {
        Self { spent: 0, max }
    }

    pub(crate) const fn spent(&self) -> u64 {
        self.spent
    }

    /// Counts steps. Returns an error if they exceed the limit.
    pub(crate) fn spend(&mut self, steps: usize) -> Result<(), DiffBound> {
        self.spent = self.spent.saturating_add(steps as u64);
        if self.spent > self.max { Err(DiffBound::Steps) } else { Ok(()) }
    }
}

//! What is asked about periods, for which part of a log, and within which limits.

use crate::{
    ClockCorrection, FoldError, Policy,
    changes::{AccessFilter, Places},
};
use charter_events::{ObjectId, Offset, PermissionKey, Scope, Timestamp, UserId};

/// The scopes for which periods are listed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PeriodRows {
    /// Each scope of the filter.
    EachPlace,
    /// The same, without the periods that only follow the scope directly above. The same grants allow both scopes
    /// throughout such a period, and the scopes do not differ just before or after it.
    Topmost,
    /// The filter's folder as a whole. A period lasts while the user is allowed on the folder or on anything in it.
    WholeFolder,
}

/// A question about periods.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeriodQuestion {
    pub(super) filter: AccessFilter,
    pub(super) rows: PeriodRows,
}

impl PeriodQuestion {
    /// Asks who had a permission on a scope. With `contents`, access to anything in a folder counts too.
    pub fn who(permission: PermissionKey, scope: Scope, contents: bool) -> Self {
        let places = places(scope, contents);
        let filter = AccessFilter {
            permission: Some(permission),
            places,
            applicable_only: true,
            ..Default::default()
        };
        Self { filter, rows: if contents { PeriodRows::WholeFolder } else { PeriodRows::EachPlace } }
    }

    /// Asks what a user could do on a scope, or without a scope anywhere. It lists the topmost scopes.
    pub fn what(
        user: UserId,
        permission: Option<PermissionKey>,
        scope: Option<Scope>,
        contents: bool,
    ) -> Self {
        let places = scope.map_or(Places::All, |scope| places(scope, contents));
        let filter = AccessFilter {
            permission,
            user: Some(user),
            places,
            applicable_only: true,
            ..Default::default()
        };
        Self { filter, rows: PeriodRows::Topmost }
    }

    /// Lists the periods of each scope separately, if `every_place` is set.
    #[must_use]
    pub fn with_every_place(self, every_place: bool) -> Self {
        Self { rows: if every_place { PeriodRows::EachPlace } else { self.rows }, ..self }
    }
}

const fn places(scope: Scope, contents: bool) -> Places {
    match scope {
        Scope::Object(folder) if contents => Places::Within(folder),
        Scope::Global if contents => Places::All,
        Scope::Object(_) | Scope::Global => Places::One(scope),
    }
}

/// A state in a log. Points are ordered as the log is, whatever the clock showed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Point {
    /// The last event of a command.
    pub version: Offset,
    /// A time between that command and the next command.
    pub at: Timestamp,
}

/// A part of a log whose times may come from a clock that was ahead.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Misdated {
    /// The last rightly dated event.
    pub after: Offset,
    /// The event that corrected the clock.
    pub correction: Offset,
}

/// The states that a question is about. Both ends are included.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Span {
    /// The first state.
    pub first: Point,
    /// The last state.
    pub last: Point,
    /// The misdated parts that overlap the span.
    pub misdated: Vec<Misdated>,
    /// All corrections of the clock in the log.
    pub corrections: Vec<ClockCorrection>,
}

/// Which page is wanted, and what the page may cost.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PageLimits {
    /// 0, or the `next` of the previous page.
    pub first: u32,
    /// The page ends with the user or scope whose periods reach this number.
    pub rows: usize,
    /// The most steps of [work](crate::work).
    pub steps_max: u64,
}

/// Why there is no page.
#[derive(Debug, thiserror::Error)]
pub enum PeriodError {
    /// Even one user or scope has too many periods, or takes too much work.
    #[error("the answer is too large: ask about a shorter time, a smaller folder or one permission")]
    TooLarge,
    /// The log contradicts itself.
    #[error(transparent)]
    Fold(#[from] FoldError),
}

impl Policy {
    /// Whether an object exists or has been deleted.
    pub fn has_had_object(&self, object: ObjectId) -> bool {
        self.ever_had_object(object)
    }

    /// Whether a permission is in the catalog or has been removed from it.
    pub fn has_had_permission(&self, permission: &PermissionKey) -> bool {
        self.catalog.key(permission.as_str()).is_some()
    }
}

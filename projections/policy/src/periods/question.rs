//! What is asked about periods, for which part of a log, and within which limits.

use crate::{
    ClockCorrection, FoldError, Policy,
    changes::{AccessFilter, Places},
};
use charter_events::{ObjectId, Offset, Pattern, PermissionKey, Scope, Timestamp, UserId};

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

/// The permissions whose periods are listed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Permissions {
    All,
    One(PermissionKey),
    AnyOf(Vec<Pattern>),
    /// A period lasts while a user has both permissions.
    Both([PermissionKey; 2]),
}

/// How the users of an answer come by the permissions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Ways {
    Held,
    /// They may escalate to a role with the permission, or approve such an escalation.
    Eligible,
    HeldOrEligible,
}

/// A question about periods.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeriodQuestion {
    pub(super) filter: AccessFilter,
    pub(super) rows: PeriodRows,
    pub(super) ways: Ways,
    /// The two permissions that a user must have at the same time.
    pub(super) together: Option<[PermissionKey; 2]>,
}

impl PeriodQuestion {
    /// Asks who had a permission on a scope. With `contents`, access to anything in a folder counts too.
    pub fn who(permission: PermissionKey, scope: Scope, contents: bool) -> Self {
        Self::new(None, Permissions::One(permission), Some(scope), contents)
    }

    /// Asks what a user could do on a scope, or without a scope anywhere. It lists the topmost scopes.
    pub fn what(
        user: UserId,
        permission: Option<PermissionKey>,
        scope: Option<Scope>,
        contents: bool,
    ) -> Self {
        Self::new(Some(user), permission.map_or(Permissions::All, Permissions::One), scope, contents)
    }

    pub(super) fn new(
        user: Option<UserId>,
        permissions: Permissions,
        scope: Option<Scope>,
        contents: bool,
    ) -> Self {
        let places = match (scope, user) {
            (None, Some(_)) => Places::All,
            (scope, _) => places(scope.unwrap_or(Scope::Global), contents),
        };
        let rows = match user {
            Some(_) => PeriodRows::Topmost,
            None if contents => PeriodRows::WholeFolder,
            None => PeriodRows::EachPlace,
        };
        let mut filter = AccessFilter { user, places, applicable_only: true, ..Default::default() };
        let mut together = None;
        match permissions {
            Permissions::All => {}
            Permissions::One(key) => filter.permission = Some(key),
            Permissions::AnyOf(patterns) => filter.patterns = Some(patterns.into()),
            Permissions::Both(keys) => {
                filter.patterns = Some(keys.iter().cloned().map(Pattern::from).collect());
                together = Some(keys);
            }
        }
        Self { filter, rows, ways: Ways::Held, together }
    }

    /// Returns the patterns whose permissions are listed, unless the question is about one permission or all.
    pub fn patterns(&self) -> &[Pattern] {
        self.filter.patterns.as_deref().unwrap_or_default()
    }

    /// Returns when the question's user or object was created, whichever is later, as far as a policy has them. No
    /// period can have begun earlier.
    pub fn earliest_start(&self, policy: &Policy) -> Option<Timestamp> {
        let of_user = self.filter.user.and_then(|user| policy.user(user)).map(|user| user.created_at);
        let of_object = self.filter.object().and_then(|id| policy.object(id)).map(|object| object.created_at);
        of_user.max(of_object)
    }

    /// Whether a policy is from before the creation of the question's user or object.
    pub fn is_later_than(&self, policy: &Policy) -> bool {
        self.filter.user.is_some_and(|user| policy.user(user).is_none())
            || self.filter.object().is_some_and(|object| !policy.has_had_object(object))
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

/// Where a page begins. The default is the start of the answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct PagePosition {
    /// The number of the user, or in a question about one user, of the scope.
    pub number: u32,
    /// The number of the scope, if the periods of one user continue from the previous page.
    pub place: u32,
}

/// Why there is no page.
#[derive(Debug, thiserror::Error)]
pub enum PeriodError {
    /// Even one user on one scope has too many periods, or takes too much work.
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

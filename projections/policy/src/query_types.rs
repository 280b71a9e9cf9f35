//! The parameters and results of queries: decisions with their reasons, pages of lists, and missing permissions.

use crate::Caller;
use charter_events::{GrantId, GroupId, ObjectId, Offset, Pattern, PermissionKey, Scope, Timestamp, UserId};
use smallvec::SmallVec;

/// The verdict of a decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Verdict {
    /// The permission is granted.
    Allow,
    /// The permission is denied or not set.
    Deny,
}

/// The step of the evaluation that made the decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum DecisionReason {
    /// The user has an active global grant of a role whose wildcard matches the key.
    Administrator,
    /// Grants on the nearest scope with a matching grant decided.
    Grant,
    /// No grant matches.
    NotSet,
    /// The user is unknown, invited, suspended, awaiting deletion or erased.
    InactiveSubject,
    /// The key is not in the catalog.
    UnknownPermission,
    /// The user has the permission, but the token with which they query their own access does not include it.
    TokenTooNarrow,
    /// A ceiling caps the permission for the user, whatever is granted.
    Ceiling,
}

impl DecisionReason {
    /// Returns the name used in the API.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Administrator => "administrator",
            Self::Grant => "grant",
            Self::NotSet => "not_set",
            Self::InactiveSubject => "inactive_subject",
            Self::UnknownPermission => "unknown_permission",
            Self::TokenTooNarrow => "token_too_narrow",
            Self::Ceiling => "ceiling",
        }
    }
}

/// The kind of subject that the deciding grants were issued to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum SubjectKind {
    /// The user directly.
    User,
    /// Groups that the user is a member of.
    Group,
}

/// A decision with its reason. Both come from the same evaluation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Decision {
    /// Whether the permission is allowed.
    pub verdict: Verdict,
    /// The step that made the decision.
    pub because: DecisionReason,
    /// For [`DecisionReason::Grant`]: the scope that decided.
    pub scope: Option<Scope>,
    /// For [`DecisionReason::Grant`]: the kind of subject that the deciding grants were issued to.
    pub subject: Option<SubjectKind>,
    /// All grants that decided: the denies if there are any, else the allows. For an administrator, the global grants
    /// of a role with a matching wildcard.
    pub grants: SmallVec<[GrantId; 2]>,
    /// The policy version it was evaluated at.
    pub version: Offset,
    /// The time it was evaluated for.
    pub at: Timestamp,
}

impl Decision {
    /// Whether the permission is allowed.
    pub fn allowed(&self) -> bool {
        self.verdict == Verdict::Allow
    }

    /// Restricts the decision to what the caller's token includes. An allowed permission that is outside the token
    /// permissions becomes denied. A denial keeps its reason.
    #[must_use]
    pub fn restricted_to_token(self, caller: &Caller, key: &PermissionKey) -> Self {
        if !self.allowed() || caller.token_allows(key) {
            return self;
        }
        Self {
            verdict: Verdict::Deny,
            because: DecisionReason::TokenTooNarrow,
            scope: None,
            subject: None,
            grants: SmallVec::new(),
            ..self
        }
    }
}

/// The state of one key at one scope, as interfaces show it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum EffectiveState {
    /// The permission is allowed.
    Allowed,
    /// A deny or a ceiling decided.
    Denied,
    /// No grant matches, the user is inactive, or the token does not include the key.
    NotSet,
}

/// One key of the catalog, evaluated for a user at a scope.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EffectiveEntry {
    /// The permission key.
    pub key: PermissionKey,
    /// Whether the key is allowed, denied or not set.
    pub state: EffectiveState,
    /// The decision that the state results from.
    pub decision: Decision,
}

impl EffectiveEntry {
    pub(crate) fn new(key: PermissionKey, decision: Decision) -> Self {
        let state = match (decision.verdict, decision.because) {
            (Verdict::Allow, _) => EffectiveState::Allowed,
            (Verdict::Deny, DecisionReason::Grant | DecisionReason::Ceiling) => EffectiveState::Denied,
            (Verdict::Deny, _) => EffectiveState::NotSet,
        };
        Self { key, state, decision }
    }

    /// Restricts the entry to what the caller's token includes: see [`Decision::restricted_to_token`].
    #[must_use]
    pub fn restricted_to_token(self, caller: &Caller) -> Self {
        let decision = self.decision.restricted_to_token(caller, &self.key);
        Self::new(self.key, decision)
    }
}

/// A position in a list. It stays valid in one log, whatever is created or deleted later. Only this crate interprets
/// the number; others store and return it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Position(pub(crate) u64);

impl Position {
    /// Restores a position from its number.
    pub const fn new(number: u64) -> Self {
        Self(number)
    }

    /// Returns the number to store or send.
    pub const fn get(self) -> u64 {
        self.0
    }
}

/// The part of a list to return: at most `limit` rows after a position.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Page {
    /// The position before the first row; `None` starts at the beginning.
    pub after: Option<Position>,
    /// The maximum number of rows.
    pub limit: usize,
}

impl Page {
    /// The whole list in one page.
    pub const ALL: Self = Self { after: None, limit: usize::MAX };

    /// Returns the first page.
    pub const fn first(limit: usize) -> Self {
        Self { after: None, limit }
    }
}

/// A user who has a permission, and why.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AllowedUser {
    /// The user's id.
    pub user: UserId,
    /// The decision that allows the permission.
    pub how: Decision,
    /// The groups that the deciding grants were issued to, if any.
    pub through: Vec<GroupId>,
}

/// The users who have a permission on a scope.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct WhoCan {
    /// The users, in the order in which they were created.
    pub users: Vec<AllowedUser>,
    /// The position to continue after, if there may be more.
    pub next: Option<Position>,
}

/// The objects of a type on which a user has a permission.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct AllowedObjects {
    /// Whether the user has the permission on all objects of the type, as an administrator.
    pub all: bool,
    /// The objects, in the order in which they were created.
    pub objects: Vec<ObjectId>,
    /// The position to continue after, if there may be more.
    pub next: Option<Position>,
}

/// For how long a permission must be held.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RequiredDuration {
    /// Only now. This is enough to take access away.
    Now,
    /// Now and until this time; `None` means without end. It is checked at each later time at which a grant to the
    /// holder or their groups begins or ends.
    Until(Option<Timestamp>),
}

/// The maximum number of missing items that a refusal lists.
pub const MISSING_ITEMS_MAX: usize = 20;

/// The permissions that a caller would give away but does not hold.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MissingPermissions {
    /// Whether they are held now, but not for the required duration.
    pub held_now: bool,
    /// The missing items in byte order, at most [`MISSING_ITEMS_MAX`].
    pub items: Vec<Pattern>,
    /// Whether more items are missing than are listed.
    pub more: bool,
}

//! Findings about users whose leaving is unfinished, and about the refused requests of directories.

use crate::common::{GroupRef, UserRef};
use charter_events::Timestamp;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The findings about leavers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LeaverFindings {
    /// How many there are.
    pub count: u64,
    /// The first 500 findings, in the order of their kinds.
    pub items: Vec<LeaverFinding>,
}

/// Something that is left to do for a leaver or a directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LeaverFinding {
    /// What was found.
    pub kind: LeaverFindingKind,
    /// The user that it is about.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub user: Option<UserRef>,
    /// The group that it is about.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub group: Option<GroupRef>,
    /// The number of objects, of tokens, or of users who kept their access. At most 1,000 such users are counted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub count: Option<u64>,
    /// The first 20 accounts that the tokens belong to, or the first 20 users who were not removed or added.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub accounts: Vec<UserRef>,
    /// The request of a directory that was refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub refusal: Option<DirectoryRefusal>,
    /// What to do about it, for people.
    pub next_step: String,
    /// What a refused request puts at stake, if Charter knows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub at_stake: Option<RefusalStake>,
}

/// What a refused request puts at stake.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum RefusalStake {
    /// The users in `accounts` were not added to a group with a ceiling or a deny, so those limits don't apply to them.
    LimitsNotApplied,
    /// A directory or an application wants a user active whom another caller has suspended or deleted.
    UserLockedOut,
}

/// A kind of finding about leavers. The most urgent kind comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum LeaverFindingKind {
    /// A directory could not suspend a user, or could not remove members from a group.
    AccessKept,
    /// Tokens that a suspended or deleted user issued for other accounts still work.
    WorkingTokens,
    /// A suspended person still owns objects.
    OwnedObjects,
    /// Another change of a directory was refused.
    RefusedRequest,
    /// A directory sent the names of a deleted user again, and got the new account in `accounts`.
    Namesake,
}

/// A request of a directory that was refused in the last 30 days.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DirectoryRefusal {
    /// The directory's account.
    pub directory: UserRef,
    /// When the request arrived.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
    /// The method and the route.
    pub route: String,
    /// The error code.
    pub code: String,
    /// What was wrong, for people.
    pub detail: String,
}

//! The feed of the changes of access: its pages, their changes, and the rows and the cause of each change.

use crate::UnknownSpan;
use charter_events::{GrantId, ObjectId, Offset, Timestamp, UserId};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// One page of the feed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccessFeedPage {
    /// Whether the present state begins on this page. The consumer then deletes its rows before it applies the changes.
    pub reset: bool,
    /// The changes, oldest first. The list can be empty although later pages have changes.
    pub changes: Vec<AccessFeedChange>,
    /// Where the next page begins. The consumer stores the cursor in the same transaction as its rows.
    pub cursor: String,
    /// Whether the page reaches the newest version and the present time of the server.
    pub caught_up: bool,
    /// The times on this page whose changes may be lost. The rows are still right for the present.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unknown: Vec<UnknownSpan>,
}

/// The access that one cause gave and took away, or the part of those rows that fits on the page.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccessFeedChange {
    /// The policy version after the change.
    #[schema(value_type = u64)]
    pub version: Offset,
    /// The time at which the change was evaluated.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
    /// Why access changed.
    pub cause: AccessFeedCause,
    /// Who has the permission now, and where.
    pub gained: Vec<AccessFeedRow>,
    /// Who no longer has the permission, and where.
    pub lost: Vec<AccessFeedRow>,
    /// Whether more rows of this version and time may follow, with another cause or on the next page.
    pub continues: bool,
    /// Where the feed continues after these rows.
    pub cursor: String,
}

/// A user and an object. The two ids identify the row, because names can change. A row without an object is about the
/// whole platform.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccessFeedRow {
    /// The id of the user.
    #[schema(value_type = Uuid)]
    pub user_id: UserId,
    /// For an application the external id, and for other callers the username. Absent for an erased user, and for a
    /// user whom the application may not name or who has no external id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The id of the object.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Uuid>)]
    pub object_id: Option<ObjectId>,
    /// The type of the object.
    #[serde(rename = "type", default, skip_serializing_if = "Option::is_none")]
    pub object_type: Option<String>,
    /// The external id that the object had at the time of the change, or its id if it had no external id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object: Option<String>,
    /// Whether only a name has changed, so that the access continues. Such a row is lost, and is gained again at the
    /// same version.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub renamed: bool,
}

/// Why access changed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccessFeedCause {
    /// The kind of cause, which decides what other members can be present.
    pub kind: AccessFeedCauseKind,
    /// The type of the event that decided these rows, such as `grant.issued`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub event: Option<String>,
    /// The id of the user who sent the command. Absent for a command of a module or of the server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Uuid>)]
    pub actor_id: Option<UserId>,
    /// The name of the user who sent the command, as a row would have it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub actor: Option<String>,
    /// The reason that was given with the command.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The grants whose start changed these rows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Uuid>)]
    pub began: Vec<GrantId>,
    /// The grants whose end changed these rows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Uuid>)]
    pub ended: Vec<GrantId>,
}

/// The kinds of cause.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum AccessFeedCauseKind {
    /// Nothing changed: the rows are the state with which the feed begins.
    State,
    /// A command.
    Command,
    /// Grants began or ended.
    Time,
    /// A command that the application did not send. The application learns nothing else about the command.
    Outside,
}

//! The map of access: groups and users across, the folder tree down.

use crate::{
    ceilings::Ceiling,
    common::{ScopeRef, SubjectRef, is_false},
    grants::Grant,
};
use charter_events::{Offset, PermissionKey, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// The part of the map that is wanted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MapRequest {
    /// The folder at the top, as `folder:ID` or `folder:EXTERNAL_ID`. Without it, all folders.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub root: Option<String>,
    /// How many levels of folders are shown. Without it, as many as have 100 rows together.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 256)]
    pub depth: Option<u32>,
    /// The ids of folders that are open, whatever `depth` says.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 500)]
    pub open: Vec<Uuid>,
    /// The ids of folders that are closed, whatever `depth` says.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 500)]
    pub closed: Vec<Uuid>,
    /// The one permission that the cells are about. Without it, all that apply to each row.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub permission: Option<PermissionKey>,
    /// The only column, as `user:NAME` or `group:NAME`. A user's groups come with them, if the caller may read groups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<String>,
    /// How many columns to skip. A response has at most 60.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub columns_from: Option<u32>,
}

/// What a map leaves out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum MapGap {
    /// The caller may not read decisions everywhere, so folders may be missing.
    HiddenFolders,
    /// The caller may not read all grants or groups that decide, so a cell that allows nothing may hide a deny.
    HiddenDenies,
    /// There are more rows than fit: `more_folders` says where.
    Rows,
    /// The search for columns ended early, so users and groups with grants may be missing on every page.
    Columns,
    /// Counting ended early: some numbers of objects and users are absent, or numbers of grants inside too low.
    Counts,
}

/// What a subject has on a scope.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MapAccess {
    /// How many permissions are allowed.
    pub allowed: u32,
    /// How many are denied by a grant.
    pub denied: u32,
    /// Present if an allow on this very scope decides.
    #[serde(default, skip_serializing_if = "is_false")]
    pub allowed_here: bool,
    /// Present if a deny on this very scope decides.
    #[serde(default, skip_serializing_if = "is_false")]
    pub denied_here: bool,
    /// The first time at which one of the allowed permissions ends, or, without any, one of the denies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub until: Option<Timestamp>,
    /// The deciding grants that the caller may read, as indexes of the map's `grants`.
    pub grants: Vec<u32>,
    /// Present if others decide too, which the caller may not read.
    #[serde(default, skip_serializing_if = "is_false")]
    pub hidden_grants: bool,
    /// How many permissions a grant would allow, if no ceiling capped them. Absent if there are none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub capped: Option<u32>,
}

/// Where an eligibility is given.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum MapEligibility {
    /// On this very scope.
    Here,
    /// On a scope above.
    Inherited,
}

/// How a previewed command changes a cell.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MapChange {
    /// What the subject has now.
    pub before: MapAccess,
    /// How many permissions would begin to be allowed.
    pub gained: u32,
    /// How many would cease to be.
    pub lost: u32,
}

/// One subject on one scope. A user's cell is what a check answers. A group's is what a check answers for a member
/// without grants and without another group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MapCell {
    /// The index of its column.
    pub column: u32,
    /// What the subject has; in a preview, afterwards.
    pub access: MapAccess,
    /// Present if an eligibility would give more.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub can_ask: Option<MapEligibility>,
    /// How many allows the subject has on what lies in the folder and has no row, without those of an owner.
    pub allows_inside: u32,
    /// How many denies they have there.
    pub denies_inside: u32,
    /// In a preview, if the cell changes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub change: Option<MapChange>,
}

/// The platform or a folder.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MapRow {
    /// The scope.
    pub scope: ScopeRef,
    /// How many rows lie above it in the tree.
    pub level: u32,
    /// Whether grants from above apply.
    pub inherits: bool,
    /// How many folders lie directly in it.
    pub folders: u32,
    /// Whether those follow as rows.
    pub open: bool,
    /// How many of those are left out although it is open.
    pub more_folders: u32,
    /// How many objects and folders lie in it, at any depth.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub objects: Option<u64>,
    /// How many users have one of the permissions on it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub users: Option<u64>,
    /// The cells that are not empty.
    pub cells: Vec<MapCell>,
    /// The ceilings on this very scope, if the caller may read its grants.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ceilings: Vec<Ceiling>,
}

/// A group, or a user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MapColumn {
    /// The group or the user.
    pub subject: SubjectRef,
    /// The number of a group's members, if the caller may read groups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub members: Option<u64>,
}

/// A part of the map. It has only scopes on which the caller has `core.decision.read`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccessMap {
    /// What is left out.
    pub gaps: Vec<MapGap>,
    /// The rows, each folder before those in it.
    pub rows: Vec<MapRow>,
    /// The groups, then the users, that have a grant or an eligibility on the platform or on a folder.
    pub columns: Vec<MapColumn>,
    /// The number of columns on all pages.
    pub column_count: u32,
    /// The grants that the cells name.
    pub grants: Vec<Grant>,
    /// The number of folders, also those without a row.
    pub folder_count: u64,
    /// The number of their levels.
    pub levels: u32,
    /// The version of the policy.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
    /// The time that it was evaluated at.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
}

/// How many events were recorded in one period.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ActivityPeriod {
    /// When the period ends. The last one ends in the future.
    #[schema(value_type = String, format = DateTime)]
    pub until: Timestamp,
    /// The number of its events.
    pub events: u64,
}

/// When the log was written.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Activity {
    /// The length of each period.
    pub period_seconds: u64,
    /// At most 90 periods, from that of the first event to the present one.
    pub periods: Vec<ActivityPeriod>,
}

//! What the caller has, and through what.

use crate::{
    catalog::Permission,
    common::{GroupRef, RoleRef, ScopeRef, is_false},
    schema::{AffectsSchema, EffectSchema},
};
use charter_events::{Affects, Effect, PermissionKey, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// A grant to the caller, or to a group of theirs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OwnGrant {
    /// The id of the grant.
    pub id: Uuid,
    /// Whether it allows or denies.
    #[schema(value_type = EffectSchema)]
    pub effect: Effect,
    /// Where it applies.
    pub scope: ScopeRef,
    /// The levels below a folder that it applies to.
    #[schema(value_type = AffectsSchema)]
    pub affects: Affects,
    /// Its role. Absent for single permissions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub role: Option<RoleRef>,
    /// The keys of its permissions that apply to its scope.
    #[schema(value_type = Vec<String>)]
    pub permissions: Vec<PermissionKey>,
    /// Those of an allow that are denied on its scope all the same.
    #[schema(value_type = Vec<String>)]
    pub denied: Vec<PermissionKey>,
    /// Present if it is for a group.
    #[serde(default, skip_serializing_if = "is_false")]
    pub through_group: bool,
    /// That group. A deny names it only if the caller may read the grant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub group: Option<GroupRef>,
    /// Present if the caller has it as the owner.
    #[serde(default, skip_serializing_if = "is_false")]
    pub owner_grant: bool,
    /// Present if it is the grant of an escalation.
    #[serde(default, skip_serializing_if = "is_false")]
    pub escalation_grant: bool,
    /// The access request that it answered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub access_request: Option<Uuid>,
    /// When it begins, if that is still to come.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub not_before: Option<Timestamp>,
    /// When it ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub expires_at: Option<Timestamp>,
    /// How many objects the caller can see in its folder. Absent for other scopes, and if `objects_exact` is `false`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub objects: Option<u64>,
}

/// What the caller has.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OwnAccess {
    /// `false` if the caller and their groups have more than 100,000 grants, so that some are missing on every page.
    pub complete: bool,
    /// The number of grants on all pages.
    pub total: u64,
    /// One page of grants. Those that end come first, then those on the platform, on folders and on other objects.
    pub items: Vec<OwnGrant>,
    /// The cursor of the next page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// How many objects the caller can see, with folders.
    pub objects: u64,
    /// `false` if counting ended at 100,000, and there are more.
    pub objects_exact: bool,
    /// The groups that the caller was added to.
    pub groups: Vec<GroupRef>,
    /// The permissions that the grants of this page name.
    pub permissions: Vec<Permission>,
}

//! Grants.

use crate::{
    common::{RoleRef, ScopeRef, SubjectRef},
    schema::{AffectsSchema, ChildTypesSchema, EffectSchema, IssuerSchema},
};
use charter_events::{Actor, Affects, ChildTypes, Effect, GrantId, Offset, PermissionKey, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A grant: it allows or denies permissions to a subject on a scope.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Grant {
    /// The id of the grant.
    #[schema(value_type = Uuid)]
    pub id: GrantId,
    /// The user or group that the grant is for.
    pub subject: SubjectRef,
    /// The role that the grant gives. A grant has either `role` or `permissions`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<RoleRef>,
    /// The permission keys that the grant allows or denies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<String>>)]
    pub permissions: Option<Vec<PermissionKey>>,
    /// The scope that the grant applies to.
    pub scope: ScopeRef,
    /// Whether the grant allows or denies.
    #[schema(value_type = EffectSchema)]
    pub effect: Effect,
    /// The time from which the grant applies. Absent if it applied from the beginning.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub not_before: Option<Timestamp>,
    /// The time at which the grant expires. Absent if it never expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub expires_at: Option<Timestamp>,
    /// The levels of a folder that the grant applies to.
    #[schema(value_type = AffectsSchema)]
    pub affects: Affects,
    /// The kinds of objects below a folder that the grant applies to.
    #[schema(value_type = ChildTypesSchema)]
    pub child_types: ChildTypes,
    /// Whether the grant applies now: it has begun, has not expired, and its user is active.
    pub active: bool,
    /// Whether this is the grant of the object's owner. It can't be revoked, and moves when the object is transferred.
    pub owner_grant: bool,
    /// Present if this is the grant of an escalation, which ends when the grant is revoked.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub escalation_grant: bool,
    /// The id of the access request that it answered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = Uuid, nullable = false)]
    pub access_request: Option<charter_events::AccessRequestId>,
    /// When the grant was issued.
    #[schema(value_type = String, format = DateTime)]
    pub issued_at: Timestamp,
    /// Who issued the grant.
    #[schema(value_type = IssuerSchema)]
    pub issued_by: Actor,
    /// In an explanation: who issued the grant, when and why. Absent if the log can't be read now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub origin: Option<crate::Origin>,
    /// In an explanation, for a group's grant: who added the user to the group, when and why. Absent for a built-in
    /// group, and if the caller may not read the group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub membership: Option<crate::Origin>,
    /// The policy version of the last change. It is also the `ETag`.
    #[schema(value_type = u64)]
    pub changed_at: Offset,
    /// Present if this is a deny, and a user keeps a permission that it names, because another grant wins. `warnings`
    /// names those grants. Only in the response to a change.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub leaves_access: bool,
    /// Why the change may not do what the caller expects, as text for people. Only in the response to a change.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// A grant to issue. It takes either `role` or `permissions`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({"subject": "user:alice", "role": "server-operator", "scope": "server:s1"}))]
pub struct GrantCreate {
    /// The subject: `user:<id, username or external id>` or `group:<id or slug>`.
    #[schema(example = "user:alice")]
    pub subject: String,
    /// The id or slug of the role to grant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
    /// The permission keys to allow or deny, at most 100, without wildcards. A deny takes no role.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<String>>, max_items = 100)]
    pub permissions: Option<Vec<PermissionKey>>,
    /// The scope: `global` for the whole platform, or an object as `<type>:<id or external id>`.
    #[schema(example = "server:s1")]
    pub scope: String,
    /// Whether the grant allows or denies. The default is `allow`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<EffectSchema>)]
    pub effect: Option<Effect>,
    /// The time from which the grant applies. Without it, the grant applies at once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub not_before: Option<Timestamp>,
    /// The time at which the grant expires. Without it, the grant never expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub expires_at: Option<Timestamp>,
    /// The levels of a folder that the grant applies to. Only for a grant on a folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<AffectsSchema>)]
    pub affects: Option<Affects>,
    /// The kinds of objects below a folder that the grant applies to. Only for a grant on a folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<ChildTypesSchema>)]
    pub child_types: Option<ChildTypes>,
}

impl GrantCreate {
    /// Creates an allow without an end. It still needs its role or its permissions.
    pub fn new(subject: impl Into<String>, scope: impl Into<String>) -> Self {
        Self {
            subject: subject.into(),
            role: None,
            permissions: None,
            scope: scope.into(),
            effect: None,
            not_before: None,
            expires_at: None,
            affects: None,
            child_types: None,
        }
    }
}

/// Grants to issue and to revoke as one change.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GrantBatch {
    /// The grants to issue, at most 400.
    #[serde(default)]
    #[schema(max_items = 400)]
    pub issue: Vec<GrantCreate>,
    /// The ids of the grants to revoke, at most 400.
    #[serde(default)]
    #[schema(value_type = Vec<Uuid>, max_items = 400)]
    pub revoke: Vec<GrantId>,
    /// The objects whose inheritance is turned on or off, at most 100.
    #[serde(default)]
    #[schema(max_items = 100)]
    pub inheritance: Vec<InheritanceChange>,
    /// The objects that get another owner, at most 100.
    #[serde(default)]
    #[schema(max_items = 100)]
    pub transfers: Vec<OwnerChange>,
    /// The objects that must be as the caller saw them, at most 1,000. Otherwise the batch is refused with `stale`.
    #[serde(default)]
    #[schema(max_items = 1000)]
    pub unchanged: Vec<ObjectVersion>,
    /// The set of access control lists that this batch applies. It then manages the grants that are issued. The caller
    /// needs `core.acl.apply` platform-wide, or on the object `acl-set:<name>`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, example = "default")]
    pub set: Option<charter_events::ExternalId>,
}

/// Turns the inheritance of an object on or off.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct InheritanceChange {
    /// The object, as `<type>:<id or external id>`.
    pub object: String,
    /// Whether the object takes the grants of the folders above it.
    pub inherits: bool,
}

/// Gives an object to another owner.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OwnerChange {
    /// The object, as `<type>:<id or external id>`.
    pub object: String,
    /// The id, username or external id of the new owner.
    pub owner: String,
}

/// An object and the grants on it, as a caller saw them. The caller needs `core.grant.read` there.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ObjectVersion {
    /// The object, as `<type>:<id or external id>`.
    pub object: String,
    /// The highest `changed_at` of the object and its grants.
    #[schema(value_type = u64)]
    pub changed_at: Offset,
    /// The object's `grant_count`.
    pub grant_count: u32,
}

/// The result of a batch of grants.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GrantBatchResponse {
    /// The new grants, in the order of the request. One that another change has ended since is missing.
    pub issued: Vec<Grant>,
}

//! Integrations: applications that run elsewhere, each with one service, one folder and one namespace.

use crate::{
    catalog::CatalogDocument,
    common::{GroupRef, ScopeRef, Secret, UserRef},
    sync::SyncStatus,
};
use charter_events::{ExternalId, Namespace, Offset, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// An integration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Integration {
    /// The name of the integration and of its namespace.
    #[schema(value_type = String, example = "docs")]
    pub name: Namespace,
    /// Whether it can send requests.
    pub status: IntegrationStatus,
    /// The service that its tokens authenticate.
    pub service: UserRef,
    /// The folder that it is confined to.
    pub folder: ScopeRef,
    /// The groups whose members it may act for, besides its own users.
    pub acts_for: Vec<GroupRef>,
    /// How much it may create.
    pub quota: IntegrationCounts,
    /// How much it has.
    pub usage: IntegrationCounts,
    /// How long a change of its tables may take to reach Charter. Absent if there is no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_age_seconds: Option<u32>,
    /// Present once `charter application sync --follow` has completed a pass. The maximum age applies from then on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sync: Option<SyncStatus>,
    /// When it was created.
    #[schema(value_type = String, format = DateTime)]
    pub created_at: Timestamp,
    /// The offset of the last event that changed its settings.
    #[schema(value_type = u64)]
    pub changed_at: Offset,
    /// The policy version of `usage`. A removal confirms it.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
}

/// Whether an integration can send requests: `active`, `suspended` with its service, or `removing` once its removal has
/// begun.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum IntegrationStatus {
    /// It can send requests.
    Active,
    /// Its service is suspended.
    Suspended,
    /// Its removal has begun.
    Removing,
}

/// A number for each kind of thing that an integration creates.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct IntegrationCounts {
    /// The number of its users.
    pub users: u64,
    /// The number of its groups.
    pub groups: u64,
    /// The number of its roles.
    pub roles: u64,
    /// The number of the objects and folders below its folder.
    pub objects: u64,
    /// The number of the grants on its folder and below it.
    pub grants: u64,
}

impl From<charter_events::IntegrationCounts> for IntegrationCounts {
    fn from(counts: charter_events::IntegrationCounts) -> Self {
        let charter_events::IntegrationCounts { users, groups, roles, objects, grants } = counts;
        Self { users, groups, roles, objects, grants }
    }
}

/// How much an integration may create. A member that is absent keeps its value, or its default.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct IntegrationQuota {
    /// The largest number of its users.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub users: Option<u32>,
    /// The largest number of its groups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub groups: Option<u32>,
    /// The largest number of its roles.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub roles: Option<u32>,
    /// The largest number of the objects and folders below its folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub objects: Option<u32>,
    /// The largest number of the grants on its folder and below it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub grants: Option<u32>,
}

/// A new integration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({
    "name": "docs",
    "folder": "docs",
    "catalog": {
        "permissions": [
            {"key": "docs.doc.read", "object_types": ["doc"]},
            {"key": "docs.doc.create", "object_types": ["folder"]},
            {"key": "docs.doc.manage", "object_types": ["doc"]}
        ],
        "object_types": [
            {"name": "doc", "read": "docs.doc.read", "create": "docs.doc.create", "manage": "docs.doc.manage"}
        ]
    }
}))]
pub struct IntegrationCreate {
    /// The name of the integration, of its namespace and of its service.
    #[schema(value_type = String, pattern = "^[a-z0-9][a-z0-9_-]{0,127}$")]
    pub name: Namespace,
    /// The id or external id of its folder. If there is none, a folder with this external id is created at the top.
    #[schema(value_type = String, max_length = 256)]
    pub folder: ExternalId,
    /// Its permissions and object types.
    pub catalog: CatalogDocument,
    /// The ids or slugs of the groups whose members it may act for, besides its own users: at most 100.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub acts_for: Vec<String>,
    /// How much it may create.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub quota: Option<IntegrationQuota>,
}

/// A new integration, with the secret of its token.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct IntegrationCreated {
    /// The secret of the token, to be sent as `Authorization: Bearer …`. It is never shown again.
    pub secret: Secret,
    /// The integration.
    pub integration: Integration,
}

/// A change of an integration. What is absent stays.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({"quota": {"objects": 2000000}}))]
pub struct IntegrationPatch {
    /// The ids or slugs of all groups whose members it may act for, besides its own users: at most 100.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub acts_for: Option<Vec<String>>,
    /// How much it may create.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub quota: Option<IntegrationQuota>,
    /// How long a change of its tables may take to reach Charter: 5 to 86,400, or 0 for no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 86400)]
    pub max_age_seconds: Option<u32>,
}

/// The confirmation of a removal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({"name": "docs", "policy_version": 812}))]
pub struct IntegrationRemove {
    /// The name of the integration, once more.
    pub name: String,
    /// The `policy_version` of the integration as it was shown. If it has gained anything since, the removal is
    /// refused.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
}

/// The result of one step of a removal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct IntegrationRemoval {
    /// Whether the integration is gone. If not, send the request again.
    pub removed: bool,
}

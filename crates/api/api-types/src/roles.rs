//! Roles.

use crate::{
    common::required,
    schema::{RoleScopeSchema, SeededRoleSchema},
};
use charter_events::{DisplayName, Offset, Pattern, QualifiedSlug, RoleId, RoleScope, SeededRole};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A role: a named set of permissions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Role {
    /// The id of the role.
    #[schema(value_type = Uuid)]
    pub id: RoleId,
    /// The unique name of the role. In a home it is `<folder>/<slug>`. The slug never changes.
    pub slug: String,
    /// The folder that the role belongs to, and on which `core.role.*` is asked for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub home: Option<crate::ObjectRef>,
    /// The display name.
    pub name: String,
    /// The scopes that the role can be granted on. They never change.
    #[schema(value_type = RoleScopeSchema)]
    pub scope: RoleScope,
    /// The permissions of the role, as keys and patterns, in byte order.
    #[schema(value_type = Vec<String>, example = json!(["minecraft.server.*"]))]
    pub permissions: Vec<Pattern>,
    /// Which of the built-in roles this is. Absent for a role that was created later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<SeededRoleSchema>)]
    pub seeded: Option<SeededRole>,
    /// Whether the role can be neither edited nor deleted.
    pub protected: bool,
    /// The policy version of the last change. It is also the `ETag`.
    #[schema(value_type = u64)]
    pub changed_at: Offset,
    /// Why the change may not do what the caller expects, as text for people. Only in the response to a change.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// A role to create.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct RoleCreate {
    /// The unique name of the role, or `<folder>/<slug>` in a home. It can't be changed later.
    #[schema(value_type = String, pattern = "^([ -~]{1,256}/)?[a-z0-9][a-z0-9_.-]{0,127}$", example = "server-operator")]
    pub slug: QualifiedSlug,
    /// The display name. Without it, the slug is shown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub name: Option<DisplayName>,
    /// The scopes that the role can be granted on. They can't be changed later.
    #[schema(value_type = RoleScopeSchema)]
    pub scope: RoleScope,
    /// The permissions of the role: at most 1,000 keys and patterns.
    #[serde(default)]
    #[schema(value_type = Vec<String>, max_items = 1000, example = json!(["minecraft.server.*"]))]
    pub permissions: Vec<Pattern>,
}

impl RoleCreate {
    /// Creates the request for a role without a display name.
    pub const fn new(slug: QualifiedSlug, scope: RoleScope, permissions: Vec<Pattern>) -> Self {
        Self { slug, name: None, scope, permissions }
    }
}

/// Changes to a role. Absent members stay as they are.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RolePatch {
    /// The display name.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub name: Option<DisplayName>,
    /// The new permissions of the role. They replace all earlier ones.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<String>>, max_items = 1000)]
    pub permissions: Option<Vec<Pattern>>,
}

//! Ceilings: limits that no grant overrides.

use crate::common::{GroupRef, ScopeRef, UserRef, required};
use charter_events::{PermissionKey, Slug, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// A limit on a folder or on the platform. A user whom it caps is denied there, whatever is granted to them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Ceiling {
    /// The id of the ceiling.
    pub id: Uuid,
    /// Its name, which is unique on its scope.
    pub slug: String,
    /// The platform, or the folder that it limits with all that lies below.
    pub scope: ScopeRef,
    /// The permissions that it caps. Absent if it caps all permissions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<String>>, nullable = false)]
    pub permissions: Option<Vec<PermissionKey>>,
    /// The groups whose members it binds. Absent if it binds everyone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub binds: Option<Vec<GroupRef>>,
    /// The groups whose members it does not cap, even if it binds them.
    pub excepts: Vec<GroupRef>,
    /// What it says, as text for people.
    pub summary: String,
    /// The name of the integration that made it, if an integration did.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub integration: Option<String>,
    /// When it got these terms. Absent where another resource lists the ceiling.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub set_at: Option<Timestamp>,
    /// Who gave it these terms. Absent where another resource lists the ceiling, and for an integration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub set_by: Option<UserRef>,
}

/// A ceiling as it should be. These terms replace all terms of a ceiling with the same scope and slug.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CeilingTerms {
    /// The name of the ceiling on its scope.
    #[schema(value_type = String, pattern = "^[a-z0-9][a-z0-9_.-]{0,127}$", example = "never-stop")]
    pub slug: Slug,
    /// `global`, or a folder as `folder:<id or external id>`.
    #[schema(example = "folder:eu")]
    pub scope: String,
    /// The permissions that it caps. Without the list, a ceiling on a folder caps all permissions.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<String>>, min_items = 1, max_items = 100)]
    pub permissions: Option<Vec<PermissionKey>>,
    /// The groups whose members it binds, by id or slug. Without the list, it binds everyone.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 100)]
    pub binds: Option<Vec<String>>,
    /// The groups whose members it does not cap, by id or slug.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 100)]
    pub excepts: Vec<String>,
}

impl CeilingTerms {
    /// Names a ceiling. It still needs its permissions and whom it binds, unless it is removed.
    pub fn new(slug: Slug, scope: impl Into<String>) -> Self {
        Self { slug, scope: scope.into(), permissions: None, binds: None, excepts: Vec::new() }
    }
}

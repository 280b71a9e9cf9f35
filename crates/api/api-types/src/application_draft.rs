//! The catalog and the roles that Charter proposes for a new application.

use crate::{catalog::CatalogDocument, roles::RoleCreate};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// An application in the words of its developer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({"name": "Docs", "types": [{"name": "Document", "actions": ["edit"]}]}))]
pub struct ApplicationDescription {
    /// Its name, with at most 40 characters. In lower case and with hyphens for spaces, it is the namespace.
    pub name: String,
    /// The kinds of things that it protects: 1 to 20, unless `catalog` is sent.
    #[serde(default)]
    pub types: Vec<TypeDescription>,
    /// A finished catalog, in place of `types`. Its namespace takes the place of `name`.
    #[serde(default, deserialize_with = "crate::common::required", skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub catalog: Option<CatalogDocument>,
}

/// A kind of thing that an application protects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TypeDescription {
    /// Its name in the singular, with at most 40 characters.
    pub name: String,
    /// At most 20 things that users do with it, besides `read`, `create` and `manage`.
    #[serde(default)]
    pub actions: Vec<String>,
}

/// What an application needs to begin. None of it exists yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ApplicationDraft {
    /// The name of the integration, of its namespace and of its folder.
    pub name: String,
    /// The catalog for `POST /api/v1/integrations`.
    pub catalog: CatalogDocument,
    /// The same catalog as the text of a YAML file.
    pub catalog_file: String,
    /// The roles `viewer`, `editor` and `admin`, for `POST /api/v1/roles` with the application's token.
    pub roles: Vec<RoleCreate>,
}

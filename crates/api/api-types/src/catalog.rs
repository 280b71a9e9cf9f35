//! The permission catalog.

use charter_events::{ActionAlias, DisplayName, Namespace, ObjectType, Offset, Pattern, PermissionKey, Slug};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use utoipa::ToSchema;

/// A permission of the catalog.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Permission {
    /// The permission key: namespace, resource and action.
    #[schema(value_type = String, example = "minecraft.server.restart")]
    pub key: PermissionKey,
    /// What the permission allows, in words.
    pub description: String,
    /// The object types that the permission can be granted on. `any` means every type. If the list is empty, the
    /// permission can only be granted platform-wide.
    #[schema(value_type = Vec<String>)]
    pub object_types: Vec<ObjectType>,
    /// Whether the permission can no longer be granted. Existing grants still apply.
    pub deprecated: bool,
}

/// An object type of the catalog.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ObjectTypeInfo {
    /// The name of the type.
    #[schema(value_type = String, example = "server")]
    pub name: ObjectType,
    /// Present for a type other than `folder` whose objects hold other objects.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub container: bool,
    /// The namespace that registered the type.
    #[schema(value_type = String, example = "minecraft")]
    pub namespace: Namespace,
    /// The permission needed to read an object of the type.
    #[schema(value_type = String)]
    pub read: PermissionKey,
    /// The permission needed to create an object of the type.
    #[schema(value_type = String)]
    pub create: PermissionKey,
    /// The permission needed to rename or delete an object of the type.
    #[schema(value_type = String)]
    pub manage: PermissionKey,
    /// Short action names, each with its permission key.
    #[schema(value_type = BTreeMap<String, String>)]
    pub aliases: BTreeMap<String, PermissionKey>,
}

/// The permissions of the catalog that match the filters: `items` with `shape=flat`, `tree` with `shape=tree`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Permissions {
    /// One page of permissions, in byte order of their keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub items: Option<Vec<Permission>>,
    /// The cursor of the next page, to be sent as `cursor`. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// All matching permissions, by namespace and resource.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tree: Option<Vec<NamespaceNode>>,
    /// All object types of the catalog, in order of registration.
    pub object_types: Vec<ObjectTypeInfo>,
}

/// A namespace with its resources.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NamespaceNode {
    /// The namespace: the first segment of the permission keys.
    pub namespace: String,
    /// The resources of the namespace.
    pub resources: Vec<ResourceNode>,
}

/// A resource with its permissions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ResourceNode {
    /// The resource: the second segment of the permission keys.
    pub resource: String,
    /// The permissions of the resource.
    pub permissions: Vec<Permission>,
}

/// The catalog file: all permissions and object types of a namespace, and an application's roles and revision.
/// Registered permissions that it leaves out become deprecated.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({
    "permissions": [
        {"key": "minecraft.server.read", "description": "See a server", "object_types": ["server"]},
        {"key": "minecraft.server.create", "description": "Create a server", "object_types": ["folder"]},
        {"key": "minecraft.server.manage", "description": "Rename or delete a server", "object_types": ["server"]}
    ],
    "object_types": [
        {"name": "server", "read": "minecraft.server.read", "create": "minecraft.server.create",
         "manage": "minecraft.server.manage", "aliases": {"view": "minecraft.server.read"}}
    ]
}))]
pub struct CatalogDocument {
    /// The namespace. If it is given, it must be the namespace of the path.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub namespace: Option<Namespace>,
    /// A number that an application raises with each change of the file. A file with a lower number changes nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<u32>,
    /// The permissions of the namespace.
    #[serde(default)]
    pub permissions: Vec<CatalogPermission>,
    /// The object types of the namespace.
    #[serde(default)]
    pub object_types: Vec<CatalogObjectType>,
    /// The roles of the application, at most 1,000. A role that is left out stays as it is, unless the file is
    /// applied with `prune`.
    #[serde(
        default,
        skip_serializing_if = "Vec::is_empty",
        deserialize_with = "crate::included_roles::expand"
    )]
    pub roles: Vec<CatalogRole>,
}

/// A role of an application, which is granted on objects. Reading a file expands the roles that a role `includes`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CatalogRole {
    /// The application's name for the role.
    pub slug: Slug,
    /// The display name. Without it, an existing role keeps its name, and a new role shows its slug.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<DisplayName>,
    /// All permissions of the role: at most 1,000 keys and patterns.
    pub permissions: Vec<Pattern>,
}

/// A catalog file as it is saved.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({"file": "namespace: shop\npermissions: [{key: shop.report.read}]\n"}))]
pub struct CatalogFile {
    /// The text of the file, in YAML or JSON. It must have a `namespace`.
    pub file: String,
}

/// A permission to register.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CatalogPermission {
    /// The permission key. Its first segment is the namespace.
    #[schema(value_type = String)]
    pub key: PermissionKey,
    /// What the permission allows, in words. Without it, the key is shown.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "crate::written_text::in_one_line"
    )]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub description: Option<DisplayName>,
    /// The object types that the permission can be granted on. `any` means every type. If the list is empty, the
    /// permission can only be granted platform-wide.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<String>)]
    pub object_types: Vec<ObjectType>,
}

/// An object type to register.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CatalogObjectType {
    /// The name of the type, unique in the installation.
    #[schema(value_type = String)]
    pub name: ObjectType,
    /// Whether objects of the type hold other objects, as folders do. A container type stays a container type.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub container: bool,
    /// The permission needed to read an object of the type.
    #[schema(value_type = String)]
    pub read: PermissionKey,
    /// The permission needed to create an object of the type.
    #[schema(value_type = String)]
    pub create: PermissionKey,
    /// The permission needed to rename or delete an object of the type.
    #[schema(value_type = String)]
    pub manage: PermissionKey,
    /// Short action names, each with its permission key.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = BTreeMap<String, String>)]
    pub aliases: BTreeMap<ActionAlias, PermissionKey>,
}

/// A registered namespace.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CatalogApplied {
    /// The namespace.
    #[schema(value_type = String)]
    pub namespace: Namespace,
    /// The policy version from which the registration is in effect.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
    /// The application's revision afterwards.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub revision: Option<u32>,
    /// Present if nothing was changed, because a higher revision has been applied.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub outdated: bool,
    /// What the file changed or, in a dry run, would change.
    #[serde(default)]
    pub changes: Vec<CatalogChange>,
    /// The slugs of the application's roles that the file does not list, and that still give access. A file without any
    /// role has none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left_over_roles: Vec<String>,
    /// What stays different from the file, and which deprecated permissions a ceiling or deny names, as text for
    /// people.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// One change that a catalog file makes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CatalogChange {
    /// What is changed.
    pub kind: CatalogPart,
    /// The name of the type, the key of the permission, the slug of the role, or the new revision.
    pub name: String,
    /// How it is changed.
    pub change: CatalogChangeKind,
    /// The permissions that a role gains.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub added: Vec<String>,
    /// The permissions that a role loses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub removed: Vec<String>,
}

/// A part of a catalog file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum CatalogPart {
    /// An object type.
    ObjectType,
    /// A permission.
    Permission,
    /// A role.
    Role,
    /// The revision.
    Revision,
}

/// How a part of a catalog is changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum CatalogChangeKind {
    /// The part is new, or a deprecated permission is listed again.
    Created,
    /// The part differs.
    Changed,
    /// The permission can no longer be granted.
    Deprecated,
    /// The role is deleted with its grants, because the file was applied with `prune`.
    Deleted,
}

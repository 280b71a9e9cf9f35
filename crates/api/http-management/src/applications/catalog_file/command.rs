//! Converts a catalog file to its command.

use charter_api_types as dto;
use charter_commands::{ApplyCatalog, ApplyCatalogFile, RoleInFile};
use charter_events::{AliasDefinition, DisplayName, Namespace, ObjectTypeDefinition, PermissionDefinition};
use charter_http_core::problem::Problem;

pub(crate) fn file_command(
    namespace: Namespace,
    document: dto::CatalogDocument,
) -> Result<ApplyCatalogFile, Problem> {
    let permissions = document.permissions.into_iter().map(permission).collect::<Result<_, _>>()?;
    let containers = document.object_types.iter().filter(|object_type| object_type.container);
    let container_types = containers.map(|object_type| object_type.name.clone()).collect();
    let object_types = document.object_types.into_iter().map(object_type).collect();
    Ok(ApplyCatalogFile {
        catalog: ApplyCatalog { namespace, permissions, object_types, container_types },
        revision: document.revision,
        roles: document.roles.into_iter().map(role).collect(),
        prunes_roles: false,
    })
}

fn permission(new: dto::CatalogPermission) -> Result<PermissionDefinition, Problem> {
    let key_as_description = || new.key.as_str().chars().take(128).collect::<String>().parse::<DisplayName>();
    let description = match new.description {
        Some(description) => description,
        None => key_as_description().map_err(|_| Problem::internal())?,
    };
    Ok(PermissionDefinition { key: new.key, description, object_types: new.object_types })
}

fn object_type(new: dto::CatalogObjectType) -> ObjectTypeDefinition {
    let aliases = new.aliases.into_iter().map(|(alias, key)| AliasDefinition { alias, key }).collect();
    ObjectTypeDefinition { name: new.name, read: new.read, create: new.create, manage: new.manage, aliases }
}

fn role(new: dto::CatalogRole) -> RoleInFile {
    RoleInFile { slug: new.slug, name: new.name, permissions: new.permissions }
}

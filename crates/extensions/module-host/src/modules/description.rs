//! Reads what a module says of itself.

use charter_commands::ApplyCatalog;
use charter_events::{AliasDefinition, InvalidName, ObjectTypeDefinition, PermissionDefinition};
use charter_module_protocol::{Description, ObjectType, Permission};

pub(crate) fn catalog(description: &Description) -> Result<ApplyCatalog, InvalidName> {
    Ok(ApplyCatalog {
        namespace: description.name.parse()?,
        permissions: description.permissions.iter().map(permission).collect::<Result<_, _>>()?,
        object_types: description.object_types.iter().map(object_type).collect::<Result<_, _>>()?,
        container_types: Vec::new(),
    })
}

fn permission(given: &Permission) -> Result<PermissionDefinition, InvalidName> {
    Ok(PermissionDefinition {
        key: given.key.parse()?,
        description: given.description.parse()?,
        object_types: given.object_types.iter().map(|name| name.parse()).collect::<Result<_, _>>()?,
    })
}

fn object_type(given: &ObjectType) -> Result<ObjectTypeDefinition, InvalidName> {
    let aliases = given
        .aliases
        .iter()
        .map(|(alias, key)| Ok(AliasDefinition { alias: alias.parse()?, key: key.parse()? }));
    Ok(ObjectTypeDefinition {
        name: given.name.parse()?,
        read: given.read.parse()?,
        create: given.create.parse()?,
        manage: given.manage.parse()?,
        aliases: aliases.collect::<Result<_, InvalidName>>()?,
    })
}

//! The document of a namespace. It is validated as a whole, before any part of it is applied.

use super::container_types::becomes_container;
use crate::{
    Context, Guard,
    refusal::{Code, Refusal},
};
use charter_events::{
    AliasDefinition, Namespace, ObjectType, ObjectTypeDefinition, PermissionDefinition, PermissionKey,
    names::ANY_TYPE,
};
use charter_policy::Policy;
use std::collections::BTreeSet;

/// Registers the permission keys, object types and aliases of one namespace as a whole document. A key that is missing
/// from the document becomes deprecated; types and aliases remain. Applying the same document again changes nothing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApplyCatalog {
    /// The namespace that the document describes.
    pub namespace: Namespace,
    /// All permission keys of the namespace.
    pub permissions: Vec<PermissionDefinition>,
    /// The object types of the namespace.
    pub object_types: Vec<ObjectTypeDefinition>,
    /// The names of those object types whose objects hold other objects.
    pub container_types: Vec<ObjectType>,
}

/// Returns the document's permissions in byte order, each with its object types sorted.
pub(super) fn valid_permissions(
    policy: &Policy,
    ctx: &Context<'_>,
    document: &ApplyCatalog,
) -> Result<Vec<PermissionDefinition>, Refusal> {
    let maximum = ctx.limits.namespace_permissions;
    if document.permissions.len() > maximum {
        return Err(Refusal::limit("permissions", "permissions in a namespace", maximum));
    }
    let own: BTreeSet<_> = document.object_types.iter().map(|definition| &definition.name).collect();
    let exists = |name: &ObjectType| {
        name.as_str() == ANY_TYPE || own.contains(name) || policy.object_type(name.as_str()).is_some()
    };
    let mut permissions = document.permissions.clone();
    for permission in &mut permissions {
        require_in_namespace(ctx, "permissions", &permission.key, &document.namespace)?;
        if permission.object_types.len() > ctx.limits.permission_object_types {
            let maximum = ctx.limits.permission_object_types;
            return Err(Refusal::limit("permissions", "object types of one permission", maximum));
        }
        if let Some(name) = permission.object_types.iter().find(|name| !exists(name)) {
            let detail =
                format!("the catalog has no object type `{name}`, which `{}` applies to", permission.key);
            return Err(Refusal::for_field(Code::UnknownObjectType, "permissions", detail));
        }
        permission.object_types.sort();
        permission.object_types.dedup();
    }
    permissions.sort_by(|a, b| a.key.cmp(&b.key));
    if let Some(twice) = permissions.windows(2).find_map(|pair| match pair {
        [a, b] if a.key == b.key => Some(&a.key),
        _ => None,
    }) {
        return Err(Refusal::for_field(
            Code::Duplicate,
            "permissions",
            format!("permission `{twice}` is listed twice"),
        ));
    }
    Ok(permissions)
}

/// Returns the document's types that are new, gain aliases or become container types, in byte order, with all their
/// aliases.
pub(super) fn valid_types(
    policy: &Policy,
    ctx: &Context<'_>,
    document: &ApplyCatalog,
    permissions: &[PermissionDefinition],
) -> Result<Vec<ObjectTypeDefinition>, Refusal> {
    let maximum = ctx.limits.namespace_object_types;
    if document.object_types.len() > maximum {
        return Err(Refusal::limit("object_types", "object types in a namespace", maximum));
    }
    let mut seen = BTreeSet::new();
    let mut types = Vec::new();
    for definition in &document.object_types {
        if !seen.insert(&definition.name) {
            let detail = format!("object type `{}` is listed twice", definition.name);
            return Err(Refusal::for_field(Code::Duplicate, "object_types", detail));
        }
        validate_type(policy, ctx, &document.namespace, definition, permissions)?;
        let changed = changed_type(policy, ctx, &document.namespace, definition)?;
        let new_container = becomes_container(policy, &definition.name, &document.container_types)?;
        types.extend(changed.or(new_container.cloned()));
    }
    types.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(types)
}

fn validate_type(
    policy: &Policy,
    ctx: &Context<'_>,
    namespace: &Namespace,
    definition: &ObjectTypeDefinition,
    permissions: &[PermissionDefinition],
) -> Result<(), Refusal> {
    if definition.name.as_str() == ANY_TYPE {
        return Err(Refusal::for_field(
            Code::ReservedName,
            "object_types",
            "`any` means every object type: choose another name",
        ));
    }
    if definition.aliases.len() > ctx.limits.type_aliases {
        return Err(Refusal::limit("object_types", "aliases of one object type", ctx.limits.type_aliases));
    }
    let registered = |key: &PermissionKey| {
        permissions.binary_search_by(|permission| permission.key.cmp(key)).is_ok()
            || policy.permission(key.as_str()).is_some()
    };
    let own = [&definition.read, &definition.create, &definition.manage];
    for key in own.into_iter().chain(definition.aliases.iter().map(|alias| &alias.key)) {
        require_in_namespace(ctx, "object_types", key, namespace)?;
        if !registered(key) {
            let detail = format!("the catalog has no permission `{key}`, which `{}` uses", definition.name);
            return Err(Refusal::for_field(Code::UnknownPermission, "object_types", detail));
        }
    }
    if let Some(key) = definition.aliases.iter().find(|alias| is_permission_key(alias.alias.as_str())) {
        let detail = format!(
            "alias `{}` of `{}` looks like a permission key: choose another",
            key.alias, definition.name
        );
        return Err(Refusal::for_field(Code::ReservedName, "object_types", detail));
    }
    let mut aliases = BTreeSet::new();
    match definition.aliases.iter().find(|alias| !aliases.insert(&alias.alias)) {
        Some(twice) => {
            let detail = format!("alias `{}` of `{}` is listed twice", twice.alias, definition.name);
            Err(Refusal::for_field(Code::Duplicate, "object_types", detail))
        }
        None => Ok(()),
    }
}

/// A request that uses such a name means the permission key of that name, not the alias.
fn is_permission_key(alias: &str) -> bool {
    alias.parse::<PermissionKey>().is_ok()
}

fn require_in_namespace(
    ctx: &Context<'_>,
    field: &str,
    key: &PermissionKey,
    namespace: &Namespace,
) -> Result<(), Refusal> {
    ctx.guard(Guard::KeysInNamespace, || {
        if key.is_in(namespace) {
            return Ok(());
        }
        let detail = format!("permission `{key}` does not belong to the namespace `{namespace}`");
        Err(Refusal::for_field(Code::OutsideNamespace, field, detail))
    })
}

/// Returns the type if it is new or gains aliases. Grants and gateways depend on what the keys and aliases of a type
/// mean, so they never change. Aliases that the document leaves out remain.
fn changed_type(
    policy: &Policy,
    ctx: &Context<'_>,
    namespace: &Namespace,
    definition: &ObjectTypeDefinition,
) -> Result<Option<ObjectTypeDefinition>, Refusal> {
    let mut wanted = definition.clone();
    wanted.aliases.sort_by(|a, b| a.alias.cmp(&b.alias));
    let Some(known) = policy.object_type(definition.name.as_str()) else { return Ok(Some(wanted)) };
    let registered = known.definition;
    let other = |alias: &&AliasDefinition| {
        registered.aliases.iter().any(|old| old.alias == alias.alias && old.key != alias.key)
    };
    ctx.guard(Guard::TypesNeverChange, || {
        let conflict =
            |detail: String| Err(Refusal::for_field(Code::AlreadyRegistered, "object_types", detail));
        if known.namespace != namespace {
            let detail = format!(
                "object type `{}` already belongs to the namespace `{}`",
                definition.name, known.namespace
            );
            return conflict(detail);
        }
        let same = registered.read == wanted.read
            && registered.create == wanted.create
            && registered.manage == wanted.manage;
        if !same {
            return conflict(format!(
                "the permissions of object type `{}` can't be changed",
                definition.name
            ));
        }
        match wanted.aliases.iter().find(other) {
            Some(alias) => {
                conflict(format!("alias `{}` of `{}` can't be changed", alias.alias, definition.name))
            }
            None => Ok(()),
        }
    })?;
    let left_out = |old: &&AliasDefinition| !definition.aliases.iter().any(|alias| alias.alias == old.alias);
    wanted.aliases.extend(registered.aliases.iter().filter(left_out).cloned());
    wanted.aliases.sort_by(|a, b| a.alias.cmp(&b.alias));
    if wanted.aliases.len() > ctx.limits.type_aliases {
        return Err(Refusal::limit("object_types", "aliases of one object type", ctx.limits.type_aliases));
    }
    Ok((wanted != *registered).then_some(wanted))
}

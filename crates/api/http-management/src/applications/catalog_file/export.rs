//! Writes the catalog file of a namespace from the policy.

use charter_api_types as dto;
use charter_events::{Namespace, ObjectType, Pattern, PermissionKey, names::ANY_TYPE};
use charter_policy::{Caller, Integration, Policy, RoleView};
use std::collections::BTreeSet;

/// Returns a file that another installation can load. It has the deprecated permissions that its types and roles need.
pub(super) fn loadable(policy: &Policy, namespace: &Namespace) -> dto::CatalogDocument {
    let current = document(policy, namespace);
    let of_types = current.object_types.iter().flat_map(|definition| {
        [&definition.read, &definition.create, &definition.manage]
            .into_iter()
            .chain(definition.aliases.values())
    });
    let of_roles = current.roles.iter().flat_map(|role| &role.permissions);
    let needed: BTreeSet<&str> =
        of_types.map(PermissionKey::as_str).chain(of_roles.map(Pattern::as_str)).collect();
    with_deprecated(policy, namespace, &needed)
}

/// Returns the file without any deprecated permission.
pub(super) fn document(policy: &Policy, namespace: &Namespace) -> dto::CatalogDocument {
    with_deprecated(policy, namespace, &BTreeSet::new())
}

/// Returns the file in a fixed order. An application's types and roles have the names that the application uses.
fn with_deprecated(
    policy: &Policy,
    namespace: &Namespace,
    deprecated: &BTreeSet<&str>,
) -> dto::CatalogDocument {
    let application = policy.integration(namespace.as_str());
    let author = application.map_or(Caller::System, |it| Caller::of(it.service));
    let type_name = |stored: &ObjectType| -> ObjectType {
        policy.type_name_for(&author, stored.as_str()).parse().unwrap_or_else(|_| stored.clone())
    };
    // A deprecated permission may still list a type that has been removed.
    let exists =
        |name: &&ObjectType| name.as_str() == ANY_TYPE || policy.object_type(name.as_str()).is_some();
    let listed = policy
        .permissions_in(namespace)
        .filter(|known| !known.deprecated || deprecated.contains(known.key.as_str()));
    let permissions = listed.map(|known| dto::CatalogPermission {
        key: known.key.clone(),
        description: (known.description.as_str() != known.key.as_str()).then(|| known.description.clone()),
        object_types: known.object_types.iter().filter(exists).map(type_name).collect(),
    });
    let own_types =
        policy.object_types().filter(|known| known.namespace == namespace).map(|it| it.definition);
    let mut object_types: Vec<_> = own_types
        .map(|definition| dto::CatalogObjectType {
            name: type_name(&definition.name),
            container: policy.is_container_type(definition.name.as_str()),
            read: definition.read.clone(),
            create: definition.create.clone(),
            manage: definition.manage.clone(),
            aliases: definition.aliases.iter().map(|it| (it.alias.clone(), it.key.clone())).collect(),
        })
        .collect();
    object_types.sort_by(|one, other| one.name.cmp(&other.name));
    dto::CatalogDocument {
        namespace: Some(namespace.clone()),
        revision: policy.catalog_revision(namespace).filter(|revision| *revision > 0),
        permissions: permissions.collect(),
        object_types,
        roles: application.map(|it| roles(policy, it)).unwrap_or_default(),
    }
}

fn roles(policy: &Policy, application: &Integration) -> Vec<dto::CatalogRole> {
    let own = policy.roles_of_integration(application.service).filter_map(|id| policy.role(id));
    let mut roles: Vec<_> = own.map(|view| role(application, &view)).collect();
    roles.sort_by(|one, other| one.slug.cmp(&other.slug));
    roles
}

pub(super) fn role(application: &Integration, view: &RoleView<'_>) -> dto::CatalogRole {
    let stored = view.slug.as_str();
    let short =
        stored.split_once('.').map(|(_, rest)| rest).filter(|rest| application.stored_slug(rest) == stored);
    dto::CatalogRole {
        slug: short.and_then(|slug| slug.parse().ok()).unwrap_or_else(|| view.slug.clone()),
        name: Some(view.name.clone()),
        permissions: view.permissions.to_vec(),
    }
}

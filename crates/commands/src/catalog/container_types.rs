//! A registered type can become a container type, if that changes no decision. It never ceases to be a container type.

use crate::{Code, Refusal};
use charter_events::{GrantId, Namespace, ObjectId, ObjectType, ObjectTypeDefinition};
use charter_policy::Policy;
use std::collections::BTreeMap;

/// Returns the registered definition of a type, if a catalog file makes that type a container type.
pub(super) fn becomes_container<'p>(
    policy: &'p Policy,
    name: &ObjectType,
    listed_containers: &[ObjectType],
) -> Result<Option<&'p ObjectTypeDefinition>, Refusal> {
    let Some(known) = policy.object_type(name.as_str()) else { return Ok(None) };
    let is_container = policy.is_container_type(name.as_str());
    if is_container == listed_containers.contains(name) {
        return Ok(None);
    }
    if is_container {
        let detail = format!("object type `{name}` is a container type: keep `container: true`");
        return Err(Refusal::for_field(Code::AlreadyRegistered, "object_types", detail));
    }
    if let Some(grant) = grant_that_would_change(policy, known.namespace, name) {
        let detail = format!(
            "object type `{name}` can't become a container type, because the grant {grant} has `child_types`, and \
             would reach other objects: issue that grant without `child_types` first"
        );
        return Err(Refusal::for_field(Code::InUse, "object_types", detail));
    }
    Ok(Some(known.definition))
}

/// Only `child_types` tells containers from other objects. Such a grant counts if an object of the type lies below it.
/// It also counts if it has a permission of the namespace, because it may then reach rows that are not registered.
fn grant_that_would_change(policy: &Policy, namespace: &Namespace, name: &ObjectType) -> Option<GrantId> {
    let mut by_scope = BTreeMap::<ObjectId, GrantId>::new();
    for grant in policy.grants_with_child_types() {
        let content = policy.grant_content(grant.id);
        if policy.permissions_in(namespace).any(|known| content.iter().any(|item| item.matches(known.key))) {
            return Some(grant.id);
        }
        by_scope.extend(grant.scope.object().map(|scope| (scope, grant.id)));
    }
    let objects = policy.objects_of_type(name.as_str(), None).take_while(|_| !by_scope.is_empty());
    objects.flat_map(|object| policy.ancestors(object.id)).find_map(|above| by_scope.get(&above).copied())
}

//! Removes an object type without objects, such as a mistyped one. A catalog file can then register the name again,
//! with other permissions.
//!
//! Refusals: `forbidden` without `core.module.uninstall`; `not_held` unless the caller is an administrator;
//! `foreign_namespace`; `not_found`; `in_use` while a module, an object or another namespace needs the type.

use super::{
    apply::permission_bytes, chunks::chunks, remove_namespace::require_unused_types, require_no_module,
    require_own_namespace,
};
use crate::{CommandEvents, Context, Refusal, command::Decide};
use charter_events::{
    CorePermission, Event, Namespace, ObjectType, ObjectTypesRemoved, PermissionDefinition,
    PermissionsRegistered,
};
use charter_policy::{Policy, RequiredDuration};
use std::collections::BTreeSet;

/// Removes one object type. Its permissions stay, and no longer list the type.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RemoveObjectType {
    /// The namespace that registered the type.
    pub namespace: Namespace,
    /// The type, as the namespace's catalog file writes it.
    pub object_type: ObjectType,
}

impl Decide for RemoveObjectType {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let namespace = &self.namespace;
        require_own_namespace(
            policy,
            ctx,
            namespace,
            CorePermission::ModuleUninstall,
            RequiredDuration::Now,
        )?;
        require_no_module(policy, ctx, namespace)?;
        let written = self.object_type.as_str();
        let known = policy.type_with_long_name(namespace, written).or_else(|| policy.object_type(written));
        let own = known.filter(|known| known.namespace == namespace);
        let name = &own.ok_or_else(|| Refusal::not_found("object_type"))?.definition.name;
        require_unused_types(policy, namespace, &BTreeSet::from([name]))?;

        let mut events: Vec<Event> = Vec::new();
        for permissions in chunks(permissions_without(policy, namespace, name), permission_bytes) {
            events.push(
                PermissionsRegistered { namespace: namespace.clone(), revision: None, permissions }.into(),
            );
        }
        events.push(ObjectTypesRemoved { namespace: namespace.clone(), types: vec![name.clone()] }.into());
        Ok(CommandEvents::new(events))
    }
}

/// Returns the current permissions that list a type, without that type.
fn permissions_without(
    policy: &Policy,
    namespace: &Namespace,
    name: &ObjectType,
) -> Vec<PermissionDefinition> {
    let current = policy.permissions_in(namespace).filter(|known| !known.deprecated);
    current
        .filter(|known| known.object_types.contains(name))
        .map(|known| PermissionDefinition {
            key: known.key.clone(),
            description: known.description.clone(),
            object_types: known.object_types.iter().filter(|listed| *listed != name).cloned().collect(),
        })
        .collect()
}

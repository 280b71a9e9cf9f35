//! Registers the permission keys, object types and aliases of one namespace as a whole document.
//!
//! Refusals: `forbidden` without `core.module.install`; `not_held` unless the caller is the module itself or an
//! administrator; `foreign_namespace`; `outside_namespace`; `duplicate`; `unknown_permission` and `unknown_object_type`
//! for names that are neither in the document nor in the catalog; `already_registered` for a type of another namespace
//! or one whose meaning would change; `reserved_name`; `limit_exceeded`; `in_use` if a module owns the namespace,
//! or if a grant keeps a type from becoming a container type.

use super::{
    chunks::chunks,
    document::{self, ApplyCatalog},
    require_no_module, require_own_namespace,
};
use crate::{CommandEvents, Context, command::Decide, refusal::Refusal};
use charter_events::{
    ContainerTypesRegistered, CorePermission, Event, ObjectTypeDefinition, ObjectTypesRegistered,
    PermissionDefinition, PermissionKey, PermissionsDeprecated, PermissionsRegistered,
};
use charter_policy::{Policy, RequiredDuration};

impl Decide for ApplyCatalog {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_own_namespace(
            policy,
            ctx,
            &self.namespace,
            CorePermission::ModuleInstall,
            RequiredDuration::Until(None),
        )?;
        require_no_module(policy, ctx, &self.namespace)?;
        let events = match policy.integration(self.namespace.as_str()) {
            Some(_) => self.with_stored_types(policy).events(policy, ctx)?,
            None => self.events(policy, ctx)?,
        };
        Ok(CommandEvents::new(events))
    }
}

impl ApplyCatalog {
    /// Validates the document, and returns the events that register it.
    pub(crate) fn events(&self, policy: &Policy, ctx: &Context<'_>) -> Result<Vec<Event>, Refusal> {
        let permissions = document::valid_permissions(policy, ctx, self)?;
        let types = document::valid_types(policy, ctx, self, &permissions)?;
        let mut events: Vec<Event> = Vec::new();
        let (containers, others): (Vec<_>, Vec<_>) =
            types.into_iter().partition(|definition| self.container_types.contains(&definition.name));
        for types in chunks(others, type_bytes) {
            events.push(ObjectTypesRegistered { namespace: self.namespace.clone(), types }.into());
        }
        // Container types have their own event type, so that a reader which does not know them stops.
        for types in chunks(containers, type_bytes) {
            events.push(ContainerTypesRegistered { namespace: self.namespace.clone(), types }.into());
        }
        let missing_keys = self.missing_keys(policy, &permissions);
        let new: Vec<_> =
            permissions.into_iter().filter(|permission| is_new_or_changed(policy, permission)).collect();
        for permissions in chunks(new, permission_bytes) {
            let namespace = self.namespace.clone();
            events.push(PermissionsRegistered { namespace, revision: None, permissions }.into());
        }
        for keys in chunks(missing_keys, |key| key.as_str().len() + 3) {
            events.push(PermissionsDeprecated { namespace: self.namespace.clone(), keys }.into());
        }
        Ok(events)
    }

    /// The active keys of the namespace that the document no longer contains.
    fn missing_keys(&self, policy: &Policy, named: &[PermissionDefinition]) -> Vec<PermissionKey> {
        let known = policy.permissions().filter(|known| known.namespace == self.namespace.as_str());
        known
            .filter(|known| !known.deprecated)
            .filter(|known| named.binary_search_by(|permission| permission.key.cmp(known.key)).is_err())
            .map(|known| known.key.clone())
            .collect()
    }
}

fn is_new_or_changed(policy: &Policy, permission: &PermissionDefinition) -> bool {
    policy.permission(permission.key.as_str()).is_none_or(|known| {
        known.deprecated
            || *known.description != permission.description
            || known.object_types != permission.object_types
    })
}

/// Returns at least the size of the definition in an event payload, apart from escapes.
pub(super) fn permission_bytes(permission: &PermissionDefinition) -> usize {
    let types: usize = permission.object_types.iter().map(|name| name.as_str().len() + 3).sum();
    permission.key.as_str().len() + permission.description.as_str().len() + types + 64
}

fn type_bytes(definition: &ObjectTypeDefinition) -> usize {
    let key = |key: &PermissionKey| key.as_str().len() + 16;
    let aliases: usize =
        definition.aliases.iter().map(|alias| alias.alias.as_str().len() + key(&alias.key) + 16).sum();
    let keys = key(&definition.read) + key(&definition.create) + key(&definition.manage);
    definition.name.as_str().len() + keys + aliases + 64
}

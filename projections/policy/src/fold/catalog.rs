//! Applies catalog events. Removing a key changes only the catalog: roles and allow grants lose it by separate events,
//! and denies keep it.

use super::{Fold, FoldResult};
use crate::{FoldError, state::catalog::Registration};
use charter_events::{
    ContainerTypesRegistered, Namespace, ObjectTypeDefinition, ObjectTypesRegistered, ObjectTypesRemoved,
    PermissionsDeprecated, PermissionsRegistered, PermissionsRemoved,
};

impl Fold<'_> {
    pub(super) fn permissions_registered(&mut self, e: &PermissionsRegistered) -> FoldResult {
        for definition in &e.permissions {
            if !definition.key.is_in(&e.namespace) {
                return Err(self.contradiction(&definition.key, "the key belongs to another namespace"));
            }
            let catalog = &mut self.policy.catalog;
            let ix = match catalog.key(definition.key.as_str()) {
                Some(ix) => ix,
                None => {
                    let ix = catalog.intern(&definition.key).ok_or(FoldError::Full("permission"))?;
                    self.policy.roles.key_interned(ix, &definition.key, catalog);
                    ix
                }
            };
            let registration = Registration {
                description: definition.description.clone(),
                object_types: definition.object_types.as_slice().into(),
                deprecated: false,
            };
            self.policy.catalog.set_registration(ix, Some(registration));
        }
        if let Some(revision) = e.revision {
            self.policy.catalog.revisions.insert(e.namespace.clone(), revision);
        }
        Ok(())
    }

    pub(super) fn permissions_deprecated(&mut self, e: &PermissionsDeprecated) -> FoldResult {
        for key in &e.keys {
            let ix = self.registered_key(key)?;
            let facts = self.policy.catalog.facts.get_mut(ix.as_usize());
            if let Some(registration) = facts.and_then(|f| f.as_mut()).and_then(|f| f.registration.as_mut()) {
                registration.deprecated = true;
            }
        }
        Ok(())
    }

    pub(super) fn permissions_removed(&mut self, e: &PermissionsRemoved) -> FoldResult {
        for key in &e.keys {
            if !key.is_in(&e.namespace) {
                return Err(self.contradiction(key, "the key belongs to another namespace"));
            }
            let ix = self.registered_key(key)?;
            self.policy.catalog.set_registration(ix, None);
        }
        Ok(())
    }

    pub(super) fn object_types_registered(&mut self, e: &ObjectTypesRegistered) -> FoldResult {
        for definition in &e.types {
            if self.policy.catalog.container_types.registered.contains(&definition.name) {
                return Err(self.contradiction(&definition.name, "it was registered as a container type"));
            }
            self.register_type(definition, &e.namespace)?;
        }
        Ok(())
    }

    /// A registered type may become a container type.
    pub(super) fn container_types_registered(&mut self, e: &ContainerTypesRegistered) -> FoldResult {
        for definition in &e.types {
            let name = &definition.name;
            self.register_type(definition, &e.namespace)?;
            let catalog = &mut self.policy.catalog;
            let was_container = catalog.container_types.contains(name.as_str());
            catalog.container_types.registered.insert(name.clone());
            if let Some(object_type) = catalog.type_ix(name.as_str()).filter(|_| !was_container) {
                self.policy.objects.make_containers(object_type);
            }
        }
        Ok(())
    }

    fn register_type(&mut self, definition: &ObjectTypeDefinition, namespace: &Namespace) -> FoldResult {
        let name = &definition.name;
        if self.policy.object_type(name.as_str()).is_some_and(|known| known.namespace != namespace) {
            return Err(self.contradiction(name, "the object type belongs to another namespace"));
        }
        self.policy
            .catalog
            .set_type(name, Some((definition.clone(), namespace.clone())))
            .ok_or(FoldError::Full("object type"))?;
        Ok(())
    }

    pub(super) fn object_types_removed(&mut self, e: &ObjectTypesRemoved) -> FoldResult {
        for name in &e.types {
            let policy = &mut *self.policy;
            let existing = policy
                .catalog
                .type_ix(name.as_str())
                .filter(|ix| policy.catalog.type_facts(*ix).is_some_and(|facts| facts.definition.is_some()));
            let Some(ix) = existing else { return Err(self.missing("object type", name)) };
            if policy.objects.of_type(ix).is_some_and(|objects| !objects.is_empty()) {
                return Err(self.contradiction(name, "there are objects of the type"));
            }
            policy.catalog.set_type(name, None);
            policy.catalog.container_types.registered.remove(name);
        }
        Ok(())
    }
}

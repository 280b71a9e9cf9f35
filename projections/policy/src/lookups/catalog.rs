//! Queries for permissions and object types.

use crate::{
    ObjectTypeView, PermissionView, Policy, containers::index::KeyIx, state::catalog::TypeFacts, work,
};
use charter_events::Namespace;

impl Policy {
    /// Returns the permissions of a namespace, ordered by key.
    pub fn permissions_in(&self, namespace: &Namespace) -> impl Iterator<Item = PermissionView<'_>> {
        self.permissions().filter(move |permission| permission.key.is_in(namespace))
    }

    /// Returns the names of the object types of a namespace.
    pub fn object_types_in(
        &self,
        namespace: &Namespace,
    ) -> impl Iterator<Item = &charter_events::ObjectType> {
        self.object_types()
            .filter(move |known| known.namespace == namespace)
            .map(|known| &known.definition.name)
    }

    /// Returns a permission of the catalog.
    #[inline]
    pub fn permission(&self, key: &str) -> Option<PermissionView<'_>> {
        self.permission_view(self.catalog.registered_key(key)?)
    }

    /// Returns all permissions of the catalog in byte order of their keys.
    pub fn permissions(&self) -> impl Iterator<Item = PermissionView<'_>> {
        self.catalog.registered.values().filter_map(|ix| self.permission_view(*ix))
    }

    #[inline]
    fn permission_view(&self, ix: KeyIx) -> Option<PermissionView<'_>> {
        work::count(work::STEPS_OF_VIEW);
        let facts = self.catalog.facts.get(ix.as_usize())?.as_ref()?;
        let registration = facts.registration.as_ref()?;
        Some(PermissionView {
            key: &facts.key,
            description: &registration.description,
            object_types: &registration.object_types,
            deprecated: registration.deprecated,
            namespace: facts.key.namespace(),
            container_types: &self.catalog.container_types,
        })
    }

    /// Returns a registered object type.
    pub fn object_type(&self, name: &str) -> Option<ObjectTypeView<'_>> {
        type_view(self.catalog.type_facts(self.catalog.type_ix(name)?)?)
    }

    /// Returns all registered object types in order of registration.
    pub fn object_types(&self) -> impl Iterator<Item = ObjectTypeView<'_>> {
        self.catalog.types.iter().filter_map(type_view)
    }

    /// Whether objects of a type hold other objects, as folders do. The name is the type's stored name.
    pub fn is_container_type(&self, name: &str) -> bool {
        self.catalog.container_types.contains(name)
    }

    /// Returns the types whose objects hold other objects, `folder` included, in order of registration.
    pub fn container_types(&self) -> impl Iterator<Item = ObjectTypeView<'_>> {
        self.object_types().filter(|known| self.is_container_type(known.definition.name.as_str()))
    }

    /// Returns the revision of the build that last registered a namespace's keys, if it had one.
    pub fn catalog_revision(&self, namespace: &Namespace) -> Option<u32> {
        self.catalog.revisions.get(namespace).copied()
    }
}

fn type_view(facts: &TypeFacts) -> Option<ObjectTypeView<'_>> {
    let (definition, namespace) = facts.definition.as_ref()?;
    Some(ObjectTypeView { definition, namespace })
}

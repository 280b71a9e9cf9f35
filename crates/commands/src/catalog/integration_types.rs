//! Gives an integration's types their long names, where other namespaces have taken the short ones.

use super::ApplyCatalog;
use charter_events::ObjectType;
use charter_policy::{Policy, long_type_name};

impl ApplyCatalog {
    /// Returns the document of an integration with its types named as they are stored.
    pub(crate) fn with_stored_types(&self, policy: &Policy) -> Self {
        let mut stored = self.clone();
        let defined = stored.object_types.iter_mut().map(|definition| &mut definition.name);
        let applied_to = stored.permissions.iter_mut().flat_map(|permission| &mut permission.object_types);
        for name in defined.chain(applied_to).chain(&mut stored.container_types) {
            if let Some(long_name) = self.long_name_of(policy, name) {
                *name = long_name;
            }
        }
        stored
    }

    /// A type keeps its long name when the short name becomes free, because its objects are stored under the long one.
    fn long_name_of(&self, policy: &Policy, name: &ObjectType) -> Option<ObjectType> {
        if let Some(known) = policy.type_with_long_name(&self.namespace, name.as_str()) {
            return Some(known.definition.name.clone());
        }
        let is_taken =
            policy.object_type(name.as_str()).is_some_and(|known| *known.namespace != self.namespace);
        let is_defined_here = || self.object_types.iter().any(|definition| definition.name == *name);
        if is_taken && !name.is_folder() && is_defined_here() {
            return long_type_name(&self.namespace, name.as_str());
        }
        None
    }
}

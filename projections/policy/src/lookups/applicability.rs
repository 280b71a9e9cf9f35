//! Whether a permission means something on an object. Decisions don't depend on it; lists and messages do.

use crate::{DiffRow, DiffScope, PermissionView, Policy};
use charter_events::{ObjectType, PermissionKey, Scope, names::ANY_TYPE};

impl PermissionView<'_> {
    /// Returns whether the permission can be granted on objects of a type. A container may hold any type.
    pub fn applies_to_type(&self, object_type: &ObjectType) -> bool {
        self.object_types.iter().any(|listed| listed == object_type || listed.as_str() == ANY_TYPE)
            || (self.container_types.contains(object_type.as_str()) && !self.object_types.is_empty())
    }

    /// Returns whether the permission lists a type, other than by `any`. `folder` stands for every container type.
    pub fn lists_type(&self, object_type: &ObjectType) -> bool {
        let is_container = self.container_types.contains(object_type.as_str());
        self.object_types.iter().any(|listed| listed == object_type || (is_container && listed.is_folder()))
    }
}

impl Policy {
    /// Returns whether a permission means something on a scope. Every permission does platform-wide.
    pub fn permission_applies(&self, key: &PermissionKey, scope: Scope) -> bool {
        let Scope::Object(id) = scope else { return true };
        let known = self.permission(key.as_str()).zip(self.type_of_object(id));
        known.is_none_or(|(permission, object_type)| permission.applies_to_type(object_type))
    }
}

impl DiffRow {
    /// Returns whether the permission means something on the scope, in a policy that has both.
    pub fn applies(&self, before: &Policy, after: &Policy) -> bool {
        let DiffScope::At(scope) = self.scope else { return true };
        let knows_both = |policy: &&Policy| {
            policy.permission(self.key.as_str()).is_some()
                && !matches!(scope, Scope::Object(id) if policy.object(id).is_none())
        };
        [before, after]
            .into_iter()
            .filter(knows_both)
            .any(|policy| policy.permission_applies(&self.key, scope))
    }
}

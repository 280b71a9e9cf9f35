//! Where a declaration means something else in the dialect of the released Puppet module.

use super::entries::entries_of;
use charter_acl::{Declaration, Dialect, Effect, Ensure, Permission};
use charter_security_descriptor::{Descriptor, ObjectKind, Sid};

/// Names the first part of a declaration in which the two dialects differ, on an object with this descriptor.
pub(super) fn difference(declaration: &Declaration, kind: ObjectKind, before: &Descriptor) -> Option<String> {
    if declaration.ensure == Ensure::Absent {
        // Each dialect has its own word for that.
        return None;
    }
    let permissions = &declaration.permissions;
    let differs = |permission: &&Permission| {
        let entries = |dialect| entries_of(permission, Sid::EVERYONE, kind, dialect);
        entries(Dialect::Arm16) != entries(Dialect::PuppetlabsAcl)
    };
    if let Some(permission) = permissions.iter().find(differs) {
        return Some(format!("the rights of `{permission}`"));
    }
    if !permissions.is_sorted_by_key(|permission| permission.effect == Effect::Allow) {
        return Some("the order of allows and denies".to_owned());
    }
    let inherits_something = before.entries().into_iter().flatten().any(|ace| ace.is_inherited());
    let turns_off = declaration.inherit_parent_permissions == Some(false) && !before.is_protected();
    (turns_off && inherits_something && !declaration.purge)
        .then(|| "whether the inherited entries stay when inheritance is turned off".to_owned())
}

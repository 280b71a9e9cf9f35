//! Ceilings: limits that no grant overrides.

use crate::{CeilingId, GroupId, PermissionKey, Scope, Slug, UserId, registry::payload};

payload! {
    /// A ceiling was created, or got new terms.
    CeilingSet {
        /// The ceiling.
        ceiling: CeilingId,
        /// Its name, which is unique on its scope.
        slug: Slug,
        /// The platform or the folder that it limits, whatever inherits there. It never changes.
        scope: Scope,
        /// The permissions that it caps. Without this member it caps all permissions.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        permissions: Option<Vec<PermissionKey>>,
        /// The groups whose members it binds. Without this member it binds everyone.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        binds: Option<Vec<GroupId>>,
        /// The groups whose members it does not cap, even if it binds them.
        excepts: Vec<GroupId>,
        /// The service of the integration that made it, if an integration did.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        integration: Option<UserId>,
    }
}

payload! {
    /// A ceiling was removed.
    CeilingRemoved {
        /// The ceiling.
        ceiling: CeilingId,
    }
}

//! Roles: named, reusable sets of permissions.

use crate::{
    access::RoleScope,
    ids::RoleId,
    key::Pattern,
    names::{DisplayName, Slug},
    registry::payload,
};
use serde::{Deserialize, Serialize};

/// The roles that every installation has from the start.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum SeededRole {
    /// All permissions on the whole platform. Protected: it can't be changed or deleted.
    Administrator,
    /// All permissions on an object. Protected, and only assigned by creating or receiving an object.
    Owner,
    /// Permissions to read. It can be changed.
    Viewer,
    /// Permissions for daily work. It can be changed.
    Operator,
}

impl SeededRole {
    /// Returns the text that JSON and tables have for it.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Administrator => "administrator",
            Self::Owner => "owner",
            Self::Viewer => "viewer",
            Self::Operator => "operator",
        }
    }
}

impl SeededRole {
    /// Whether the role can neither be edited, renamed nor deleted.
    pub const fn is_protected(self) -> bool {
        matches!(self, Self::Administrator | Self::Owner)
    }
}

payload! {
    /// A role was created.
    RoleCreated {
        /// The id.
        role: RoleId,
        /// The unique name for lookups. It never changes.
        slug: Slug,
        /// The display name.
        name: DisplayName,
        /// The scopes it may be granted on. They never change.
        scope: RoleScope,
        /// The role's permissions, sorted, without duplicates.
        permissions: Vec<Pattern>,
        /// Which initial role it is, if it is one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        seeded: Option<SeededRole>,
    }
}

payload! {
    /// A role got another display name.
    RoleRenamed {
        /// The role.
        role: RoleId,
        /// The new display name.
        name: DisplayName,
    }
}

payload! {
    /// A role's permissions changed.
    RolePermissionsChanged {
        /// The role.
        role: RoleId,
        /// The patterns that were added, sorted. None of them was in the role before.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        added: Vec<Pattern>,
        /// The patterns that were removed, sorted. All of them were in the role before.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        removed: Vec<Pattern>,
    }
}

payload! {
    /// A role was deleted. Separate events of the same command end its grants.
    RoleDeleted {
        /// The role.
        role: RoleId,
    }
}

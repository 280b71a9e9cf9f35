//! The parts of a grant: its subject, permissions, scope, effect and reach.

use crate::{
    ids::{GroupId, ObjectId, RoleId, UserId},
    key::PermissionKey,
};
use serde::{Deserialize, Serialize};

/// The user or group that a grant is for. Agents, modules and runtimes are never subjects.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(tag = "kind", content = "id", rename_all = "snake_case")]
pub enum Subject {
    /// One user.
    User(UserId),
    /// Every member of a group.
    Group(GroupId),
}

/// Where a grant applies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(tag = "kind", content = "id", rename_all = "snake_case")]
pub enum Scope {
    /// The whole platform.
    Global,
    /// One object. On a folder, the grant's reach decides which objects below it are included.
    Object(ObjectId),
}

impl Scope {
    /// Returns the object, unless the scope is the platform.
    pub const fn object(self) -> Option<ObjectId> {
        match self {
            Self::Global => None,
            Self::Object(object) => Some(object),
        }
    }
}

/// The permissions of a grant: either a role, or a list of keys.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum Content {
    /// The role's permissions, including later changes.
    Role(RoleId),
    /// These keys: at least one, sorted, without duplicates.
    Keys(Vec<PermissionKey>),
}

/// Whether a grant allows or denies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, Default)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum Effect {
    /// Allows.
    #[default]
    Allow,
    /// Denies. Only for keys, not for roles.
    Deny,
}

impl Effect {
    /// Returns the text that JSON and tables have for it.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Allow => "allow",
            Self::Deny => "deny",
        }
    }
}

/// Which levels a grant on a folder applies to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, Default)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum Affects {
    /// The folder and everything below it.
    #[default]
    All,
    /// Only the folder.
    SelfOnly,
    /// Everything below the folder, but not the folder itself.
    ChildrenOnly,
    /// The folder and the objects directly in it.
    SelfAndDirectChildren,
    /// Only the objects directly in the folder.
    DirectChildrenOnly,
}

impl Affects {
    /// Returns the text that JSON and tables have for it.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::All => "all",
            Self::SelfOnly => "self_only",
            Self::ChildrenOnly => "children_only",
            Self::SelfAndDirectChildren => "self_and_direct_children",
            Self::DirectChildrenOnly => "direct_children_only",
        }
    }
}

/// Which objects below the folder a grant applies to. It does not affect the folder itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, Default)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum ChildTypes {
    /// Folders and other objects.
    #[default]
    All,
    /// Only objects that are not folders.
    Objects,
    /// Only folders.
    Containers,
}

impl ChildTypes {
    /// Returns the text that JSON and tables have for it.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::All => "all",
            Self::Objects => "objects",
            Self::Containers => "containers",
        }
    }
}

/// The reach of a grant: which objects below its folder it applies to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Reach {
    /// How many levels down it reaches.
    pub affects: Affects,
    /// Which kinds of objects it reaches.
    pub child_types: ChildTypes,
}

impl Reach {
    /// The whole subtree. This is the default, and the only reach of a grant that is not on a folder.
    pub const ALL: Self = Self { affects: Affects::All, child_types: ChildTypes::All };

    /// Whether a grant reaches an object `distance` levels below its scope (0 is the scope itself).
    pub const fn reaches(self, distance: usize, is_container: bool) -> bool {
        let by_distance = match (self.affects, distance) {
            (Affects::All | Affects::SelfOnly | Affects::SelfAndDirectChildren, 0) => return true,
            (Affects::ChildrenOnly | Affects::DirectChildrenOnly, 0) => return false,
            (Affects::All | Affects::ChildrenOnly, _) => true,
            (Affects::SelfAndDirectChildren | Affects::DirectChildrenOnly, 1) => true,
            (Affects::SelfAndDirectChildren | Affects::DirectChildrenOnly | Affects::SelfOnly, _) => false,
        };
        by_distance
            && match self.child_types {
                ChildTypes::All => true,
                ChildTypes::Objects => !is_container,
                ChildTypes::Containers => is_container,
            }
    }

    /// Whether the two settings fit together: `self_only` allows no child type.
    pub const fn is_valid(self) -> bool {
        !matches!(self.affects, Affects::SelfOnly) || matches!(self.child_types, ChildTypes::All)
    }
}

/// Where an instance of a role may be assigned.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum RoleScope {
    /// Platform-wide only.
    Global,
    /// On objects only.
    Object,
    /// Both.
    Both,
}

impl RoleScope {
    /// Returns the text that JSON and tables have for it.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Global => "global",
            Self::Object => "object",
            Self::Both => "both",
        }
    }
}

impl RoleScope {
    /// Whether a role with this setting may be granted on a scope.
    pub const fn allows(self, scope: Scope) -> bool {
        matches!(
            (self, scope),
            (Self::Both, _) | (Self::Global, Scope::Global) | (Self::Object, Scope::Object(_))
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reach_matches_the_documented_table() {
        use Affects::*;
        // for each setting, the result at distance 0, 1 and 2; `fit`: it depends on the child type
        let table = [
            (All, ["yes", "fit", "fit"]),
            (SelfOnly, ["yes", "no", "no"]),
            (ChildrenOnly, ["no", "fit", "fit"]),
            (SelfAndDirectChildren, ["yes", "fit", "no"]),
            (DirectChildrenOnly, ["no", "fit", "no"]),
        ];
        for (affects, row) in table {
            for (distance, cell) in row.into_iter().enumerate() {
                for (child_types, folder_fits, object_fits) in [
                    (ChildTypes::All, true, true),
                    (ChildTypes::Objects, false, true),
                    (ChildTypes::Containers, true, false),
                ] {
                    for (is_container, fits) in [(true, folder_fits), (false, object_fits)] {
                        let expected = cell == "yes" || (cell == "fit" && fits);
                        let reach = Reach { affects, child_types };
                        assert_eq!(
                            reach.reaches(distance, is_container),
                            expected,
                            "{reach:?} at {distance}, folder {is_container}"
                        );
                    }
                }
            }
        }
    }
}

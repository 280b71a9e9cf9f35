//! What the files state, with every default filled in.

use serde::{Deserialize, Serialize};
use std::fmt;

/// A position in a file. Lines and columns count characters from 1. The default stands for no file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Location {
    /// The file's name as the user gave it.
    pub file: String,
    /// The number of the line.
    pub line: usize,
    /// The number of the column.
    pub column: usize,
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}", self.file, self.line, self.column)
    }
}

/// Defines an enum whose values are words of the language. The first one is the default.
macro_rules! words {
    ($(#[$doc:meta])* $name:ident { $($(#[$variant_doc:meta])* $variant:ident = $word:literal,)+ }) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum $name { #[default] $($(#[$variant_doc])* $variant,)+ }

        impl $name {
            /// Every value with its word.
            pub const WORDS: &[(&str, Self)] = &[$(($word, Self::$variant)),+];

            /// Returns the word that files use.
            pub const fn as_str(self) -> &'static str {
                match self { $(Self::$variant => $word),+ }
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(self.as_str())
            }
        }
    };
}

words! {
    /// Whose reading applies where the proposal and the released Puppet module differ. The parser deals with their
    /// spellings; what a right means is left to the target.
    Dialect {
        /// Puppet's proposal ARM-16, where `write` includes reading and executing.
        Arm16 = "arm16",
        /// The module `puppetlabs-acl`, where `write` is only writing.
        PuppetlabsAcl = "puppetlabs-acl",
    }
}

words! {
    /// Whether the permissions must exist.
    Ensure {
        /// The permissions must exist.
        Present = "present",
        /// The identities of the permissions must have no explicit entry; see [`Rule::of`](crate::Rule::of).
        Absent = "absent",
    }
}

words! {
    /// The parameter `type` of a permission.
    Effect {
        /// The rights are allowed.
        Allow = "allow",
        /// The rights are denied.
        Deny = "deny",
    }
}

words! {
    /// The levels that a permission on a folder applies to.
    Affects {
        /// The folder and everything below it.
        All = "all",
        /// The folder alone.
        SelfOnly = "self_only",
        /// Everything below the folder.
        ChildrenOnly = "children_only",
        /// The folder and the first level below it.
        SelfAndDirectChildren = "self_and_direct_children",
        /// The first level below the folder.
        DirectChildrenOnly = "direct_children_only",
    }
}

words! {
    /// The kinds of children that inherit a permission. It is `All` with [`Affects::SelfOnly`].
    ChildTypes {
        /// Both kinds.
        All = "all",
        /// Files, and other objects that are not folders.
        Objects = "objects",
        /// Folders.
        Containers = "containers",
    }
}

/// Something that a permission allows or denies. A target refuses the kinds that mean nothing to it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Right {
    /// Everything, including changes of permissions and of the owner.
    Full,
    /// Writing, reading, executing and deleting.
    Modify,
    /// Writing; see [`Dialect`].
    Write,
    Read,
    Execute,
    /// Listing the children of a folder.
    List,
    /// A Windows access mask: `0x10000`, or `mask_specific` with `mask`.
    Mask(u32),
    /// A role of Charter: `'role:game-operator'`.
    Role(String),
    /// A permission key or pattern of Charter: `'minecraft.server.restart'`.
    Key(String),
}

impl Right {
    /// The rights that have a word.
    pub const NAMED: [Self; 6] =
        [Self::Full, Self::Modify, Self::Write, Self::Read, Self::Execute, Self::List];
}

impl fmt::Display for Right {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Full => f.write_str("full"),
            Self::Modify => f.write_str("modify"),
            Self::Write => f.write_str("write"),
            Self::Read => f.write_str("read"),
            Self::Execute => f.write_str("execute"),
            Self::List => f.write_str("list"),
            Self::Mask(mask) => write!(f, "{mask:#x}"),
            Self::Role(role) => write!(f, "role:{role}"),
            Self::Key(key) => f.write_str(key),
        }
    }
}

/// One element of `permissions`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Permission {
    /// The user or group as it is written. The target resolves it.
    pub identity: String,
    /// The rights, sorted and distinct. The list can only be empty with [`Ensure::Absent`].
    pub rights: Vec<Right>,
    /// Whether the rights are allowed or denied.
    pub effect: Effect,
    /// The levels it applies to.
    pub affects: Affects,
    /// The kinds of children it applies to.
    pub child_types: ChildTypes,
    /// Where it begins in its file.
    pub location: Location,
}

impl fmt::Display for Permission {
    /// Writes the text of a plan: `allow tim read, execute (children_only, objects)`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let rights: Vec<_> = self.rights.iter().map(Right::to_string).collect();
        write!(f, "{} {} {}", self.effect, self.identity, rights.join(", "))?;
        match (self.affects, self.child_types) {
            (Affects::All, ChildTypes::All) => Ok(()),
            (affects, ChildTypes::All) => write!(f, " ({affects})"),
            (affects, child_types) => write!(f, " ({affects}, {child_types})"),
        }
    }
}

/// One `acl { … }`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Declaration {
    /// The name of the declaration, which is unique in its set.
    pub title: String,
    /// The path as it is written. The target resolves it, and refuses two declarations of one path.
    pub target: String,
    /// Whether the permissions must exist.
    pub ensure: Ensure,
    /// Whether other explicit entries are removed. It is never set with [`Ensure::Absent`].
    pub purge: bool,
    /// The permissions in the order of the file. The list is empty if the file leaves them out.
    pub permissions: Vec<Permission>,
    /// The owner. `None` leaves it as it is.
    pub owner: Option<String>,
    /// The primary group on Windows. `None` leaves it as it is.
    pub group: Option<String>,
    /// Whether the path inherits. `None` leaves it as it is.
    pub inherit_parent_permissions: Option<bool>,
    /// The dialect of its file.
    pub dialect: Dialect,
    /// Whether its file names the dialect. Otherwise its author may have meant the other one.
    pub is_dialect_stated: bool,
    /// Where it begins in its file.
    pub location: Location,
}

impl Declaration {
    /// Returns the inheritance that it has if its file states none. Removing entries, or naming only an owner, must not
    /// open a protected path. The Puppet module does so with an owner.
    pub(crate) fn default_inheritance(&self) -> Option<bool> {
        let is_about_the_list =
            self.purge || !self.permissions.is_empty() || self.dialect == Dialect::PuppetlabsAcl;
        (self.ensure == Ensure::Present && is_about_the_list).then_some(true)
    }
}

/// All declarations that are applied together.
///
/// A target remembers the entries of each set by its name. An entry that the set had and no longer declares is removed,
/// also on a path that it no longer names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Set {
    /// The set's name: 1 to 40 lower-case letters, digits and hyphens, so it is safe in a file name.
    pub name: String,
    /// The declarations in the order of the files. The target puts parents first.
    pub declarations: Vec<Declaration>,
}

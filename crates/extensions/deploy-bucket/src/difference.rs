//! What differs between two versions: classes, rules, and the names of values.

use crate::format::{
    access::AccessRule,
    manifest::Manifest,
    names::{ClassName, Digest},
    values::Values,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

/// One difference. `Display` writes it as a line for people.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Difference {
    /// A class is new, with this rule.
    ClassAdded(ClassName, AccessRule),
    /// A class is gone, which had this rule.
    ClassRemoved(ClassName, AccessRule),
    /// A class has another component: the one before, and the one after.
    CodeChanged(ClassName, Digest, Digest),
    /// A class has another rule: the one before, and the one after.
    AccessChanged(ClassName, AccessRule, AccessRule),
    /// A class has a new value of this name.
    ValueAdded(ClassName, String),
    /// The value of this name is another one.
    ValueChanged(ClassName, String),
    /// The value of this name is gone.
    ValueRemoved(ClassName, String),
}

/// A version as far as a comparison needs it. `values` may leave out classes whose values are equal on both sides.
#[derive(Clone, Copy)]
pub(crate) struct Side<'a> {
    pub(crate) manifest: &'a Manifest,
    pub(crate) values: &'a BTreeMap<ClassName, Values>,
}

impl Difference {
    /// Returns whether a class that both versions have admits a request that it refused before.
    pub fn reopens(&self) -> bool {
        matches!(self, Self::AccessChanged(_, before, after) if after.is_more_open_than(before))
    }

    /// Returns whether a rollback with this difference admits a request that was refused before. A class that it brings
    /// back counts too, because no flag names it or its rule.
    pub fn reopens_in_rollback(&self) -> bool {
        self.reopens() || matches!(self, Self::ClassAdded(_, rule) if *rule != AccessRule::Internal)
    }

    pub(crate) fn is_about_value(&self) -> bool {
        matches!(self, Self::ValueAdded(..) | Self::ValueChanged(..) | Self::ValueRemoved(..))
    }

    pub(crate) fn between(before: Side<'_>, after: Side<'_>) -> Vec<Self> {
        let names: BTreeSet<_> =
            before.manifest.classes.keys().chain(after.manifest.classes.keys()).collect();
        let mut all = Vec::new();
        let none = Values::default();
        for name in names {
            match (before.manifest.classes.get(name).cloned(), after.manifest.classes.get(name).cloned()) {
                (None, Some(new)) => all.push(Self::ClassAdded(name.clone(), new.access)),
                (Some(old), None) => all.push(Self::ClassRemoved(name.clone(), old.access)),
                (Some(old), Some(new)) => {
                    if old.component != new.component {
                        all.push(Self::CodeChanged(name.clone(), old.component, new.component));
                    }
                    if old.access != new.access {
                        all.push(Self::AccessChanged(name.clone(), old.access, new.access));
                    }
                }
                (None, None) => {}
            }
            let [old, new] = [before, after].map(|side| side.values.get(name).unwrap_or(&none));
            for key in old.names().chain(new.names()).collect::<BTreeSet<_>>() {
                let difference = match (old.get(key), new.get(key)) {
                    (old, new) if old == new => continue,
                    (None, _) => Self::ValueAdded,
                    (_, None) => Self::ValueRemoved,
                    _ => Self::ValueChanged,
                };
                all.push(difference(name.clone(), key.to_owned()));
            }
        }
        all
    }
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ClassAdded(class, rule) => write!(f, "class {class}: added, {rule}"),
            Self::ClassRemoved(class, rule) => write!(f, "class {class}: removed, was {rule}"),
            Self::CodeChanged(class, ..) => write!(f, "class {class}: new code"),
            Self::AccessChanged(class, before, after) => write!(f, "access {class}: {before} -> {after}"),
            Self::ValueAdded(class, name) => write!(f, "config {class}: {name} added"),
            Self::ValueChanged(class, name) => write!(f, "config {class}: {name} changed"),
            Self::ValueRemoved(class, name) => write!(f, "config {class}: {name} removed"),
        }
    }
}

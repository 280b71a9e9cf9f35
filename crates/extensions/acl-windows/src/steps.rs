//! What an apply writes, in the form that plans and the journal store.

use crate::{
    path::ObjectPath,
    text::{format_descriptor, parse_descriptor},
};
use charter_acl::Error;
use charter_security_descriptor::{Ace, Acl, Descriptor};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
};

/// The entries that a set manages, by path.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Managed(BTreeMap<ObjectPath, String>);

impl Managed {
    pub(crate) fn paths(&self) -> impl Iterator<Item = &ObjectPath> {
        self.0.keys()
    }

    pub(crate) fn get(&self, path: &ObjectPath) -> Result<Vec<Ace>, Error> {
        let descriptor = self.0.get(path).map(|text| parse_descriptor(text)).transpose();
        Ok(descriptor
            .map_err(Error::Failed)?
            .and_then(|descriptor| descriptor.dacl?.entries)
            .unwrap_or_default())
    }

    /// Adds to the entries of a path.
    pub(crate) fn extend(&mut self, path: &ObjectPath, added: Vec<Ace>) -> Result<(), Error> {
        let mut entries = self.get(path)?;
        entries.extend(added);
        entries.sort();
        entries.dedup();
        if !entries.is_empty() {
            let dacl = Some(Acl { entries: Some(entries), ..Acl::default() });
            let text = format_descriptor(&Descriptor { dacl, ..Descriptor::default() });
            self.0.insert(path.clone(), text.map_err(Error::Failed)?);
        }
        Ok(())
    }

    pub(crate) fn union(&self, other: &Self) -> Result<Self, Error> {
        let mut union = self.clone();
        other.paths().try_for_each(|path| union.extend(path, other.get(path)?))?;
        Ok(union)
    }
}

/// One object. If both descriptors are equal, nothing is written, and the object only has to be in that state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Step {
    pub(crate) path: ObjectPath,
    pub(crate) before: Arc<Descriptor>,
    pub(crate) after: Arc<Descriptor>,
}

impl Step {
    pub(crate) fn is_change(&self) -> bool {
        self.before != self.after
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Steps {
    /// The paths from which inherited entries are passed on.
    pub(crate) roots: Vec<ObjectPath>,
    /// Parents come first.
    #[serde(with = "compact")]
    pub(crate) objects: Vec<Step>,
    pub(crate) managed_before: Managed,
    pub(crate) managed_after: Managed,
}

/// Most objects of a tree share a few descriptors, so each one is stored once, and objects refer to its position.
mod compact {
    use super::*;
    use serde::{Deserializer, Serializer, de, ser};

    #[derive(Default, Serialize, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Stored {
        descriptors: Vec<String>,
        paths: Vec<(ObjectPath, usize, usize)>,
    }

    pub(super) fn serialize<S: Serializer>(steps: &[Step], serializer: S) -> Result<S::Ok, S::Error> {
        let mut stored = Stored::default();
        let mut positions = HashMap::new();
        for step in steps {
            let [before, after] = [&step.before, &step.after].map(|descriptor| {
                if !positions.contains_key(descriptor) {
                    stored.descriptors.push(format_descriptor(descriptor).map_err(ser::Error::custom)?);
                }
                let next = positions.len();
                Ok::<_, S::Error>(*positions.entry(descriptor).or_insert(next))
            });
            stored.paths.push((step.path.clone(), before?, after?));
        }
        stored.serialize(serializer)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Step>, D::Error> {
        let stored = Stored::deserialize(deserializer)?;
        let descriptors = stored.descriptors.iter().map(|text| parse_descriptor(text).map(Arc::new));
        let descriptors: Vec<_> = descriptors.collect::<Result<_, _>>().map_err(de::Error::custom)?;
        let get = |position: usize| {
            descriptors.get(position).cloned().ok_or_else(|| de::Error::custom("a descriptor is missing"))
        };
        let steps = stored.paths.into_iter();
        steps
            .map(|(path, before, after)| Ok(Step { path, before: get(before)?, after: get(after)? }))
            .collect()
    }
}

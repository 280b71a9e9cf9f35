//! The users who are suspended in place of a deny that can't be applied. Only a job for the deny's part changes its
//! entry, and a new process learns the entries again from its first pass.

use crate::part::Part;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Default)]
pub(crate) struct Suspended {
    by_part: BTreeMap<Part, BTreeSet<String>>,
    /// The unknown containers whose rows no job has read yet. `None` until a survey has listed them.
    unread: Option<BTreeSet<Part>>,
}

impl Suspended {
    pub(crate) fn is_empty(&self) -> bool {
        self.by_part.is_empty()
    }

    pub(crate) fn has(&self, user: &str) -> bool {
        self.by_part.values().any(|users| users.contains(user))
    }

    /// Whether the denies in unknown containers were read. Before that, no user may become active again.
    pub(crate) fn is_known(&self) -> bool {
        self.unread.as_ref().is_some_and(BTreeSet::is_empty)
    }

    pub(crate) fn note_unknown_containers(&mut self, ids: &BTreeSet<String>) {
        if !self.is_known() {
            self.unread = Some(ids.iter().cloned().map(Part::Container).collect());
        }
    }

    /// Returns the containers that a pass must visit even if no row names them any more.
    pub(crate) fn containers(&self) -> impl Iterator<Item = &str> {
        self.by_part.keys().filter_map(Part::container)
    }

    /// Returns the users who were added or dropped.
    pub(crate) fn replace(
        &mut self,
        part: &Part,
        mut users: BTreeSet<String>,
        may_drop: bool,
    ) -> BTreeSet<String> {
        let earlier = self.by_part.remove(part).unwrap_or_default();
        if !may_drop {
            users.extend(earlier.iter().cloned());
        }
        let changed = earlier.symmetric_difference(&users).cloned().collect();
        if !users.is_empty() {
            self.by_part.insert(part.clone(), users);
        }
        if let Some(unread) = &mut self.unread {
            unread.remove(part);
        }
        changed
    }
}

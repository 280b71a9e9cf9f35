//! The list filter by its definition: every folder is asked about an imaginary child, and every object is checked.

use super::{Object, Reason, Target, World};
use charter_events::{ObjectId, PermissionKey, Scope, Timestamp, UserId};
use std::collections::BTreeSet;

/// The objects of a type, below a folder or anywhere, on which a user has a permission.
#[derive(Debug, Clone)]
pub struct ListQuestion {
    pub user: UserId,
    pub key: PermissionKey,
    pub object_type: &'static str,
    pub within: Option<ObjectId>,
}

/// A condition on an object's id and folder.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Filter {
    pub all: bool,
    pub top: bool,
    /// The containers of all types.
    pub parents: BTreeSet<ObjectId>,
    pub allow: BTreeSet<ObjectId>,
    pub deny: BTreeSet<ObjectId>,
}

impl Filter {
    /// Whether the condition holds for an object, as a database would evaluate it.
    pub fn selects(&self, object: &Object) -> bool {
        self.all
            || self.allow.contains(&object.id)
            || (self.has_parent_of(object) && !self.deny.contains(&object.id))
    }

    fn has_parent_of(&self, object: &Object) -> bool {
        object.parent.map_or(self.top, |parent| self.parents.contains(&parent))
    }
}

impl World {
    /// Returns the filter for a reader from whom nothing is hidden.
    pub fn list_filter(&self, question: &ListQuestion, now: Timestamp) -> Filter {
        let check = |target: Target| self.check(question.user, &question.key, target, now);
        let everywhere = check(Scope::Global.into());
        if question.within.is_none()
            && everywhere.reason == Reason::Administrator
            && !self.has_capped_wildcard(question.user, &question.key, now)
        {
            return Filter { all: true, ..Filter::default() };
        }
        let is_container = self.is_container_type(question.object_type);
        let folders = self.containers();
        let parents = folders
            .filter(|folder| Some(folder.id) == question.within || self.lies_within(folder, question.within))
            .map(|folder| folder.id)
            .filter(|folder| check(Target::Below { folder: *folder, levels: 1, is_container }).allowed)
            .collect();
        let top = question.within.is_none() && everywhere.allowed;
        let mut filter = Filter { top, parents, ..Filter::default() };
        for object in self.objects_in_question(question) {
            let is_allowed = check(Target::At(object.id)).allowed;
            // A query uses no parent for a row that its table marks as private, so such an object is named too.
            if is_allowed != filter.has_parent_of(object) || (is_allowed && !object.inherits) {
                let exceptions = if is_allowed { &mut filter.allow } else { &mut filter.deny };
                exceptions.insert(object.id);
            }
        }
        filter
    }

    /// Returns the objects that a question is about, allowed or not.
    pub fn objects_in_question(&self, question: &ListQuestion) -> Vec<&Object> {
        let of_type =
            self.objects.iter().filter(|object| object.object_type.as_str() == question.object_type);
        of_type.filter(|object| self.lies_within(object, question.within)).collect()
    }

    fn lies_within(&self, object: &Object, within: Option<ObjectId>) -> bool {
        let parent = self.objects.iter().find(|folder| Some(folder.id) == object.parent);
        object.parent == within || parent.is_some_and(|parent| self.lies_within(parent, within))
    }
}

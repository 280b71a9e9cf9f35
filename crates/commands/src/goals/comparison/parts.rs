//! Divides an application's data into parts, so that each part can be compared separately.
//!
//! Each outermost container of one type is a part, with all that it holds. The application's folder stands for the
//! rest.

use super::{Comparison, Finding, Thing};
use charter_events::{ObjectId, ObjectType, Subject};
use std::collections::BTreeSet;

impl Comparison<'_> {
    /// Returns the parts that hold what an item stands for: an object, or the grants and groups of a user.
    pub fn parts_of(&self, finding: &Finding, split_by: &ObjectType) -> BTreeSet<ObjectId> {
        let policy = self.names.policy;
        let mut places = Vec::new();
        for thing in &finding.things {
            match *thing {
                Thing::Object(object) => places.push(object),
                Thing::User(user) => {
                    places.extend(policy.grants_of(Subject::User(user)).filter_map(|it| it.scope.object()));
                    let home = |group| policy.home_of_group(group).unwrap_or(self.application.folder);
                    places.extend(policy.joined_groups_of(user).map(home));
                }
                _ => {}
            }
        }
        places.into_iter().map(|object| self.part_around(object, split_by)).collect()
    }

    fn part_around(&self, object: ObjectId, split_by: &ObjectType) -> ObjectId {
        let policy = self.names.policy;
        let folder = self.application.folder;
        let upwards = std::iter::once(object).chain(policy.ancestors(object));
        let inside = upwards.take_while(|id| policy.is_below(*id, folder));
        inside.filter(|id| policy.type_of_object(*id) == Some(split_by)).last().unwrap_or(folder)
    }

    /// Returns the objects of the rest, and the containers of the other parts without their content.
    pub(super) fn rest(&self, split_by: &ObjectType) -> Rest {
        let policy = self.names.policy;
        let mut rest = Rest { objects: vec![self.application.folder], parts: Vec::new() };
        let mut next = 0;
        while let Some(&object) = rest.objects.get(next) {
            for child in policy.children(object) {
                let is_part = policy.type_of_object(child) == Some(split_by);
                if is_part { rest.parts.push(child) } else { rest.objects.push(child) }
            }
            next += 1;
        }
        rest
    }
}

/// What a comparison of the application's folder covers if the data is split.
pub(super) struct Rest {
    pub(super) objects: Vec<ObjectId>,
    pub(super) parts: Vec<ObjectId>,
}

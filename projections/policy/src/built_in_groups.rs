//! Built-in groups: their members follow from the accounts, and no event adds or removes one.
//!
//! Such a group can be named at any time, and enters the log with its first grant. From then on the fold keeps its
//! members as those of any group, so that no query has to know the difference.

use crate::Policy;
use charter_events::{GroupId, UserId, UserKind};

/// How the group of all people is named. No slug begins with `@`.
const ALL_PEOPLE: &str = "@people";

/// A built-in group, which may have no grant yet.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct BuiltInGroup {
    /// The group's id.
    pub id: GroupId,
    /// The unique name for look-ups, such as `@people`.
    pub reference: String,
    /// The display name.
    pub name: String,
}

impl Policy {
    /// Returns the built-in group with this id. [`Policy::group`] knows it only from its first grant on.
    pub fn built_in_group(&self, id: GroupId) -> Option<BuiltInGroup> {
        (id == GroupId::ALL_PEOPLE).then(|| BuiltInGroup {
            id,
            reference: ALL_PEOPLE.to_owned(),
            name: "All people".to_owned(),
        })
    }

    /// Returns the built-in group with a name such as `@people`.
    pub(crate) fn built_in_group_named(&self, reference: &str) -> Option<GroupId> {
        (reference == ALL_PEOPLE).then_some(GroupId::ALL_PEOPLE)
    }

    /// Whether a built-in group has entered the log.
    pub fn has_built_in_groups(&self) -> bool {
        self.group_ix(GroupId::ALL_PEOPLE).is_some()
    }

    /// Returns the built-in group that a user belongs to, whether or not it has a grant yet.
    pub fn built_in_group_for(&self, user: UserId) -> Option<GroupId> {
        let account = self.user(user).filter(|account| account.is_active())?;
        (account.kind == UserKind::Person).then_some(GroupId::ALL_PEOPLE)
    }

    /// Returns the groups that a user was added to: all of theirs but the built-in one.
    pub fn joined_groups_of(&self, user: UserId) -> impl Iterator<Item = GroupId> {
        let built_in = self.built_in_group_for(user);
        self.groups_of(user).filter(move |group| Some(*group) != built_in)
    }
}

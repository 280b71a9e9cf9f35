//! Built-in groups: their members follow from the accounts, and no event adds or removes one.
//!
//! The installation has one of all its active persons, and each integration one of all its active users. Such a group
//! can be named at any time, and enters the log with its first use. From then on the fold keeps its members as those of
//! any group, so that no query has to know the difference.

use crate::{Integration, Policy};
use charter_events::{GroupId, UserId, UserKind};

/// How the group of all people is named. No slug begins with `@`.
const ALL_PEOPLE: &str = "@people";
/// How an integration names the group of its users. Others name it `@<integration>.users`.
pub(crate) const OWN_USERS: &str = "@users";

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

impl Integration {
    /// Returns the built-in group of all its active users.
    pub const fn all_users(&self) -> GroupId {
        GroupId::all_users_of(self.service)
    }
}

impl Policy {
    /// Returns the built-in group with this id. [`Policy::group`] knows it only from its first use on.
    pub fn built_in_group(&self, id: GroupId) -> Option<BuiltInGroup> {
        if id == GroupId::ALL_PEOPLE {
            return Some(BuiltInGroup {
                id,
                reference: ALL_PEOPLE.to_owned(),
                name: "All people".to_owned(),
            });
        }
        let integration = &self.integration_of_service(id.service_of_all_users())?.name;
        // Truncate the integration's name, so that the display name stays within its limit of 128 characters.
        let name = format!("All users of {:.100}", integration.as_str());
        Some(BuiltInGroup { id, reference: format!("@{integration}.users"), name })
    }

    /// Returns the built-in group with a name such as `@people` or `@docs.users`.
    pub(crate) fn built_in_group_named(&self, reference: &str) -> Option<GroupId> {
        if reference == ALL_PEOPLE {
            return Some(GroupId::ALL_PEOPLE);
        }
        let name = reference.strip_prefix('@')?.strip_suffix(".users")?;
        self.integration(name).map(Integration::all_users)
    }

    /// Returns the built-in group that a user is in while they are an active person.
    pub fn built_in_group_open_to(&self, user: UserId) -> GroupId {
        self.integration_of_user(user).map_or(GroupId::ALL_PEOPLE, Integration::all_users)
    }

    /// Returns the built-in group that a user belongs to, whether or not it has been used yet.
    pub fn built_in_group_for(&self, user: UserId) -> Option<GroupId> {
        let account = self.user(user).filter(|account| account.is_active())?;
        (account.kind == UserKind::Person).then(|| self.built_in_group_open_to(user))
    }

    /// Returns the groups that a user was added to: all of theirs but the built-in one.
    pub fn joined_groups_of(&self, user: UserId) -> impl Iterator<Item = GroupId> {
        let built_in = self.built_in_group_for(user);
        self.groups_of(user).filter(move |group| Some(*group) != built_in)
    }
}

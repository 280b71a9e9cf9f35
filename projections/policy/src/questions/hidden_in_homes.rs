//! Who may know of the groups and roles of a home.

use crate::{AccessControl, Caller, Policy};
use charter_events::{CorePermission, GroupId, ObjectId, RoleId, Scope, Timestamp};

impl Policy {
    /// Whether a group belongs to a home whose groups the caller may not read. They are answered as if it were missing.
    pub fn is_group_hidden(&self, caller: &Caller, group: GroupId, now: Timestamp) -> bool {
        self.home_of_group(group)
            .is_some_and(|home| !self.has_on_home(caller, CorePermission::GroupRead, home, now))
    }

    /// Whether a role belongs to a home whose roles the caller may not read.
    pub fn is_role_hidden(&self, caller: &Caller, role: RoleId, now: Timestamp) -> bool {
        self.home_of_role(role)
            .is_some_and(|home| !self.has_on_home(caller, CorePermission::RoleRead, home, now))
    }

    fn has_on_home(
        &self,
        caller: &Caller,
        permission: CorePermission,
        home: ObjectId,
        now: Timestamp,
    ) -> bool {
        self.at(now).require(caller, permission.key(), Scope::Object(home)).is_ok()
    }
}

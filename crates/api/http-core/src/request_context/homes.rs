//! What a request may know of the groups and roles of homes, and what a customer's user is not told.

use super::AuthenticatedRequest;
use charter_events::{CorePermission, GroupId, RoleId, Scope, UserId};
use charter_policy::Caller;

impl AuthenticatedRequest {
    /// Whether the caller may read a group and its members: on its home, or else platform-wide.
    pub fn reads_group(&self, group: GroupId) -> bool {
        self.has_core_permission(CorePermission::GroupRead, self.policy.scope_of_group(group))
    }

    /// Whether the caller may name a group. A home's group does not exist for a caller who may not read it.
    pub fn may_name_group(&self, group: GroupId) -> bool {
        self.policy.home_of_group(group).is_none() || self.reads_group(group)
    }

    /// Whether the caller may name a role.
    pub fn may_name_role(&self, role: RoleId) -> bool {
        let home = self.policy.home_of_role(role);
        home.is_none_or(|home| self.has_core_permission(CorePermission::RoleRead, Scope::Object(home)))
    }

    /// Returns the stored slug of a group or role as the caller writes it.
    pub fn slug(&self, stored: &str) -> String {
        self.policy.slug_for(&self.caller, stored)
    }

    /// Whether an integration sends the request for a user.
    pub const fn is_for_user(&self) -> bool {
        matches!(self.caller, Caller::ActingFor { .. })
    }

    /// Whether an integration sends the request for a member of a group that has its home in the integration's folder.
    pub fn is_for_customer(&self) -> bool {
        let is_of_customer = |group| self.reaches(self.policy.scope_of_group(group));
        self.is_for_user() && self.policy.has_homes() && self.policy.groups_of(self.user).any(is_of_customer)
    }

    /// Whether an account runs the installation, and is no user of the application that sent the request.
    pub fn is_staff(&self, user: UserId) -> bool {
        self.integration().is_some_and(|integration| {
            let is_party = user == self.user || user == integration.service || self.is_own_user(user);
            !is_party
                && (!self.policy.may_act_for(integration, user) || self.policy.is_privileged(user, self.now))
        })
    }

    /// Whether a request for a user has to treat another user as unknown, because a ceiling keeps that user out.
    pub fn is_outsider(&self, user: UserId, scope: Scope) -> bool {
        self.is_for_user() && user != self.user && self.policy.is_shut_out(user, scope)
    }
}

//! Finds the roles and permissions that an item names and that Charter does not have, so that a dry run can refuse the
//! item as its repair would.

use super::Comparison;
use crate::{
    Code, Refusal,
    goals::{Goal, GrantGoal},
};
use charter_events::{Content, Pattern, PermissionKey};

impl Comparison<'_> {
    /// Returns the refusal of an item that gives a role which the application does not have.
    pub fn unknown_role(&self, goal: &Goal) -> Option<Refusal> {
        let Content::Role(role) = self.content_to_issue(goal)? else { return None };
        self.names.policy.role(role).is_none().then(|| Refusal::not_found("role"))
    }

    /// Returns the refusal of a grant or a role with a permission that the application can't use.
    pub fn unknown_permission(&self, goal: &Goal) -> Option<Refusal> {
        let keys: Vec<PermissionKey> = match (goal, self.content_to_issue(goal)) {
            (Goal::Role(role), _) => role.permissions.iter().filter_map(Pattern::as_key).collect(),
            (_, Some(Content::Keys(keys))) => keys,
            _ => return None,
        };
        let policy = self.names.policy;
        let is_known = |key: &&PermissionKey| {
            let known = policy.permission(key.as_str());
            known.is_some_and(|known| policy.is_permission_known_to(self.application, &known))
        };
        let unknown = keys.iter().find(|key| !is_known(key))?;
        let detail = format!("the catalog has no permission `{unknown}`");
        Some(Refusal::for_field(Code::UnknownPermission, "keys", detail))
    }

    /// An item whose end has passed issues nothing.
    fn content_to_issue(&self, goal: &Goal) -> Option<Content> {
        let content_of = |grant: &GrantGoal| {
            grant
                .expires_at
                .is_none_or(|end| end > self.names.now)
                .then(|| self.names.issue_of(grant).content)
        };
        match goal {
            Goal::Grant(grant) => content_of(grant),
            Goal::Access(access) if access.role.is_some() => content_of(&access.to_grant()),
            _ => None,
        }
    }
}

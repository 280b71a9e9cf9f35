//! Creates built-in groups, and keeps their members in step with the accounts.

use super::{Fold, FoldResult};
use crate::{
    containers::index::{GroupIx, UserIx},
    state::users::GroupFacts,
};
use charter_events::GroupBuiltInCreated;

impl Fold<'_> {
    pub(super) fn built_in_group_created(&mut self, e: &GroupBuiltInCreated) -> FoldResult {
        let not_built_in = || self.contradiction(&e.group, "no built-in group has this id");
        let reference = self.policy.built_in_group(e.group).ok_or_else(not_built_in)?.reference;
        // Use the group's id as its slug. It can't collide, because other groups may not have slugs that look like ids.
        let slug = e.group.to_string().parse().map_err(|_| not_built_in())?;
        let Some(group) = self.policy.groups.ids.insert(e.group.as_uuid()).map(GroupIx) else {
            return Err(self.already_exists("group", &e.group));
        };
        self.policy.groups.push(Some(GroupFacts {
            slug,
            name: e.name.clone(),
            external_id: None,
            built_in: Some(reference),
            created_by: None,
            changed_at: self.meta.offset,
        }));
        for user in (0..self.policy.users.ids.len() as u32).map(UserIx) {
            if self.policy.built_in_group_for(self.policy.user_id(user)) == Some(e.group) {
                self.policy.set_membership(group, user, true);
            }
        }
        Ok(())
    }

    /// Moves a user into or out of a built-in group, after a change of their status or kind.
    pub(super) fn update_built_in_membership(&mut self, user: UserIx) {
        let policy = &*self.policy;
        let wanted = policy.built_in_group_for(policy.user_id(user)).and_then(|id| policy.group_ix(id));
        let is_built_in =
            |group: &GroupIx| policy.groups.get(*group).is_some_and(|facts| facts.built_in.is_some());
        let present = policy.users.node(user).and_then(|node| node.groups.iter().copied().find(is_built_in));
        if present == wanted {
            return;
        }
        if let Some(group) = present {
            self.policy.set_membership(group, user, false);
            self.touch_group(group);
        }
        if let Some(group) = wanted {
            self.policy.set_membership(group, user, true);
            self.touch_group(group);
        }
    }
}

//! Rows for built-in groups. No event adds or removes their members, so the policy says who they are.

use super::{ApplyResult, Rows, tables::GROUPS, users::Group};
use crate::{column_values::missing, projection::ApplyError};
use charter_events::{GroupBuiltInCreated, GroupMemberAdded, GroupMemberRemoved, UserEvent, UserId};

impl Rows<'_> {
    pub(super) fn built_in_group_created(&mut self, e: &GroupBuiltInCreated) -> ApplyResult {
        let before = self.before;
        let built_in = before.built_in_group(e.group).ok_or_else(|| missing("group", e.group))?;
        let is_member = |user: &UserId| before.built_in_group_for(*user) == Some(e.group);
        let members: Vec<UserId> = before.users().map(|user| user.id).filter(is_member).collect();
        let group = Group {
            id: e.group,
            slug: &built_in.reference,
            name: e.name.as_str(),
            member_count: members.len(),
            changed_at: self.recorded.stored.offset,
            position: before.group_count() as u64,
        };
        self.put(GROUPS, group.row());
        for user in members {
            self.insert_member(e.group, user);
        }
        Ok(())
    }

    /// Moves the user of an event into or out of a built-in group.
    pub(super) fn update_built_in_membership(&mut self, event: UserEvent<'_>) -> ApplyResult {
        let before = self.before;
        let user = event.user();
        let group = before.built_in_group_open_to(user);
        if before.group(group).is_none() {
            return Ok(());
        }
        let mut after = before.clone();
        after
            .apply(&self.recorded.stored.meta(), self.recorded.event)
            .map_err(|fault| ApplyError { why: fault.to_string() })?;
        match (before.is_member(group, user), after.is_member(group, user)) {
            (true, false) => self.member_removed(&GroupMemberRemoved { group, user }),
            (false, true) => self.member_added(&GroupMemberAdded { group, user }),
            (true, true) | (false, false) => Ok(()),
        }
    }
}

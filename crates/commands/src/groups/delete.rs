//! Deletes a group and ends its memberships and grants.
//!
//! Refusals: `forbidden` without `core.group.delete`; `not_found`; `stale`; `not_held` or `outlives_holder` for the
//! content of a grant that the caller does not hold over its reach, for a deny permanently; `too_many_consequences`;
//! `last_administrator`; `in_use` while a ceiling names the group.

use super::find_group;
use crate::{
    CommandEvents, Context, Guard, authorize::require_unchanged, ceilings::guards::require_no_ceiling_naming,
    command::Decide, context::require_event_limit, delegation::require_group_content_held,
    homes::management::require_for_group, refusal::Refusal,
};
use charter_events::{
    CorePermission, EndedBy, Event, GrantEnded, GroupDeleted, GroupId, GroupMemberRemoved, Subject,
};
use charter_policy::{Policy, RequiredDuration};

/// Deletes a group and ends its memberships and grants.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeleteGroup {
    /// The group to delete.
    pub group: GroupId,
}

impl Decide for DeleteGroup {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_for_group(policy, ctx, self.group, CorePermission::GroupDelete)?;
        let group = find_group(policy, self.group)?;
        require_unchanged(ctx, group.changed_at)?;
        ctx.guard(Guard::HoldToDeleteGroup, || {
            require_group_content_held(policy, ctx, group.id, RequiredDuration::Now)
        })?;
        require_no_ceiling_naming(policy, group.id)?;
        let subject = Subject::Group(group.id);
        let consequences = policy.grant_count_of(subject).saturating_add(group.member_count);
        require_event_limit(ctx, consequences.saturating_add(1))?;
        let by = EndedBy::Group(group.id);
        let grants =
            policy.grants_of(subject).map(|grant| GrantEnded { grant: grant.id, by: by.clone() }.into());
        let members =
            policy.members(group.id).map(|user| GroupMemberRemoved { group: group.id, user }.into());
        let mut events: Vec<Event> = grants.chain(members).collect();
        events.push(GroupDeleted { group: group.id }.into());
        Ok(CommandEvents::new(events))
    }
}

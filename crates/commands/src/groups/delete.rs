//! Deletes a group and ends its memberships and grants.
//!
//! Refusals: `forbidden` without `core.group.delete`; `not_found`; `stale`; `not_held` or `outlives_holder` as for
//! removing its members, and for the role of any eligibility that names the group; `too_many_consequences`;
//! `last_administrator`; `in_use` while a ceiling names the group.

use super::{
    find_group,
    removal_guard::{denies_guarding_own_removal, grants_guarding_removal},
};
use crate::{
    CommandEvents, Context, Guard, authorize::require_unchanged, ceilings::guards::require_no_ceiling_naming,
    command::Decide, context::require_event_limit, delegation::require_group_grants_held,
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
            // Count every eligibility, because it ends with its approvers' group, and a laxer one may then apply.
            let eligibilities = policy.potential_grants_of(Subject::Group(group.id));
            let mut grants: Vec<_> = grants_guarding_removal(policy, group.id).chain(eligibilities).collect();
            if ctx.caller.user().is_some_and(|caller| policy.is_member(group.id, caller)) {
                grants.extend(denies_guarding_own_removal(policy, ctx, group.id));
            }
            require_group_grants_held(policy, ctx, grants.into_iter(), RequiredDuration::Now)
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

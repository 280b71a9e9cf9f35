//! Adds a user to a group. Adding a member again changes nothing.
//!
//! Refusals: `forbidden` without `core.group.manage`; `not_found`; `stale`; `invalid_state` for an erased user;
//! `limit_exceeded`; `not_held` or `outlives_holder` for what `addition_guard` asks the caller to hold permanently.

use super::{addition_guard::Addition, find_group};
use crate::{
    CommandEvents, Context, Guard,
    authorize::require_unchanged,
    command::Decide,
    homes::management::require_for_group,
    refusal::{Code, Refusal},
};
use charter_events::{CorePermission, GroupId, GroupMemberAdded, UserId};
use charter_policy::{Policy, UserStatus};

/// Adds a user to a group. Adding a member again changes nothing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AddMember {
    /// The group that gains a member.
    pub group: GroupId,
    /// The user who joins the group.
    pub user: UserId,
}

impl Decide for AddMember {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_for_group(policy, ctx, self.group, CorePermission::GroupManage)?;
        let group = find_group(policy, self.group)?;
        require_unchanged(ctx, group.changed_at)?;
        if policy.is_member(group.id, self.user) {
            return Ok(CommandEvents::unchanged());
        }
        if group.member_count >= ctx.limits.group_members {
            return Err(Refusal::limit("group", "members in a group", ctx.limits.group_members));
        }
        let addition = Addition::new(policy, ctx, group.id, self.user);
        ctx.guard(Guard::HoldToAddMember, || addition.require_grants_held(ctx))?;
        ctx.guard(Guard::HoldToExcept, || addition.require_exceptions_held(ctx))?;
        // Look up the user last, so that a caller who may not add members can't learn which users exist.
        let user = policy.user(self.user).ok_or_else(|| Refusal::not_found("user"))?;
        if user.status == UserStatus::Erased {
            return Err(Refusal::for_field(Code::InvalidState, "user", "this user was deleted"));
        }
        Ok(CommandEvents::single(GroupMemberAdded { group: group.id, user: user.id }))
    }
}

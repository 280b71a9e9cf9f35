//! Adds a user to a group. Adding a member again changes nothing.
//!
//! Refusals: `forbidden` without `core.group.manage`; `not_found`; `stale`; `invalid_state` for an erased user;
//! `limit_exceeded`; `not_held` or `outlives_holder` for the content of any grant of the group that the caller does not
//! permanently hold over its reach. This includes denies and grants that are not active yet, and what the
//! ceilings cap that except the group.

use super::find_group;
use crate::{
    CommandEvents, Context, Guard,
    authorize::require_unchanged,
    command::Decide,
    delegation::{require_capped_held, require_group_content_held},
    homes::management::require_for_group,
    refusal::{Code, Refusal},
};
use charter_events::{CorePermission, GroupId, GroupMemberAdded, UserId};
use charter_policy::{Policy, RequiredDuration, UserStatus};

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
        // The caller must hold the group's permissions permanently, because a membership never expires.
        ctx.guard(Guard::HoldToAddMember, || {
            require_group_content_held(policy, ctx, group.id, RequiredDuration::Until(None))
        })?;
        ctx.guard(Guard::HoldToExcept, || {
            require_capped_held(
                policy,
                ctx,
                policy.ceilings_excepting(group.id),
                "a ceiling excepts this group",
            )
        })?;
        // Look up the user last, so that a caller who may not add members can't learn which users exist.
        let user = policy.user(self.user).ok_or_else(|| Refusal::not_found("user"))?;
        if user.status == UserStatus::Erased {
            return Err(Refusal::for_field(Code::InvalidState, "user", "this user was deleted"));
        }
        Ok(CommandEvents::single(GroupMemberAdded { group: group.id, user: user.id }))
    }
}

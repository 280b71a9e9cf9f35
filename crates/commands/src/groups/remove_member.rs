//! Removes a user from a group. Removing a user who is no member changes nothing.
//!
//! Refusals: `forbidden` without `core.group.manage`, except for users who leave a group without denies; `not_found`;
//! `stale`; `not_held` or `outlives_holder` for the content of a grant of the group that the caller does not hold over
//! its reach, for a deny permanently; `last_administrator`. The directory that provisions the group is asked only about
//! denies: otherwise any user could keep a leaver in the group by sharing something with it.
//!
//! If a ceiling binds the group, every caller must permanently hold what the ceiling caps, also the member themselves.

use super::find_group;
use crate::{
    CommandEvents, Context, Guard,
    authorize::{require_global, require_token_permission, require_unchanged},
    command::Decide,
    delegation::{group_grants_to_check, require_capped_held, require_group_grants_held},
    homes::management::require_for_group,
    refusal::Refusal,
};
use charter_events::{CorePermission, Effect, GroupId, GroupMemberRemoved, Scope, Subject, UserId};
use charter_policy::{Policy, RequiredDuration};

/// Removes a user from a group. Removing a user who is no member changes nothing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RemoveMember {
    /// The group that loses a member.
    pub group: GroupId,
    /// The user who leaves the group.
    pub user: UserId,
}

impl Decide for RemoveMember {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let leaves = self.may_leave(policy, ctx);
        if leaves {
            require_token_permission(ctx, CorePermission::GroupManage.key())?;
        } else {
            require_for_group(policy, ctx, self.group, CorePermission::GroupManage)?;
        }
        let group = find_group(policy, self.group)?;
        require_unchanged(ctx, group.changed_at)?;
        if !policy.is_member(group.id, self.user) {
            let reads_users = require_global(policy, ctx, CorePermission::UserRead).is_ok();
            return match policy.user(self.user) {
                None if reads_users => Err(Refusal::not_found("user")),
                // Answer "unchanged" both for a non-member and for an unknown user, so that a caller who may not read
                // users can't tell whether the user exists.
                Some(_) | None => Ok(CommandEvents::unchanged()),
            };
        }
        if !leaves {
            // The caller must hold what the group gives, but of its eligibilities only the platform-wide ones count.
            // Any owner can make a group eligible on their own object, which must not block the removal of members.
            let subject = Subject::Group(group.id);
            let platform_wide =
                policy.potential_grants_of(subject).filter(|grant| grant.scope == Scope::Global);
            let is_directory = ctx.caller.user().is_some_and(|caller| policy.provisions(caller, group.id));
            let grants = group_grants_to_check(policy, ctx, group.id)
                .chain(platform_wide)
                .filter(|grant| !is_directory || grant.effect == Effect::Deny);
            ctx.guard(Guard::HoldToRemoveMember, || {
                require_group_grants_held(policy, ctx, grants, RequiredDuration::Now)
            })?;
        }
        ctx.guard(Guard::HoldToUnbind, || {
            require_capped_held(policy, ctx, policy.ceilings_binding(group.id), "a ceiling binds this group")
        })?;
        Ok(CommandEvents::single(GroupMemberRemoved { group: group.id, user: self.user }))
    }
}

impl RemoveMember {
    /// Users may leave a group without denies. Leaving a group with a deny would lift that deny.
    fn may_leave(&self, policy: &Policy, ctx: &Context<'_>) -> bool {
        ctx.caller.user() == Some(self.user)
            && policy.is_member(self.group, self.user)
            && !(ctx.is_guard_enabled(Guard::LeaveWithDeny) && self.carries_deny(policy, ctx))
    }

    fn carries_deny(&self, policy: &Policy, ctx: &Context<'_>) -> bool {
        policy
            .grants_of(Subject::Group(self.group))
            .any(|grant| grant.effect == Effect::Deny && !grant.has_ended(ctx.now))
    }
}

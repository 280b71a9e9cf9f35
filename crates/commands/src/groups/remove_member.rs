//! Removes a user from a group. Removing a user who is no member changes nothing.
//!
//! Refusals: `forbidden` without `core.group.manage`, except for users whom leaving frees from no deny; `not_found`;
//! `stale`; `not_held` or `outlives_holder` for what `removal_guard` asks the caller to hold, for a deny permanently;
//! `last_administrator`. The directory that provisions the group is asked only about denies.
//!
//! If a ceiling binds the group, every caller must permanently hold what the ceiling caps, also the member themselves.
//! An application's ceiling on a group that is not its own asks that only of members who remove themselves.

use super::{
    find_group,
    removal_guard::{denies_guarding_own_removal, grants_guarding_removal, require_may_remove_from_home},
};
use crate::{
    CommandEvents, Context, Guard,
    authorize::{require_global, require_token_permission, require_unchanged},
    command::Decide,
    delegation::{content, require_capped_held, require_group_grants_held},
    homes::management::require_for_group,
    refusal::Refusal,
    staging::policy_after,
};
use charter_events::{CorePermission, Effect, GroupId, GroupMemberRemoved, Pattern, Scope, Subject, UserId};
use charter_policy::{Caller, Policy, RequiredDuration};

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
        let leaves = self.may_leave(policy, ctx)?;
        if leaves {
            require_token_permission(ctx, CorePermission::GroupManage.key())?;
        } else {
            require_for_group(policy, ctx, self.group, CorePermission::GroupManage)?;
        }
        let group = find_group(policy, self.group)?;
        require_unchanged(ctx, group.changed_at)?;
        // Judge this for a user who is no member too. An SDK takes "unchanged" as consent, and then gives the user's
        // objects to an heir with the application's own power.
        if let Some(home) = policy.customer_with_members(group.id).filter(|_| !leaves) {
            ctx.guard(Guard::HoldToRemoveFromCustomer, || {
                require_may_remove_from_home(policy, ctx, home, self.user)
            })?;
        }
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
            ctx.guard(Guard::HoldToRemoveMember, || self.require_grants_held(policy, ctx))?;
        }
        ctx.guard(Guard::HoldToUnbind, || self.require_ceilings_held(policy, ctx))?;
        Ok(CommandEvents::single(GroupMemberRemoved { group: group.id, user: self.user }))
    }
}

impl RemoveMember {
    /// Whether the caller is a member who removes themselves. They may name the group even if they can't read it.
    pub(crate) fn is_own_membership(&self, policy: &Policy, caller: &Caller) -> bool {
        caller.user() == Some(self.user) && policy.is_member(self.group, self.user)
    }

    /// Whether the guards ask only what the caller holds now, which is quick. An integration's groups are ruled out
    /// first, because they may have too many grants to scan for a deny.
    pub(crate) fn is_quick_to_judge(&self, policy: &Policy, caller: &Caller) -> bool {
        if policy.integration_of_group(self.group).is_some() || policy.ceiling_keeps_members(self.group) {
            return false;
        }
        if self.is_own_membership(policy, caller) {
            return !policy.is_bound_by_ceiling(self.group)
                && policy.grants_of(Subject::Group(self.group)).all(|grant| grant.effect == Effect::Allow);
        }
        policy.customer_with_members(self.group).is_none()
            && grants_guarding_removal(policy, self.group).all(|grant| grant.effect == Effect::Allow)
    }

    fn may_leave(&self, policy: &Policy, ctx: &Context<'_>) -> Result<bool, Refusal> {
        if !self.is_own_membership(policy, ctx.caller) {
            return Ok(false);
        }
        Ok(!ctx.is_guard_enabled(Guard::LeaveWithDeny) || !self.lifts_deny(policy, ctx)?)
    }

    /// Whether the group denies a permission that leaving does not put under a ceiling instead. A ceiling that already
    /// caps the user does not count, or they could shed a deny for good while a permission is frozen for a day.
    fn lifts_deny(&self, policy: &Policy, ctx: &Context<'_>) -> Result<bool, Refusal> {
        let Self { group, user } = *self;
        let mut denies = policy
            .grants_of(Subject::Group(group))
            .filter(|grant| grant.effect == Effect::Deny && !grant.has_ended(ctx.now));
        if policy.ceilings_excepting(group).next().is_none() {
            return Ok(denies.next().is_some());
        }
        let after = policy_after(policy, &[GroupMemberRemoved { group, user }.into()], ctx)?;
        if policy
            .customer_with_members(group)
            .is_some_and(|home| after.is_shut_out(user, Scope::Object(home)))
        {
            return Ok(false);
        }
        let becomes_capped = |key: &Pattern, scope: Scope| {
            let is_capped_in = |state: &Policy| {
                state.is_wholly_capped(Subject::User(user), std::slice::from_ref(key), scope, ctx.now)
            };
            is_capped_in(&after) && !is_capped_in(policy)
        };
        Ok(denies.any(|deny| !content(policy, &deny).iter().all(|key| becomes_capped(key, deny.scope))))
    }

    fn require_ceilings_held(&self, policy: &Policy, ctx: &Context<'_>) -> Result<(), Refusal> {
        let is_own = self.is_own_membership(policy, ctx.caller);
        if !is_own && !policy.ceiling_keeps_members(self.group) {
            return Ok(());
        }
        let ceilings = policy
            .ceilings_binding(self.group)
            .filter(|ceiling| is_own || !policy.ceiling_trusts_managers(ceiling, self.group));
        require_capped_held(policy, ctx, ceilings, "a ceiling binds this group")
    }

    fn require_grants_held(&self, policy: &Policy, ctx: &Context<'_>) -> Result<(), Refusal> {
        let eligibilities = policy
            .potential_grants_of(Subject::Group(self.group))
            .filter(|grant| grant.scope == Scope::Global);
        let mut grants: Vec<_> = grants_guarding_removal(policy, self.group).chain(eligibilities).collect();
        if ctx.caller.user().is_some_and(|caller| policy.provisions(caller, self.group)) {
            grants.retain(|grant| grant.effect == Effect::Deny);
        }
        if self.is_own_membership(policy, ctx.caller) {
            grants.extend(denies_guarding_own_removal(policy, ctx, self.group));
        }
        require_group_grants_held(policy, ctx, grants.into_iter(), RequiredDuration::Now)
    }
}

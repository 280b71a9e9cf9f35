//! What a caller must hold to take users out of a group.
//!
//! A removal is judged at the group's own scope, which is its home or the platform. Any owner can give the group a
//! grant further down, so counting those grants would let any owner keep a leaver in the group.

use crate::{
    Context, Refusal,
    delegation::{group_grants_to_check, require_grant_held, require_held},
};
use charter_events::{CorePermission, Effect, GroupId, ObjectId, Reach, Scope, Subject, UserId};
use charter_policy::{GrantView, Policy, RequiredDuration};

/// Returns the grants that count for every removal: those at the group's own scope, and administrators' denies.
pub(super) fn grants_guarding_removal(
    policy: &Policy,
    group: GroupId,
) -> impl Iterator<Item = GrantView<'_>> {
    let own_scope = policy.scope_of_group(group);
    let further_down = policy.administrators_denies_to(group).filter(move |deny| deny.scope != own_scope);
    policy.grants_at_for(own_scope, Subject::Group(group)).chain(further_down)
}

/// Returns the other denies of a group. They count only if the caller would free themselves from them.
pub(super) fn denies_guarding_own_removal<'p>(
    policy: &'p Policy,
    ctx: &Context<'_>,
    group: GroupId,
) -> Vec<GrantView<'p>> {
    group_grants_to_check(policy, ctx, group).filter(|grant| policy.deny_trusts_managers(grant)).collect()
}

/// Requires what it takes to remove another user from a home, or from a customer's members. That ends all of the user's
/// access there, so the caller must be able to admit members, and must hold what the user is allowed on the home.
pub(crate) fn require_may_remove_from_home(
    policy: &Policy,
    ctx: &Context<'_>,
    home: ObjectId,
    user: UserId,
) -> Result<(), Refusal> {
    let scope = Scope::Object(home);
    let manage = [CorePermission::GrantManage.into()];
    require_held(policy, ctx, &manage, scope, Reach::ALL, RequiredDuration::Until(None)).map_err(
        |refusal| {
            refusal
                .describe_not_held("to remove a member from this folder, you must be able to share all of it")
        },
    )?;
    let subjects = policy.joined_groups_of(user).map(Subject::Group).chain([Subject::User(user)]);
    let grants = subjects.flat_map(|subject| policy.grants_at_for(scope, subject));
    for allow in grants.filter(|grant| grant.effect == Effect::Allow && !grant.has_ended(ctx.now)) {
        require_grant_held(policy, ctx, &allow, RequiredDuration::Now).map_err(|refusal| {
            refusal.describe_not_held("this user has permissions that you don't have yourself")
        })?;
    }
    Ok(())
}

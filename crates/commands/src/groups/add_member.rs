//! Adds a user to a group. Adding a member again changes nothing.
//!
//! Refusals: `forbidden` without `core.group.manage`; `not_found`; `stale`; `invalid_state` for an erased user;
//! `limit_exceeded`; `not_held` or `outlives_holder` for the content of any grant of the group that the caller does not
//! permanently hold over its reach. This includes denies and grants that are not active yet, and what the
//! ceilings cap that except the group. A home's manager is told which shares they can revoke to get past the refusal.

use super::find_group;
use crate::{
    CommandEvents, Context, Guard,
    authorize::require_unchanged,
    command::Decide,
    delegation::{group_grants_to_check, require_capped_held, require_group_grants_held},
    homes::management::{is_share_below, manages_shares_in, require_for_group},
    refusal::{Code, Refusal},
};
use charter_events::{CorePermission, GrantId, GroupId, GroupMemberAdded, Subject, UserId};
use charter_policy::{GrantView, Policy, RequiredDuration, UserStatus};

/// The most shares that a refusal names.
const NAMED_SHARES_MAX: usize = 20;
/// The caller must hold the group's permissions permanently, because a membership never expires.
const PERMANENT: RequiredDuration = RequiredDuration::Until(None);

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
        ctx.guard(Guard::HoldToAddMember, || self.require_grants_held(policy, ctx))?;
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

impl AddMember {
    fn require_grants_held(&self, policy: &Policy, ctx: &Context<'_>) -> Result<(), Refusal> {
        // Skip an owner's deny to a home's group. The managers can't revoke that deny, so it would freeze the group.
        let is_in_home = policy.home_of_group(self.group).is_some();
        let grants = group_grants_to_check(policy, ctx, self.group)
            .filter(|grant| !(is_in_home && policy.deny_trusts_managers(grant)))
            .chain(policy.potential_grants_of(Subject::Group(self.group)));
        require_group_grants_held(policy, ctx, grants, PERMANENT)
            .map_err(|refusal| naming_shares(refusal, self.blocking_shares(policy, ctx)))
    }

    /// Returns the shares that the caller does not hold, but may revoke as a manager of the group's home. It finds one
    /// more than a refusal names, to know whether there are more.
    fn blocking_shares(&self, policy: &Policy, ctx: &Context<'_>) -> Vec<GrantId> {
        let home = policy.home_of_group(self.group);
        let Some(home) = home.filter(|home| manages_shares_in(policy, ctx.caller, *home, ctx.now)) else {
            return Vec::new();
        };
        let blocks = |share: &GrantView<'_>| {
            require_group_grants_held(policy, ctx, std::iter::once(share.clone()), PERMANENT).is_err()
        };
        let shares = policy.grants_of(Subject::Group(self.group)).filter(|grant| is_share_below(grant, home));
        shares.filter(blocks).map(|share| share.id).take(NAMED_SHARES_MAX + 1).collect()
    }
}

fn naming_shares(refusal: Refusal, mut shares: Vec<GrantId>) -> Refusal {
    let which = match shares.len() {
        0 => return refusal,
        1..=NAMED_SHARES_MAX => "these shares with the group".to_owned(),
        _ => format!("the shares with the group, of which these are the first {NAMED_SHARES_MAX}"),
    };
    shares.truncate(NAMED_SHARES_MAX);
    let ids: Vec<String> = shares.iter().map(ToString::to_string).collect();
    let detail = format!("{}. You can revoke {which}: {}", refusal.detail, ids.join(", "));
    Refusal { detail, grants: shares.into(), ..refusal }
}

//! What a caller must hold to add a user to a group.
//!
//! Sharing with a group trusts the users who manage its members. For the group's own directory and for the managers of
//! its home, an addition is therefore judged at the group's own scope. Otherwise any owner could keep the next member
//! out, by sharing a permission that the managers lack. All other callers hold every grant of the group.

use crate::{
    Code, Context, Refusal,
    delegation::{group_grants_to_check, require_capped_held, require_group_grants_held, require_held},
    homes::management::{is_share_below, manages_shares_in},
    recovery::may_recover_accounts,
};
use charter_events::{CorePermission, GrantId, GroupId, ObjectId, Reach, Scope, Subject, UserId};
use charter_policy::{GrantView, Policy, RequiredDuration};

/// The most shares that a refusal lists.
const LISTED_SHARES_MAX: usize = 20;
/// The caller must hold the group's permissions permanently, because a membership never expires.
const PERMANENT: RequiredDuration = RequiredDuration::Until(None);

/// One addition, with the reason why the group's shares trust the caller.
pub(super) struct Addition<'a> {
    policy: &'a Policy,
    group: GroupId,
    trust: Trust,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Trust {
    None,
    /// The caller provisions the group, and can already get into the accounts of its members.
    Directory,
    /// The caller manages the groups and the grants of the group's home.
    HomeManager,
}

impl<'a> Addition<'a> {
    pub(super) fn new(policy: &'a Policy, ctx: &Context<'_>, group: GroupId, user: UserId) -> Self {
        let is_trusted_directory =
            |caller| policy.provisions(caller, group) && may_recover_accounts(policy, ctx);
        let is_trusted_manager = |caller| {
            policy.home_of_group(group).is_some_and(|home| {
                manages_shares_in(policy, ctx.caller, home, ctx.now) && !is_bound_in(policy, caller, home)
            })
        };
        let trust = match ctx.caller.user().filter(|caller| *caller != user) {
            Some(caller) if is_trusted_directory(caller) => Trust::Directory,
            Some(caller) if is_trusted_manager(caller) => Trust::HomeManager,
            _ => Trust::None,
        };
        Self { policy, group, trust }
    }

    pub(super) fn require_grants_held(&self, ctx: &Context<'_>) -> Result<(), Refusal> {
        let Self { policy, group, trust } = *self;
        let eligibilities: Vec<GrantView<'_>> = match trust {
            Trust::None => policy.potential_grants_of(Subject::Group(group)).collect(),
            Trust::Directory | Trust::HomeManager => {
                policy.potential_grants_guarding_addition(group).collect()
            }
        };
        require_group_grants_held(policy, ctx, self.counted_grants(ctx).chain(eligibilities), PERMANENT)
            .map_err(|refusal| Refusal {
                grants: self.revocable_shares(ctx).into(),
                ..self.with_cause(ctx, refusal)
            })
    }

    /// Names the reason why the group's shares don't trust a manager or a directory, if nothing else is in their way.
    /// Giving them the permissions of today's shares would help only until the next share.
    fn with_cause(&self, ctx: &Context<'_>, refusal: Refusal) -> Refusal {
        let Self { policy, group, trust } = *self;
        let Some(caller) = ctx.caller.user().filter(|_| trust == Trust::None) else { return refusal };
        let home = policy.home_of_group(group);
        let trust = match home {
            Some(_) => Trust::HomeManager,
            None if policy.provisions(caller, group) => Trust::Directory,
            None => return refusal,
        };
        let as_trusted = Self { trust, ..*self };
        let counted = as_trusted.counted_grants(ctx).chain(policy.potential_grants_guarding_addition(group));
        if require_group_grants_held(policy, ctx, counted, RequiredDuration::Now).is_err() {
            return refusal;
        }
        let Some(home) = home else {
            return refusal.advise_not_held(
                "this group has grants on objects, and the directory lacks `core.user.recover`, or a ceiling binds it. \
                 Ask an administrator to change that, or to add the member",
            );
        };
        let manage = [CorePermission::GrantManage.into(), CorePermission::GroupManage.into()];
        match require_held(policy, ctx, &manage, Scope::Object(home), Reach::ALL, PERMANENT) {
            Err(temporary) if temporary.code == Code::OutlivesHolder => temporary,
            _ => refusal.advise_not_held(
                "this group has shares with permissions that you don't have. Ask an administrator, or a manager who \
                 permanently has `core.grant.manage` on the home, is not the new member, and is under no ceiling",
            ),
        }
    }

    pub(super) fn require_exceptions_held(&self, ctx: &Context<'_>) -> Result<(), Refusal> {
        let Self { policy, group, trust } = *self;
        let ceilings = policy
            .ceilings_excepting(group)
            .filter(|ceiling| trust == Trust::None || !policy.ceiling_trusts_managers(ceiling, group));
        require_capped_held(policy, ctx, ceilings, "a ceiling excepts this group")
    }

    fn counted_grants(&self, ctx: &Context<'_>) -> Box<dyn Iterator<Item = GrantView<'a>> + 'a> {
        let Self { policy, group, trust } = *self;
        if trust == Trust::Directory {
            return Box::new(policy.grants_at_for(Scope::Global, Subject::Group(group)));
        }
        let grants = group_grants_to_check(policy, ctx, group);
        let Some(home) = policy.home_of_group(group) else { return grants };
        // An owner's deny to a home's group counts against no caller, because an addition gives nothing through it.
        let trusts_caller = move |grant: &GrantView<'_>| {
            policy.deny_trusts_managers(grant)
                || (trust == Trust::HomeManager
                    && is_share_below(grant, home)
                    && !policy.is_from_administrator_or_application(grant))
        };
        Box::new(grants.filter(move |grant| !trusts_caller(grant)))
    }

    /// Returns the first shares that are in the way, and that the caller may revoke as a manager of the group's home.
    fn revocable_shares(&self, ctx: &Context<'_>) -> Vec<GrantId> {
        let policy = self.policy;
        let home = policy.home_of_group(self.group);
        let Some(home) = home.filter(|home| manages_shares_in(policy, ctx.caller, *home, ctx.now)) else {
            return Vec::new();
        };
        let is_in_the_way = |share: &GrantView<'_>| {
            is_share_below(share, home)
                && require_group_grants_held(policy, ctx, std::iter::once(share.clone()), PERMANENT).is_err()
        };
        self.counted_grants(ctx).filter(is_in_the_way).map(|share| share.id).take(LISTED_SHARES_MAX).collect()
    }
}

/// Whether a ceiling binds a manager through a group. Such a manager could escape the ceiling with a second account. An
/// application's ceiling on a group that is not its own counts only in the homes that the ceiling affects.
fn is_bound_in(policy: &Policy, manager: UserId, home: ObjectId) -> bool {
    let home = Scope::Object(home);
    policy.joined_groups_of(manager).any(|group| {
        policy.ceiling_keeps_members(group)
            || policy
                .ceilings_binding(group)
                .any(|ceiling| policy.is_within(ceiling.scope, home) || policy.is_within(home, ceiling.scope))
    })
}

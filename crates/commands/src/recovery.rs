//! Lets a help desk or a directory with `core.user.recover` help people whose permissions it does not hold. The caller
//! still needs the permission of the command itself, and becomes a keeper as usual.

use crate::{Context, Refusal, delegation::require_holds_all_of_user};
use charter_events::{CorePermission, Pattern, Reach, Scope, UserId, UserKind};
use charter_policy::{Policy, RequiredDuration};

/// Requires what it takes to set another user's address or password, or to be shown their link.
pub(crate) fn require_may_recover(policy: &Policy, ctx: &Context<'_>, user: UserId) -> Result<(), Refusal> {
    if recovery_covers(policy, ctx, user) { Ok(()) } else { require_holds_all_of_user(policy, ctx, user) }
}

/// Requires what it takes to change another user's names. Gateways trust usernames, so `core.user.recover` is enough
/// only for the service that chose the names in the first place.
pub(crate) fn require_may_rename(policy: &Policy, ctx: &Context<'_>, user: UserId) -> Result<(), Refusal> {
    let creating_service =
        policy.account_created_by(user).filter(|id| has_kind(policy, *id, UserKind::Service));
    if creating_service.is_some() && creating_service == ctx.caller.user() {
        return require_may_recover(policy, ctx, user);
    }
    require_holds_all_of_user(policy, ctx, user)
}

/// Whether the caller permanently holds `core.user.recover`, and no ceiling keeps them in a group. They could escape
/// such a ceiling in any account outside that group.
pub(crate) fn may_recover_accounts(policy: &Policy, ctx: &Context<'_>) -> bool {
    let recover = [Pattern::from(CorePermission::UserRecover)];
    let permanently = RequiredDuration::Until(None);
    let is_unbound =
        |caller: UserId| policy.joined_groups_of(caller).all(|group| !policy.ceiling_keeps_members(group));
    policy.require_held(ctx.caller, &recover, Scope::Global, Reach::ALL, permanently, ctx.now).is_ok()
        && ctx.caller.user().is_some_and(is_unbound)
}

fn recovery_covers(policy: &Policy, ctx: &Context<'_>, user: UserId) -> bool {
    may_recover_accounts(policy, ctx)
        && has_kind(policy, user, UserKind::Person)
        && policy.integration_of_user(user).is_none()
        && !policy.is_privileged(user, ctx.now)
}

fn has_kind(policy: &Policy, user: UserId, kind: UserKind) -> bool {
    policy.user(user).is_some_and(|user| user.kind == kind)
}

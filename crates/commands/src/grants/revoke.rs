//! Revokes a grant.
//!
//! Refusals: `not_found` for a grant that does not exist or that the caller may not see; `forbidden` without
//! `core.grant.manage` over its reach; `owner_grant`; `not_held` or `outlives_holder` for content that the caller does
//! not hold over the reach of the grant, for a deny permanently; `last_administrator`. Users may always revoke an allow
//! of their own, and a home's managers may revoke the allows to its groups below it.

use super::require_manage_over;
use crate::{
    CommandEvents, Context, Guard,
    authorize::{require_permission, require_token_permission},
    command::Decide,
    delegation::require_grant_held,
    homes::may_revoke_as_manager,
    refusal::{Class, Code, Refusal},
};
use charter_events::{CorePermission, Effect, GrantId, GrantRevoked, Subject};
use charter_policy::{GrantView, Policy, RequiredDuration};

/// Revokes a grant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RevokeGrant {
    /// The grant to revoke.
    pub grant: GrantId,
}

impl Decide for RevokeGrant {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_token_permission(ctx, CorePermission::GrantManage.key())?;
        let grant = policy.grant(self.grant).ok_or_else(|| Refusal::not_found("grant"))?;
        let is_own_allow = grant.effect == Effect::Allow && is_own_grant(&grant, ctx);
        let is_exempt = is_own_allow || may_revoke_as_manager(policy, ctx.caller, &grant, ctx.now);
        // To lift a deny, the caller must hold its permissions permanently, because access widens permanently. To
        // revoke an allow, holding them now is enough.
        let duration = match grant.effect {
            Effect::Deny if ctx.is_guard_enabled(Guard::HoldPermanentlyToLiftDeny) => {
                RequiredDuration::Until(None)
            }
            Effect::Deny | Effect::Allow => RequiredDuration::Now,
        };
        if !is_exempt {
            require_managed(policy, ctx, &grant, duration)?;
        }
        ctx.guard(Guard::OwnerGrantNotRevocable, || {
            if grant.is_owner_grant {
                let detail = "an owner's grant can't be revoked: transfer or delete the object instead";
                return Err(Refusal::for_field(Code::OwnerGrant, "grant", detail));
            }
            Ok(())
        })?;
        if !is_exempt {
            ctx.guard(Guard::HoldToRevoke, || require_grant_held(policy, ctx, &grant, duration))?;
        }
        Ok(CommandEvents::single(GrantRevoked { grant: grant.id }))
    }
}

/// Requires `core.grant.manage` over the reach of the grant. A grant that the caller may not see is reported as
/// missing.
fn require_managed(
    policy: &Policy,
    ctx: &Context<'_>,
    grant: &GrantView<'_>,
    duration: RequiredDuration,
) -> Result<(), Refusal> {
    match require_manage_over(policy, ctx, grant.scope, grant.reach, duration) {
        Ok(_) => Ok(()),
        Err(refusal) if refusal.code.class() == Class::NotFound => Err(Refusal::not_found("grant")),
        Err(refusal) if refusal.code == Code::Forbidden && !can_see(policy, ctx, grant) => {
            Err(Refusal::not_found("grant"))
        }
        Err(refusal) => Err(refusal),
    }
}

/// A grant is visible to its subject and to callers who may read the grants on its scope.
fn can_see(policy: &Policy, ctx: &Context<'_>, grant: &GrantView<'_>) -> bool {
    let sees = || require_permission(policy, ctx, CorePermission::GrantRead.key(), grant.scope);
    is_own_grant(grant, ctx) || !ctx.is_guard_enabled(Guard::HideExistence) || sees().is_ok()
}

fn is_own_grant(grant: &GrantView<'_>, ctx: &Context<'_>) -> bool {
    ctx.caller.user().map(Subject::User) == Some(grant.subject)
}

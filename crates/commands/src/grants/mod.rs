//! Grants: issue, revoke, and record their expiry. Each command has its own file.

mod expire;
mod issue;
mod revoke;

pub use expire::ExpireGrants;
pub use issue::IssueGrant;
pub use revoke::RevokeGrant;

use crate::{
    Context, Guard,
    advice::ASK_A_LASTING_HOLDER,
    authorize::{can_see, needs_permission, require_token_permission, token_too_narrow},
    refusal::{Code, Refusal},
};
use charter_events::{CorePermission, Pattern, Reach, Scope};
use charter_policy::{ObjectView, Policy, RequiredDuration};

/// Requires `core.grant.manage` over a reach and for a duration. Returns the object if the scope is one.
///
/// An object that the caller may not see is reported as `not_found`. The token permissions are checked first, because
/// that refusal is the same for existing and missing scopes.
pub(crate) fn require_manage_over<'p>(
    policy: &'p Policy,
    ctx: &Context<'_>,
    scope: Scope,
    reach: Reach,
    duration: RequiredDuration,
) -> Result<Option<ObjectView<'p>>, Refusal> {
    let key = CorePermission::GrantManage.key();
    require_token_permission(ctx, key).map_err(|_| token_too_narrow(key.as_str()))?;
    let object = match scope {
        Scope::Global => None,
        Scope::Object(id) => Some(policy.object(id).ok_or_else(|| Refusal::not_found("scope"))?),
    };
    ctx.guard(Guard::CommandPermission, || {
        let required = [Pattern::from(key.clone())];
        let missing = match policy.require_held(ctx.caller, &required, scope, reach, duration, ctx.now) {
            Ok(()) => return Ok(()),
            Err(missing) => missing,
        };
        if let Some(object) = &object
            && ctx.is_guard_enabled(Guard::HideExistence)
            && !missing.held_now
            && !can_see(policy, ctx, object)
        {
            return Err(Refusal::not_found("scope"));
        }
        let refusal = if missing.held_now {
            Refusal::new(
                Code::OutlivesHolder,
                format!("you have `{key}` for a shorter time than this would last. {ASK_A_LASTING_HOLDER}"),
            )
        } else {
            return Err(needs_permission(key, scope));
        };
        Err(refusal.missing(key.as_str()))
    })?;
    Ok(object)
}

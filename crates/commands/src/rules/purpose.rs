//! Runs around every command that is recorded as an undo or as the apply of a set. Readers of the log rely on both, so
//! the writer checks them, whichever route or module the command came from.
//!
//! Refusals: `forbidden` without `core.acl.apply` on the set; `invalid_state` for a command that claims to be an undo
//! and is none, and for a name that no set can have.

use crate::{
    Command, Context, Purpose,
    authorize::require_permission,
    refusal::{Code, Refusal},
};
use charter_events::{
    CorePermission, Event, ExternalId, HistorySetApplied, HistoryUndone, Scope, names::ACL_SET,
};
use charter_policy::{Caller, Policy};

/// Checks the purpose of a command. Returns the event that states it, if the operator has allowed those.
pub(crate) fn require_purpose(
    policy: &Policy,
    command: &Command,
    ctx: &Context<'_>,
) -> Result<Option<Event>, Refusal> {
    let event: Event = match (ctx.purpose, command) {
        (None, _) => return Ok(None),
        // Skip the check for the server's own commands. Their reason comes from the operator, or is copied from a
        // request that was already checked.
        _ if matches!(ctx.caller, Caller::System) => return Ok(None),
        (Some(Purpose::Undo(first)), Command::Undo(undo)) if undo.first() == first => {
            HistoryUndone { first, last: undo.last() }.into()
        }
        (Some(Purpose::Undo(_)), _) => {
            let detail = "a reason must not start with `undoes <offset>`: only an undo records that";
            return Err(Refusal::for_field(Code::InvalidState, "reason", detail));
        }
        (Some(Purpose::ApplySet(name)), _) => {
            HistorySetApplied { set: require_may_apply(policy, ctx, name)? }.into()
        }
    };
    Ok(ctx.limits.writes_history_events.then_some(event))
}

/// The refusal is the same whether the set has an object or not.
fn require_may_apply(policy: &Policy, ctx: &Context<'_>, name: &str) -> Result<ExternalId, Refusal> {
    let set: ExternalId = name.parse().map_err(|fault| {
        let detail =
            format!("a reason that starts with `acl set` names a set, and this is not a valid name: {fault}");
        Refusal::for_field(Code::InvalidState, "reason", detail)
    })?;
    let is_core_type = policy.object_type(ACL_SET).is_some_and(|known| known.namespace.is_core());
    let object = policy.object_by_external_id(ACL_SET, name).filter(|_| is_core_type);
    let scope = object.map_or(Scope::Global, Scope::Object);
    require_permission(policy, ctx, CorePermission::AclApply.key(), scope).map_err(
        |refusal| match refusal.code {
            Code::Forbidden => Refusal {
                detail: format!(
                    "to apply the set `{name}` you need `{}` platform-wide or on `{ACL_SET}:{name}`",
                    CorePermission::AclApply
                ),
                ..refusal
            },
            _ => refusal,
        },
    )?;
    Ok(set)
}

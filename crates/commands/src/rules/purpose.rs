//! Begins an undo, and the apply of a set, with the event that says so. Readers of the log rely on that event.
//!
//! Refusals: `forbidden` without `core.acl.apply` on the set.

use crate::{
    Command, Context,
    authorize::require_permission,
    refusal::{Code, Refusal},
};
use charter_events::{CorePermission, Event, HistorySetApplied, HistoryUndone, Scope, names::ACL_SET};
use charter_policy::Policy;

/// Checks the purpose of a command, and returns the event that states it.
pub(crate) fn require_purpose(
    policy: &Policy,
    command: &Command,
    ctx: &Context<'_>,
) -> Result<Option<Event>, Refusal> {
    if let Command::Undo(undo) = command {
        return Ok(Some(HistoryUndone { first: undo.first(), last: undo.last() }.into()));
    }
    let Some(set) = ctx.applied_set else { return Ok(None) };
    require_may_apply(policy, ctx, set.as_str())?;
    Ok(Some(HistorySetApplied { set: set.clone() }.into()))
}

/// The refusal is the same whether the set has an object or not.
fn require_may_apply(policy: &Policy, ctx: &Context<'_>, name: &str) -> Result<(), Refusal> {
    let is_core_type = policy.object_type(ACL_SET).is_some_and(|known| known.namespace.is_core());
    let object = policy.object_by_external_id(ACL_SET, name).filter(|_| is_core_type);
    let scope = object.map_or(Scope::Global, Scope::Object);
    require_permission(policy, ctx, CorePermission::AclApply.key(), scope).map_err(|refusal| {
        match refusal.code {
            Code::Forbidden => Refusal {
                detail: format!(
                    "to apply the set `{name}` you need `{}` platform-wide or on `{ACL_SET}:{name}`",
                    CorePermission::AclApply
                ),
                ..refusal
            },
            _ => refusal,
        }
    })
}

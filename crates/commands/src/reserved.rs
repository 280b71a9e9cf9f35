//! Rejects names that look-ups would interpret as something else.

use crate::{
    Context, Guard,
    refusal::{Code, Refusal},
};
use charter_events::ExternalId;
use charter_policy::Policy;
use uuid::Uuid;

/// Look-ups first read a reference as a UUID. A resource with such a name could not be found, or would be confused with
/// another.
pub(crate) fn require_not_an_id(ctx: &Context<'_>, field: &str, name: &str) -> Result<(), Refusal> {
    ctx.guard(Guard::NotReserved, || match Uuid::try_parse(name) {
        Ok(_) => Err(Refusal::for_field(
            Code::ReservedName,
            field,
            format!("`{name}` looks like an id: choose another name"),
        )),
        Err(_) => Ok(()),
    })
}

/// An application's keys may be UUIDs. An object's own id is looked up first, so only one that is known here is
/// refused. That includes deleted objects: what still names one must not come to mean another.
pub(crate) fn require_no_object_id(
    policy: &Policy,
    ctx: &Context<'_>,
    external_id: &ExternalId,
) -> Result<(), Refusal> {
    ctx.guard(Guard::NotReserved, || {
        if !external_id.as_str().parse().is_ok_and(|id| policy.ever_had_object(id)) {
            return Ok(());
        }
        let detail = format!("`{external_id}` is or was the id of an object in Charter: choose another");
        Err(Refusal::for_field(Code::ReservedName, "external_id", detail))
    })
}

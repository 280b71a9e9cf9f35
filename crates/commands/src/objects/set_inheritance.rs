//! Turns the inheritance of an object on or off.
//!
//! Refusals: `forbidden` without `core.grant.manage` on the object; `not_found`; `stale`. Turning it on: `not_held` or
//! `outlives_holder` for the grants that start to apply, unless the caller holds them on the object and everything
//! below it. Turning it off: `not_held` unless the caller holds `*` on the object and everything below it, because this
//! takes access from the users with grants above it.

use super::inheritance_guard::{InheritedGrants, require_widening_held};
use crate::{
    CommandEvents, Context, Guard,
    authorize::{object_with_permission, require_unchanged},
    command::Decide,
    delegation::require_content_held,
    refusal::Refusal,
};
use charter_events::{CorePermission, ObjectId, ObjectInheritanceChanged, Pattern, Reach, Scope};
use charter_policy::{Caller, Policy, RequiredDuration};

/// Turns the inheritance of an object on or off.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SetInheritance {
    /// The object whose inheritance changes.
    pub object: ObjectId,
    /// Whether the grants of the folders above apply to the object.
    pub inherits: bool,
}

impl Decide for SetInheritance {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let object = object_with_permission(policy, ctx, "object", self.object, CorePermission::GrantManage)?;
        require_unchanged(ctx, object.changed_at)?;
        if object.inherits == self.inherits {
            return Ok(CommandEvents::unchanged());
        }
        if self.inherits {
            let after = InheritedGrants::from_parent(policy, object.parent);
            require_widening_held(policy, ctx, &object, &InheritedGrants::none(), &after)?;
        } else {
            ctx.guard(Guard::HoldToStopInheritance, || {
                let all = [Pattern::all()];
                require_content_held(
                    policy,
                    ctx,
                    &all,
                    Scope::Object(object.id),
                    Reach::ALL,
                    RequiredDuration::Now,
                )
                .map_err(|refusal| refusal.advise_not_held(how_to_stop_inheritance(ctx.caller)))
            })?;
        }
        Ok(CommandEvents::single(ObjectInheritanceChanged { object: object.id, inherits: self.inherits }))
    }
}

/// No application can grant `*`, so its users can't get what the ordinary refusal asks for.
fn how_to_stop_inheritance(caller: &Caller) -> String {
    let helper = match caller {
        Caller::ActingFor { .. } => "let the application make the change, guarded by a check of its own",
        _ => "ask an administrator",
    };
    format!("to turn inheritance off, you need all permissions on the object: ask its owner, or {helper}")
}

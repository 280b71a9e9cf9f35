//! Moves an object into another folder, or to the top.
//!
//! Refusals: `forbidden` without `core.object.move` and `core.grant.manage` on the object, or without its create
//! permission on the new parent (globally for the top); `not_found`; `stale`; `not_a_folder`; `cycle`;
//! `limit_exceeded`; `not_held` or `outlives_holder` for the allows that start to apply and the denies that stop
//! applying, unless the caller holds them on the object and everything below it; the same for crossing a ceiling.

use super::{
    inheritance_guard::{InheritedGrants, require_widening_held},
    require_depth, require_may_create_in,
};
use crate::{
    CommandEvents, Context, Guard,
    authorize::{object_with_permission, require_on_object, require_unchanged, type_definition},
    ceilings::guards::require_may_cross_ceilings,
    command::Decide,
    refusal::{Code, Refusal},
};
use charter_events::{CorePermission, ObjectId, ObjectMoved};
use charter_policy::{ObjectView, Policy};

/// Moves an object into another folder, or to the top.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MoveObject {
    /// The object to move.
    pub object: ObjectId,
    /// The new folder of the object. `None` moves it to the top.
    pub parent: Option<ObjectId>,
}

impl Decide for MoveObject {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let object = object_with_permission(policy, ctx, "object", self.object, CorePermission::ObjectMove)?;
        require_unchanged(ctx, object.changed_at)?;
        require_may_create_in(policy, ctx, type_definition(policy, &object)?, self.parent)?;
        // Answer "unchanged" only after the permission checks, because that answer reveals that the folder exists.
        if object.parent == self.parent {
            return Ok(CommandEvents::unchanged());
        }
        self.require_no_cycle(policy, ctx)?;
        self.require_no_escalation(policy, ctx, &object)?;
        require_depth(policy, ctx, self.parent, policy.subtree_height(object.id).saturating_add(1))?;
        Ok(CommandEvents::single(ObjectMoved { object: object.id, parent: self.parent }))
    }
}

impl MoveObject {
    fn require_no_cycle(&self, policy: &Policy, ctx: &Context<'_>) -> Result<(), Refusal> {
        ctx.guard(Guard::NoCycle, || match self.parent {
            Some(parent) if parent == self.object || policy.is_below(parent, self.object) => {
                let detail = "a folder can't be moved into itself, or into a folder inside it";
                Err(Refusal::for_field(Code::Cycle, "parent", detail))
            }
            _ => Ok(()),
        })
    }

    /// A move can widen access like a grant, so it requires the same permissions as a grant.
    fn require_no_escalation(
        &self,
        policy: &Policy,
        ctx: &Context<'_>,
        object: &ObjectView<'_>,
    ) -> Result<(), Refusal> {
        ctx.guard(Guard::ManageToMove, || {
            require_on_object(policy, ctx, "object", object, CorePermission::GrantManage.key())
        })?;
        require_may_cross_ceilings(policy, ctx, object, self.parent)?;
        if !object.inherits {
            return Ok(());
        }
        let before = InheritedGrants::from_parent(policy, object.parent);
        let after = InheritedGrants::from_parent(policy, self.parent);
        require_widening_held(policy, ctx, object, &before, &after)
    }
}

//! Changes the display name or the external id of an object.
//!
//! Refusals: `forbidden` without the type's manage permission; `not_found`; `stale`; `not_held` for an external id if
//! the caller does not hold the create permission globally, or is capped there; `reserved_name`; `name_taken`.

use super::app_names::require_may_claim;
use super::require_external_id;
use crate::{
    CommandEvents, Context,
    authorize::{object_to_manage, require_unchanged},
    ceilings::guards::require_may_free_external_id,
    command::Decide,
    refusal::Refusal,
};
use charter_events::{DisplayName, ExternalId, ObjectId, ObjectRenamed};
use charter_policy::Policy;

/// Changes the display name or the external id of an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RenameObject {
    /// The object to rename.
    pub object: ObjectId,
    /// The new display name.
    pub name: Option<DisplayName>,
    /// The new external id. `Some(None)` removes it.
    pub external_id: Option<Option<ExternalId>>,
}

impl Decide for RenameObject {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let object = object_to_manage(policy, ctx, self.object)?;
        require_unchanged(ctx, object.changed_at)?;
        let external_id = match &self.external_id {
            // Setting the external id to the object's own id clears it, because the own id is already the default.
            Some(Some(own)) if own.as_str() == object.id.to_string() => None,
            Some(wanted) => wanted.clone(),
            None => object.external_id.cloned(),
        };
        if external_id.as_ref() != object.external_id {
            let known = policy
                .object_type(object.object_type.as_str())
                .ok_or_else(|| Refusal::not_found("object"))?;
            require_external_id(policy, ctx, &known, external_id.as_ref())?;
            require_may_free_external_id(policy, ctx, &object)?;
            require_may_claim(policy, ctx, object.object_type, external_id.as_ref())?;
        }
        let name = self.name.clone().unwrap_or_else(|| object.name.clone());
        if name == *object.name && external_id.as_ref() == object.external_id {
            return Ok(CommandEvents::unchanged());
        }
        Ok(CommandEvents::single(ObjectRenamed { object: object.id, name, external_id }))
    }
}

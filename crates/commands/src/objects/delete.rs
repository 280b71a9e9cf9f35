//! Deletes an object or an empty folder and ends the grants on it.
//!
//! Refusals: `forbidden` without the type's manage permission; `not_found`; `stale`; `not_empty`;
//! `in_use` for a folder with a ceiling, a group or a role; `not_held` if a capped user would free an external id;
//! `too_many_consequences`.

use crate::{
    CommandEvents, Context, Guard,
    authorize::{object_to_manage, require_unchanged},
    ceilings::guards::{require_may_free_external_id, require_no_ceiling_on},
    command::Decide,
    context::require_event_limit,
    refusal::{Code, Refusal},
    rules::home_boundary::require_no_groups_or_roles,
};
use charter_events::{EndedBy, Event, GrantEnded, ObjectDeleted, ObjectId, Scope};
use charter_policy::Policy;

/// Deletes an object or an empty folder and ends the grants on it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeleteObject {
    /// The object to delete.
    pub object: ObjectId,
}

impl Decide for DeleteObject {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let object = object_to_manage(policy, ctx, self.object)?;
        require_unchanged(ctx, object.changed_at)?;
        ctx.guard(Guard::FolderEmpty, || {
            if policy.child_count(object.id) > 0 {
                return Err(Refusal::for_field(
                    Code::NotEmpty,
                    "object",
                    format!("the {} is not empty: move or delete its objects first", object.object_type),
                ));
            }
            Ok(())
        })?;
        require_no_ceiling_on(policy, object.id)?;
        require_no_groups_or_roles(policy, object.id)?;
        require_may_free_external_id(policy, ctx, &object)?;
        let scope = Scope::Object(object.id);
        require_event_limit(ctx, policy.grant_count_at(scope).saturating_add(1))?;
        let by = EndedBy::Object(object.id);
        // End the grants in the order of their issue. The order of their subjects depends on other customers.
        let mut grants: Vec<_> = policy.grants_at(scope).collect();
        grants.sort_unstable_by_key(|grant| grant.position);
        let mut events: Vec<Event> =
            grants.iter().map(|grant| GrantEnded { grant: grant.id, by: by.clone() }.into()).collect();
        events.push(ObjectDeleted { object: object.id }.into());
        Ok(CommandEvents::new(events))
    }
}

//! Deletes a role and ends its grants.
//!
//! Refusals: `forbidden` without `core.role.delete`; `not_found`; `stale`; `protected_role`; `not_held` for content
//! that the caller does not hold globally now; `too_many_consequences`; `last_administrator`.

use super::{change::require_may_reduce, require_unprotected};
use crate::{
    CommandEvents, Context, authorize::require_unchanged, command::Decide, context::require_event_limit,
    homes::management::require_for_role, refusal::Refusal,
};
use charter_events::{CorePermission, EndedBy, Event, GrantEnded, RoleDeleted, RoleId};
use charter_policy::Policy;

/// Deletes a role and ends its grants.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeleteRole {
    /// The role to delete.
    pub role: RoleId,
}

impl Decide for DeleteRole {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_for_role(policy, ctx, self.role, CorePermission::RoleDelete)?;
        let role = policy.role(self.role).ok_or_else(|| Refusal::not_found("role"))?;
        require_unchanged(ctx, role.changed_at)?;
        require_unprotected(ctx, &role)?;
        require_may_reduce(policy, ctx, &role, role.permissions)?;
        require_event_limit(ctx, policy.grant_count_of_role(role.id).saturating_add(1))?;
        let by = EndedBy::Role(role.id);
        let mut events: Vec<Event> = policy
            .grants_of_role(role.id)
            .map(|grant| GrantEnded { grant: grant.id, by: by.clone() }.into())
            .collect();
        events.push(RoleDeleted { role: role.id }.into());
        Ok(CommandEvents::new(events))
    }
}

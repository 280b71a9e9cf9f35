//! Sets or removes the id that a group has in an external system.
//!
//! The id is stored for that system; the control plane does not look up groups by it. Refusals: `forbidden` without
//! `core.group.edit`; `not_found`; `stale`.

use super::find_group;
use crate::{
    CommandEvents, Context, authorize::require_unchanged, command::Decide,
    homes::management::require_for_group, refusal::Refusal,
};
use charter_events::{CorePermission, ExternalId, GroupExternalIdChanged, GroupId};
use charter_policy::Policy;

/// Sets or removes the id that a group has in an external system.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SetGroupExternalId {
    /// The group whose external id changes.
    pub group: GroupId,
    /// The new external id. `None` removes it.
    pub external_id: Option<ExternalId>,
}

impl Decide for SetGroupExternalId {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_for_group(policy, ctx, self.group, CorePermission::GroupEdit)?;
        let group = find_group(policy, self.group)?;
        require_unchanged(ctx, group.changed_at)?;
        if group.external_id == self.external_id.as_ref() {
            return Ok(CommandEvents::unchanged());
        }
        Ok(CommandEvents::single(GroupExternalIdChanged {
            group: group.id,
            external_id: self.external_id.clone(),
        }))
    }
}

//! Changes the display name of a group.
//!
//! Refusals: `forbidden` without `core.group.edit`; `not_found`; `stale`.

use super::find_group;
use crate::{
    CommandEvents, Context, authorize::require_unchanged, command::Decide,
    homes::management::require_for_group, refusal::Refusal,
};
use charter_events::{CorePermission, DisplayName, GroupId, GroupRenamed};
use charter_policy::Policy;

/// Changes the display name of a group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RenameGroup {
    /// The group to rename.
    pub group: GroupId,
    /// The new display name.
    pub name: DisplayName,
}

impl Decide for RenameGroup {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_for_group(policy, ctx, self.group, CorePermission::GroupEdit)?;
        let group = find_group(policy, self.group)?;
        require_unchanged(ctx, group.changed_at)?;
        if *group.name == self.name {
            return Ok(CommandEvents::unchanged());
        }
        Ok(CommandEvents::single(GroupRenamed { group: group.id, name: self.name.clone() }))
    }
}

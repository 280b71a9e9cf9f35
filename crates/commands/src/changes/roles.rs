//! Removes a role.

use super::{ItemResult, staged::StagedChanges};
use crate::{DeleteRole, Refusal};
use charter_events::{CorePermission, RoleId};

impl StagedChanges<'_, '_> {
    /// A missing role counts as removed only for a caller from whom no home can hide a role.
    pub(super) fn remove_role(&mut self, role: RoleId) -> Result<ItemResult, Refusal> {
        let policy = self.policy();
        let reads_all =
            policy.at(self.ctx.now).allows_everywhere(self.ctx.caller, CorePermission::RoleRead.key());
        if reads_all && policy.role(role).is_none() {
            return Ok(ItemResult::gone(false));
        }
        self.send(DeleteRole { role }).map(|_| ItemResult::gone(true))
    }
}

//! Brings a role to its goal. The command is sent even where nothing has to change, so that only a caller who could
//! make the change learns that.

use super::{ItemResult, RoleGoal, RoleName, staged::StagedChanges};
use crate::{
    ChangeRole, Code, CreateRole, DeleteRole, Refusal, StateRevision, authorize::has_permission,
    core_catalog::parse_constant,
};
use charter_events::{CorePermission, Pattern, RoleScope};
use charter_policy::RoleView;
use std::collections::BTreeSet;

impl RoleGoal {
    /// Returns the command that makes an existing role as wanted.
    pub(super) fn change_of(&self, present: &RoleView<'_>) -> ChangeRole {
        let wanted: BTreeSet<&Pattern> = self.permissions.iter().collect();
        let held: BTreeSet<&Pattern> = present.permissions.iter().collect();
        ChangeRole {
            role: present.id,
            name: self.name.clone().filter(|name| name != present.name),
            add: wanted.difference(&held).copied().cloned().collect(),
            remove: held.difference(&wanted).copied().cloned().collect(),
        }
    }
}

/// Returns the members of an item that a change is about.
pub(super) fn changed_members(change: &ChangeRole) -> Vec<&'static str> {
    let changes_permissions = !change.add.is_empty() || !change.remove.is_empty();
    let members = [change.name.is_some().then_some("name"), changes_permissions.then_some("permissions")];
    members.into_iter().flatten().collect()
}

impl StagedChanges<'_, '_> {
    pub(super) fn ensure_role(&mut self, goal: &RoleGoal) -> Result<ItemResult, Refusal> {
        if let Some(revision) = goal.revision {
            match self.send(StateRevision { revision }) {
                Err(refusal) if refusal.code == Code::Stale => {
                    return Ok(ItemResult::updated(None, Vec::new()));
                }
                stated => stated?,
            };
        }
        let slug = self.slug_to_store(&goal.slug)?;
        let names = self.names();
        let existing = names.role_id(&RoleName::Slug(names.own_slug(&slug)));
        // Treat a role that the caller may not read as missing. The attempt to create it then reveals nothing more.
        let readable = self.policy().role(existing).filter(|role| self.reads_role(role));
        let Some(change) = readable.map(|role| goal.change_of(&role)) else {
            let name = goal.name.clone().map_or_else(|| parse_constant(goal.slug.local.as_str()), Ok)?;
            let permissions = goal.permissions.clone();
            return self
                .send(CreateRole { slug, name, scope: RoleScope::Object, permissions })
                .map(ItemResult::created);
        };
        let changed = changed_members(&change);
        self.send(change).map_err(|refusal| match refusal.field.as_deref() {
            Some("add" | "remove") => Refusal { field: Some("permissions".to_owned()), ..refusal },
            _ => refusal,
        })?;
        Ok(ItemResult::updated(Some(existing.as_uuid()), changed))
    }

    /// The outcome of an item shows which permissions a role has.
    fn reads_role(&self, role: &RoleView<'_>) -> bool {
        let policy = self.policy();
        policy.integration_served_by(self.ctx.caller).is_some()
            || has_permission(policy, self.ctx, CorePermission::RoleRead.key(), policy.scope_of_role(role.id))
    }

    /// A missing role counts as removed only for a caller from whom no home can hide a role.
    pub(super) fn remove_role(&mut self, name: &RoleName) -> Result<ItemResult, Refusal> {
        let role = self.names().role_id(name);
        let policy = self.policy();
        let reads_all =
            policy.at(self.ctx.now).allows_everywhere(self.ctx.caller, CorePermission::RoleRead.key());
        if reads_all && policy.role(role).is_none() {
            return Ok(ItemResult::gone(false));
        }
        self.send(DeleteRole { role }).map(|_| ItemResult::gone(true))
    }
}

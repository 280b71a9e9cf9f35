//! Renames a role or changes its permissions.
//!
//! Refusals: `forbidden` without `core.role.edit`; `not_found`; `stale`; `protected_role`; `not_held` or
//! `outlives_holder` for added permissions that the caller does not hold globally and over the reach of each grant of
//! the role until that grant expires; `not_held` for a reduced role whose content the caller does not hold globally
//! now; `unknown_permission`; `deprecated_permission`; `duplicate`; `limit_exceeded`.

use super::{
    content::{ADDED_NOT_HELD, require_item_limit, valid_items},
    require_unprotected,
};
use crate::{
    CommandEvents, Context, Guard,
    authorize::require_unchanged,
    command::Decide,
    delegation::{require_content_held, uses_of_role},
    homes::management::require_for_role,
    refusal::{Code, Refusal},
};
use charter_events::{
    CorePermission, DisplayName, Event, Pattern, Reach, RoleId, RolePermissionsChanged, RoleRenamed,
};
use charter_policy::{Policy, RequiredDuration, RoleView};

/// Renames a role or changes its permissions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChangeRole {
    /// The role to change.
    pub role: RoleId,
    /// The new display name.
    pub name: Option<DisplayName>,
    /// The permissions to add. Those that the role already has are ignored.
    pub add: Vec<Pattern>,
    /// The permissions to remove. Those that the role does not have are ignored.
    pub remove: Vec<Pattern>,
}

impl Decide for ChangeRole {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_for_role(policy, ctx, self.role, CorePermission::RoleEdit)?;
        let role = policy.role(self.role).ok_or_else(|| Refusal::not_found("role"))?;
        require_unchanged(ctx, role.changed_at)?;
        require_unprotected(ctx, &role)?;
        let (added, removed) = self.difference(policy, ctx, &role)?;
        require_may_add(policy, ctx, &role, &added)?;
        require_may_reduce(policy, ctx, &role, &removed)?;
        let mut events: Vec<Event> = Vec::new();
        if let Some(name) = self.name.as_ref().filter(|name| *name != role.name) {
            events.push(RoleRenamed { role: role.id, name: name.clone() }.into());
        }
        if !added.is_empty() || !removed.is_empty() {
            events.push(RolePermissionsChanged { role: role.id, added, removed }.into());
        }
        Ok(CommandEvents::new(events))
    }
}

impl ChangeRole {
    /// Returns the permissions that the command actually adds and removes.
    fn difference(
        &self,
        policy: &Policy,
        ctx: &Context<'_>,
        role: &RoleView<'_>,
    ) -> Result<(Vec<Pattern>, Vec<Pattern>), Refusal> {
        require_item_limit(ctx, "remove", self.remove.len())?;
        require_item_limit(ctx, "add", self.add.len())?;
        if let Some(both) = self.add.iter().find(|item| self.remove.contains(item)) {
            return Err(Refusal::for_field(
                Code::Duplicate,
                "add",
                format!("`{both}` is both added and removed"),
            ));
        }
        let held = |item: &Pattern| role.permissions.binary_search(item).is_ok();
        let new: Vec<_> = self.add.iter().filter(|item| !held(item)).cloned().collect();
        let added = valid_items(policy, ctx, "add", &new)?;
        let mut removed: Vec<_> = self.remove.iter().filter(|item| held(item)).cloned().collect();
        removed.sort();
        removed.dedup();
        require_item_limit(ctx, "add", (role.permissions.len() + added.len()).saturating_sub(removed.len()))?;
        Ok((added, removed))
    }
}

/// Added permissions apply to every holder of the role at once, so the caller must hold them globally and wherever the
/// role is granted. The refusal lists the permissions but not the scopes, because the caller may not be allowed to see
/// those.
fn require_may_add(
    policy: &Policy,
    ctx: &Context<'_>,
    role: &RoleView<'_>,
    added: &[Pattern],
) -> Result<(), Refusal> {
    if added.is_empty() {
        return Ok(());
    }
    ctx.guard(Guard::HoldRoleGlobally, || {
        require_content_held(
            policy,
            ctx,
            added,
            policy.scope_of_role(role.id),
            Reach::ALL,
            RequiredDuration::Until(None),
        )
        .map_err(|refusal| refusal.describe_not_held(ADDED_NOT_HELD))
    })?;
    // For a role that belongs to a home, skip the check at each scope where the role is granted. Granting such a role
    // means trusting the home's managers, even below a folder that does not inherit.
    if policy.home_of_role(role.id).is_some() {
        return Ok(());
    }
    ctx.guard(Guard::HoldRoleAtGrants, || {
        for grant in uses_of_role(policy, role.id).filter(|grant| !grant.has_ended(ctx.now)) {
            require_content_held(
                policy,
                ctx,
                added,
                grant.scope,
                grant.reach,
                RequiredDuration::Until(grant.expires_at),
            )?;
        }
        Ok(())
    })
}

/// Reducing a role takes access from all its holders, so the caller must hold its whole content. Holding it now is
/// sufficient, because nothing permanent is granted.
pub(super) fn require_may_reduce(
    policy: &Policy,
    ctx: &Context<'_>,
    role: &RoleView<'_>,
    removed: &[Pattern],
) -> Result<(), Refusal> {
    if removed.is_empty() {
        return Ok(());
    }
    ctx.guard(Guard::HoldToReduceRole, || {
        require_content_held(
            policy,
            ctx,
            role.permissions,
            policy.scope_of_role(role.id),
            Reach::ALL,
            RequiredDuration::Now,
        )
    })
}

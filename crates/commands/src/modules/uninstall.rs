//! The steps of an uninstallation. The policy holds its stage, so any server can continue it after a crash.
//!
//! Refusals: `forbidden` without `core.module.uninstall`; `not_held` unless the caller is an administrator;
//! `system_only`; `not_found`; `stale` if more would go than the preview showed; `in_use`; `invalid_state`.

use super::{
    installed,
    uninstall_plan::{UninstallPlan, objects_of},
};
use crate::{
    Code, CommandEvents, Context, DeleteObject, Refusal,
    authorize::require_system,
    catalog::{namespace_removal, require_no_dependents, require_own_namespace},
    command::Decide,
};
use charter_events::{
    CorePermission, ModuleUninstallAbandoned, ModuleUninstallRequested, ModuleUninstalled, Namespace, Offset,
};
use charter_policy::{Policy, RequiredDuration, UninstallStage};

/// Begins the uninstallation of a module.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequestUninstall {
    /// The module.
    pub module: Namespace,
    /// The policy version of the preview that the caller confirms.
    pub previewed_at: Offset,
    /// Whether the module is not asked, and its own data stays. This is for a module that no longer starts.
    pub force: bool,
}

/// Gives up an unfinished uninstallation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AbandonUninstall {
    /// The module.
    pub module: Namespace,
}

/// Deletes the next objects of a module that has deleted its data. Once none is left, removes its catalog and itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ContinueUninstall {
    /// The module.
    pub module: Namespace,
}

impl Decide for RequestUninstall {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_own_namespace(
            policy,
            ctx,
            &self.module,
            CorePermission::ModuleUninstall,
            RequiredDuration::Now,
        )?;
        let stage = &installed(policy, &self.module)?.uninstall;
        if *stage == UninstallStage::Removing || (stage.is_under_way() && !self.force) {
            return Ok(CommandEvents::unchanged());
        }
        require_no_dependents(policy, &self.module)?;
        let changed_at = UninstallPlan::of(policy, &self.module).changed_at(policy);
        if !(changed_at..=policy.version()).contains(&self.previewed_at) {
            let detail = format!(
                "version {} does not show all that would be deleted: preview it again",
                self.previewed_at
            );
            return Err(Refusal::new(Code::Stale, detail));
        }
        Ok(CommandEvents::single(ModuleUninstallRequested { module: self.module.clone(), force: self.force }))
    }
}

impl Decide for AbandonUninstall {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_own_namespace(
            policy,
            ctx,
            &self.module,
            CorePermission::ModuleUninstall,
            RequiredDuration::Now,
        )?;
        if installed(policy, &self.module)?.uninstall == UninstallStage::None {
            return Ok(CommandEvents::unchanged());
        }
        Ok(CommandEvents::single(ModuleUninstallAbandoned { module: self.module.clone() }))
    }
}

impl Decide for ContinueUninstall {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        if installed(policy, &self.module)?.uninstall != UninstallStage::Removing {
            return Err(Refusal::new(
                Code::InvalidState,
                "the module has not confirmed that its data is gone",
            ));
        }
        let mut events = Vec::new();
        for object in objects_of(policy, &self.module) {
            events.extend(DeleteObject { object }.decide(policy, ctx)?.events);
            if events.len() >= ctx.limits.uninstall_step_events {
                break;
            }
        }
        if events.is_empty() {
            events = namespace_removal(policy, &self.module);
            events.push(ModuleUninstalled { module: self.module.clone() }.into());
        }
        Ok(CommandEvents::new(events))
    }
}

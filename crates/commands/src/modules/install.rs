//! Installs a module, or replaces its program. Both register its catalog, so that a preview shows who gains what.
//!
//! Refusals: `forbidden` without `core.module.install`; `not_held` or `outlives_holder` unless the caller is a
//! permanent administrator; `already_installed`; `namespace_exists`; `not_found`; `invalid_state` during an
//! uninstallation; `limit_exceeded`; those of a catalog.

use super::installed;
use crate::{
    ApplyCatalog, Code, CommandEvents, Context, Limits, Refusal, catalog::require_own_namespace,
    command::Decide, delegation::require_administrator,
};
use charter_events::{
    CorePermission, ModuleAssigned, ModuleHost, ModuleInstalled, ModuleRelease, ModuleUpgraded, Timestamp,
};
use charter_policy::{Caller, Policy, RequiredDuration};
use uuid::Uuid;

/// The largest number of installed modules.
pub const MODULES_MAX: usize = 100;
const PERMANENT: RequiredDuration = RequiredDuration::Until(None);

/// Installs a module.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InstallModule {
    /// The module's namespace, with its permissions and object types.
    pub catalog: ApplyCatalog,
    /// The program to run.
    pub release: ModuleRelease,
    /// The server that runs it first.
    pub host: ModuleHost,
    /// Whether it may take over a namespace that a catalog file registered, with its objects and grants.
    pub take_over: bool,
}

/// Replaces the program of a module. The same program again changes nothing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UpgradeModule {
    /// Its name and new catalog.
    pub catalog: ApplyCatalog,
    /// The program that replaces the installed one.
    pub release: ModuleRelease,
}

/// Requires a permanent administrator. A program has to run before the command can be built, and only they may run one.
///
/// # Errors
/// `not_held` or `outlives_holder`.
pub fn require_may_install(policy: &Policy, caller: &Caller, now: Timestamp) -> Result<(), Refusal> {
    require_administrator(policy, &Context::new(caller, now, &mut Uuid::nil, &Limits::default()), PERMANENT)
}

impl Decide for InstallModule {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let module = &self.catalog.namespace;
        require_own_namespace(policy, ctx, module, CorePermission::ModuleInstall, PERMANENT)?;
        if policy.module(module.as_str()).is_some() {
            let detail = format!("the module `{module}` is already installed: upgrade it instead");
            return Err(Refusal::new(Code::AlreadyInstalled, detail));
        }
        if policy.modules().count() >= MODULES_MAX {
            return Err(Refusal::limit("path", "installed modules", MODULES_MAX));
        }
        if !self.take_over && policy.permissions_in(module).next().is_some() {
            let detail =
                format!("a catalog file registered `{module}`: preview the installation with `take_over`");
            return Err(Refusal::new(Code::NamespaceExists, detail));
        }
        // Uninstalling a module deletes its objects, and would stop halfway at a container that holds others' objects.
        if let Some(name) =
            policy.object_types_in(module).find(|name| policy.is_container_type(name.as_str()))
        {
            let detail =
                format!("a module can't take over the container type `{name}`: remove `{module}` first");
            return Err(Refusal::new(Code::InUse, detail));
        }
        let mut events =
            vec![ModuleInstalled { module: module.clone(), release: self.release.clone() }.into()];
        events.extend(self.catalog.events(policy, ctx)?);
        events.push(ModuleAssigned { module: module.clone(), host: self.host.clone() }.into());
        Ok(CommandEvents::new(events))
    }
}

impl Decide for UpgradeModule {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let module = &self.catalog.namespace;
        require_own_namespace(policy, ctx, module, CorePermission::ModuleInstall, PERMANENT)?;
        let current = installed(policy, module)?;
        if current.uninstall.is_under_way() {
            return Err(Refusal::new(
                Code::InvalidState,
                "the module is being uninstalled: abandon that first",
            ));
        }
        let mut events = self.catalog.events(policy, ctx)?;
        if current.release != self.release {
            events.insert(0, ModuleUpgraded { module: module.clone(), release: self.release.clone() }.into());
        }
        Ok(CommandEvents::new(events))
    }
}

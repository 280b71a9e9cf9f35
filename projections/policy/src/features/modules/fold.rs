//! Applies the events of modules.

use super::{InstalledModule, ModuleConnection, UninstallStage};
use crate::{FoldError, features::feature::FoldContext};
use charter_events::{
    ModuleAssigned, ModuleEvent, ModuleInstalled, ModuleUninstallRequested, ModuleUpgraded, Namespace,
};
use imbl::OrdMap;

type FoldResult = Result<(), FoldError>;

/// One event being applied.
pub(super) struct Fold<'a> {
    pub(super) modules: &'a mut OrdMap<Namespace, InstalledModule>,
    pub(super) context: FoldContext<'a>,
}

impl Fold<'_> {
    pub(super) fn apply(&mut self, event: ModuleEvent<'_>) -> FoldResult {
        match event {
            ModuleEvent::Installed(e) => self.module_installed(e),
            ModuleEvent::Upgraded(e) => self.module_upgraded(e),
            ModuleEvent::Assigned(e) => self.module_assigned(e),
            ModuleEvent::Connected(e) => self.set_connection(&e.module, ModuleConnection::Connected),
            ModuleEvent::Disconnected(e) => {
                self.set_connection(&e.module, ModuleConnection::Disconnected(e.cause.clone()))
            }
            ModuleEvent::UninstallRequested(e) => self.uninstall_requested(e),
            ModuleEvent::UninstallRefused(e) => {
                self.set_uninstall_stage(&e.module, UninstallStage::Refused(e.cause.clone()))
            }
            ModuleEvent::UninstallAbandoned(e) => self.set_uninstall_stage(&e.module, UninstallStage::None),
            ModuleEvent::DataDeleted(e) => self.set_uninstall_stage(&e.module, UninstallStage::Removing),
            ModuleEvent::Uninstalled(e) => self.module_uninstalled(&e.module),
            ModuleEvent::Acted(_) => Ok(()),
        }
    }

    fn module_installed(&mut self, e: &ModuleInstalled) -> FoldResult {
        if self.modules.contains_key(&e.module) {
            return Err(self.context.already_exists("module", &e.module));
        }
        let module = InstalledModule {
            release: e.release.clone(),
            installed_at: self.context.meta.recorded_at,
            host: None,
            connection: ModuleConnection::Starting,
            uninstall: UninstallStage::None,
        };
        self.modules.insert(e.module.clone(), module);
        Ok(())
    }

    fn module_upgraded(&mut self, e: &ModuleUpgraded) -> FoldResult {
        self.change_module(&e.module, |module| module.release = e.release.clone())?;
        self.set_connection(&e.module, ModuleConnection::Starting)
    }

    fn module_assigned(&mut self, e: &ModuleAssigned) -> FoldResult {
        self.change_module(&e.module, |module| module.host = Some(e.host.clone()))?;
        self.set_connection(&e.module, ModuleConnection::Starting)
    }

    fn uninstall_requested(&mut self, e: &ModuleUninstallRequested) -> FoldResult {
        let stage = if e.force {
            UninstallStage::Removing
        } else {
            UninstallStage::Requested(self.context.meta.offset)
        };
        self.set_uninstall_stage(&e.module, stage)
    }

    fn module_uninstalled(&mut self, name: &Namespace) -> FoldResult {
        self.modules.remove(name).map(drop).ok_or_else(|| self.context.missing("module", name))
    }

    fn set_connection(&mut self, name: &Namespace, connection: ModuleConnection) -> FoldResult {
        self.change_module(name, |module| module.connection = connection)
    }

    fn set_uninstall_stage(&mut self, name: &Namespace, stage: UninstallStage) -> FoldResult {
        self.change_module(name, |module| module.uninstall = stage)
    }

    fn change_module(&mut self, name: &Namespace, change: impl FnOnce(&mut InstalledModule)) -> FoldResult {
        self.modules.get_mut(name).map(change).ok_or_else(|| self.context.missing("module", name))
    }
}

//! Modules: their installation, what their server records of them, their actions, and their uninstallation.

mod install;
mod record_action;
mod report;
mod uninstall;
mod uninstall_plan;

pub use install::{InstallModule, MODULES_MAX, UpgradeModule, require_may_install};
pub use record_action::RecordModuleAction;
pub(crate) use record_action::require_may_act;
pub(crate) use report::one_line;
pub use report::{AssignModule, ModuleReport, ReportModule};
pub use uninstall::{AbandonUninstall, ContinueUninstall, RequestUninstall};
pub use uninstall_plan::UninstallPlan;

use crate::Refusal;
use charter_events::{Namespace, ObjectId};
use charter_policy::{InstalledModule, Policy};

/// Returns the module that an object belongs to, if that module keeps files. It has a say in the object's deletion.
pub fn module_with_files_of(policy: &Policy, object: ObjectId) -> Option<(&Namespace, &InstalledModule)> {
    let object_type = policy.object_type(policy.object(object)?.object_type.as_str())?;
    let module = policy.module(object_type.namespace.as_str())?;
    module.release.needs_data_folder.then_some((object_type.namespace, module))
}

fn installed<'p>(policy: &'p Policy, name: &Namespace) -> Result<&'p InstalledModule, Refusal> {
    policy.module(name.as_str()).ok_or_else(|| Refusal::not_found("module"))
}

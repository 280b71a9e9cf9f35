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
use charter_events::Namespace;
use charter_policy::{InstalledModule, Policy};

fn installed<'p>(policy: &'p Policy, name: &Namespace) -> Result<&'p InstalledModule, Refusal> {
    policy.module(name.as_str()).ok_or_else(|| Refusal::not_found("module"))
}

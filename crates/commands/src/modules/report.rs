//! What servers record of modules. Each command names the state that it expects, so a late one changes nothing.
//!
//! Refusals: `system_only`; `not_found`; `stale` if another server, program or request has come since.

use super::installed;
use crate::{Code, CommandEvents, Context, Refusal, authorize::require_system, command::Decide};
use charter_events::{
    Hash, ModuleAssigned, ModuleConnected, ModuleDataDeleted, ModuleDisconnected, ModuleHost,
    ModuleUninstallRefused, Namespace, Offset,
};
use charter_policy::{ModuleConnection, Policy, UninstallStage};
use uuid::Uuid;

/// A module or a node may have written the cause, so it is cut to this length.
const CAUSE_CHARS_MAX: usize = 500;

/// Lets a server take over a module whose server has stopped. Of several that try, one succeeds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AssignModule {
    /// The module.
    pub module: Namespace,
    /// The server that has stopped.
    pub from: Option<ModuleHost>,
    /// The server that takes over.
    pub to: ModuleHost,
}

/// Records what happened to the process of a module.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReportModule {
    /// The module.
    pub module: Namespace,
    /// The server that runs the process.
    pub server: Uuid,
    /// The digest of its program.
    pub digest: Hash,
    /// What happened.
    pub report: ModuleReport,
}

/// What happened to the process of a module.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ModuleReport {
    /// It takes requests.
    Connected,
    /// It has stopped or could not start, for this cause. The same cause again is not recorded.
    Disconnected(String),
    /// It refused the uninstallation that was requested at this offset, for this cause.
    UninstallRefused(Offset, String),
    /// It deleted its data, for the uninstallation that was requested at this offset.
    DataDeleted(Offset),
}

impl Decide for AssignModule {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        require_current(installed(policy, &self.module)?.host == self.from)?;
        Ok(CommandEvents::single(ModuleAssigned { module: self.module.clone(), host: self.to.clone() }))
    }
}

impl Decide for ReportModule {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        let current = installed(policy, &self.module)?;
        let module = self.module.clone();
        require_current(current.host.as_ref().is_some_and(|host| host.server == self.server))?;
        require_current(current.release.digest == self.digest)?;
        let requested =
            |offset: &Offset| require_current(current.uninstall == UninstallStage::Requested(*offset));
        Ok(match &self.report {
            ModuleReport::Connected => CommandEvents::single(ModuleConnected { module }),
            ModuleReport::Disconnected(cause)
                if current.connection == ModuleConnection::Disconnected(one_line(cause)) =>
            {
                CommandEvents::unchanged()
            }
            ModuleReport::Disconnected(cause) => {
                CommandEvents::single(ModuleDisconnected { module, cause: one_line(cause) })
            }
            ModuleReport::UninstallRefused(offset, cause) => {
                requested(offset)?;
                CommandEvents::single(ModuleUninstallRefused { module, cause: one_line(cause) })
            }
            ModuleReport::DataDeleted(offset) => {
                requested(offset)?;
                CommandEvents::single(ModuleDataDeleted { module })
            }
        })
    }
}

fn require_current(is_current: bool) -> Result<(), Refusal> {
    if is_current { Ok(()) } else { Err(Refusal::new(Code::Stale, "the module has changed in the meantime")) }
}

pub(crate) fn one_line(text: &str) -> String {
    text.chars().take(CAUSE_CHARS_MAX).map(|char| if char.is_control() { ' ' } else { char }).collect()
}

//! The installed modules. No decision depends on them.

mod audit;
mod fold;

use super::{
    AuditDetails, Operation, UndoAdvice,
    feature::{Feature, FoldContext, as_entries},
};
use crate::{
    FoldError, Policy,
    digest::{
        fields::{Fields, variants},
        writer::DigestWriter,
    },
};
use charter_events::{ModuleEvent, ModuleHost, ModuleRelease, Namespace, Offset, Timestamp};
use imbl::OrdMap;
use serde::{Deserialize, Serialize};

/// An installed module.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InstalledModule {
    /// The program that was installed last.
    pub release: ModuleRelease,
    /// When it was first installed.
    pub installed_at: Timestamp,
    /// The server that last took it on. That server may have stopped since.
    pub host: Option<ModuleHost>,
    /// What that server last recorded of it.
    pub connection: ModuleConnection,
    /// How far its uninstallation has come.
    pub uninstall: UninstallStage,
}

/// The state of a module's process.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ModuleConnection {
    /// This server has not started this program yet.
    Starting,
    /// It takes requests.
    Connected,
    /// It has stopped, for this cause.
    Disconnected(String),
}

/// How far the uninstallation of a module has come.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum UninstallStage {
    /// None was requested, or it was abandoned.
    None,
    /// The module refused the last one, for this cause.
    Refused(String),
    /// It was requested at this offset. The module has to agree, and to delete its data.
    Requested(Offset),
    /// The module is no longer needed. Its objects and keys are being removed.
    Removing,
}

impl UninstallStage {
    /// Whether an uninstallation has begun and not ended.
    pub const fn is_under_way(&self) -> bool {
        matches!(self, Self::Requested(_) | Self::Removing)
    }
}

/// All installed modules, by name.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Modules(#[serde(with = "as_entries")] OrdMap<Namespace, InstalledModule>);

variants! {
    ModuleConnection { Starting Connected Disconnected(cause) }
    UninstallStage { None Refused(cause) Requested(offset) Removing }
}

impl Feature for Modules {
    type Event<'a> = ModuleEvent<'a>;

    fn apply(&mut self, event: ModuleEvent<'_>, context: FoldContext<'_>) -> Result<(), FoldError> {
        fold::Fold { modules: &mut self.0, context }.apply(event)
    }

    fn digest(&self, digest: &mut DigestWriter) {
        for (name, module) in &self.0 {
            digest.text("module");
            digest.text(name.as_str());
            digest.bytes(module.release.digest.as_bytes());
            digest.optional(module.host.as_ref(), |digest, host| digest.id(host.server));
            digest.fields(&(&module.connection, &module.uninstall));
        }
    }

    fn audit_details(before: &Policy, event: ModuleEvent<'_>) -> AuditDetails {
        audit::details(before, event)
    }

    fn operation(_: &Policy, event: ModuleEvent<'_>) -> Operation {
        audit::operation(event)
    }

    fn undo_advice(event: ModuleEvent<'_>) -> Option<UndoAdvice> {
        let text = "a change of a module can't be undone: install, upgrade or uninstall the module instead";
        (!matches!(event, ModuleEvent::Acted(_))).then_some(UndoAdvice { code: "module", text })
    }
}

impl Policy {
    /// Returns the installed module of a name.
    pub fn module(&self, name: &str) -> Option<&InstalledModule> {
        self.features.modules.0.get(name)
    }

    /// Returns the installed modules, ordered by name.
    pub fn modules(&self) -> impl Iterator<Item = (&Namespace, &InstalledModule)> {
        self.features.modules.0.iter()
    }
}

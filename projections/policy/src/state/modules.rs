//! The installed modules. No decision depends on them.

use charter_events::{ModuleHost, ModuleRelease, Offset, Timestamp};
use serde::{Deserialize, Serialize};

/// An installed module.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InstalledModule {
    /// Its program.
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

//! What the module and the runtime say to each other.

use crate::settings::ServerSettings;
use charter_module_sdk::{Error, Result, Task};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::net::SocketAddr;

/// The object type, and the server type of the runtime.
pub(crate) const SERVER: &str = "minetest-server";
/// The kinds of resources.
pub(crate) const WORLD: &str = "world";
pub(crate) const MOD: &str = "mod";
pub(crate) const WORLD_BACKUP: &str = "backup";

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Action {
    Show,
    Configure,
    Delete,
    Start,
    Stop,
    Restart,
    ReadLog,
    SendCommand,
    ListBackups,
    Backup,
    DeleteBackup,
    /// Returns `null` for anything but a folder.
    ListFiles,
    ReadFile,
    WriteFile,
    DeleteFile,
    /// Its input is an [`Adoption`].
    Adopt,
}

impl Action {
    pub(crate) const fn is_job(self) -> bool {
        matches!(self, Self::Start | Self::Stop | Self::Restart | Self::Backup)
    }

    /// Whether it adds a running game, or data whose amount a user chooses.
    pub(crate) const fn takes_resources(self) -> bool {
        matches!(self, Self::Start | Self::Backup | Self::WriteFile)
    }

    pub(crate) fn task(self, object: &str) -> Task {
        Task::new(json!(self).as_str().unwrap_or_default(), object)
    }

    pub(crate) fn of(task: &Task) -> Result<Self> {
        Self::deserialize(json!(task.action))
            .map_err(|_| Error::invalid("the runtime does not know this action: upgrade it"))
    }
}

/// The output of [`Action::Show`].
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Status {
    /// Where the game listens, if it runs.
    pub(crate) address: Option<SocketAddr>,
    pub(crate) should_run: bool,
    /// How often the game has ended by itself.
    pub(crate) crashes: u32,
    pub(crate) settings: ServerSettings,
}

/// Makes a server count for the quota of the task's user.
#[derive(Serialize, Deserialize)]
pub(crate) struct Adoption {
    /// The server gets a quota for itself instead.
    pub(crate) has_own_quota: bool,
}

pub(crate) fn not_running() -> Error {
    Error::refused(409, "invalid_state", "the server is not running")
}

/// Whether the game may run, or be configured by, what a world has at this path.
pub(crate) fn is_code(path: &[String]) -> bool {
    // Some file systems ignore case, also beyond ASCII.
    path.first().is_none_or(|name| {
        !name.is_ascii()
            || ["worldmods", "game", "world.mt", "charter"].contains(&name.to_lowercase().as_str())
    })
}

/// Whether the game may run as Lua what is written to this path. Unlike code, such a file is harmless to delete.
pub(crate) fn may_hold_lua(path: &[String]) -> bool {
    // The game and its mods read saved tables by running them. The databases hold such tables, for objects and items.
    const BEGINNINGS: [&str; 7] = [
        "force_loaded.txt",
        "beds_player_spawns",
        "map.sqlite",
        "map.db",
        "players.sqlite",
        "players.db",
        "mod_storage",
    ];
    let first = path.first().map(|name| name.to_lowercase()).unwrap_or_default();
    let extension = path.last().and_then(|name| name.rsplit_once('.')).map(|(_, extension)| extension);
    is_code(path)
        || first == "players"
        || BEGINNINGS.iter().any(|beginning| first.starts_with(beginning))
        || extension.is_some_and(|extension| extension.eq_ignore_ascii_case("lua"))
}

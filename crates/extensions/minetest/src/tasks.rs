//! What the module and the runtime say to each other.

use crate::settings::ServerSettings;
use charter_module_sdk::{Error, Result, Task};
use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::json;
use std::{io, net::SocketAddr};

/// The object type, and the server type of the runtime.
pub(crate) const SERVER: &str = "minetest-server";
/// The kinds of resources.
pub(crate) const WORLD: &str = "world";
pub(crate) const MOD: &str = "mod";
pub(crate) const WORLD_BACKUP: &str = "backup";
/// The node's operator has set it up for games, so it gets servers for which no node is named.
pub(crate) const NEW_SERVERS: &str = "new-servers";
/// The folders of a server that hold its users' data.
pub(crate) const DATA_FOLDERS: [&str; 2] = ["world", "backups"];
/// The most bytes that one task reads.
pub(crate) const READ_BYTES_MAX: u64 = 15 * 1024 * 1024;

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
    /// Returns a [`Listing`].
    ListBackups,
    Backup,
    DeleteBackup,
    /// Returns a [`Listing`], or `null` for anything but a folder.
    ListFiles,
    ReadFile,
    WriteFile,
    DeleteFile,
    /// Its input is an [`Adoption`].
    Adopt,
    /// These four are tasks of a [`Part`]. The first two are for users, and the others for a move.
    ReadBackup,
    WriteBackup,
    SendPart,
    ReceivePart,
    /// Its input is a [`Restoration`].
    Restore,
    /// Returns a [`StoredFile`] for everything in the [`DATA_FOLDERS`].
    ListData,
    /// Makes room for a server that arrives. Its input is an [`Arrival`].
    Receive,
    /// Returns the ids of all servers of the node. It has no object.
    ListServers,
}

impl Action {
    pub(crate) const fn is_job(self) -> bool {
        matches!(self, Self::Start | Self::Stop | Self::Restart | Self::Backup)
    }

    /// Whether it adds a running game, or data whose amount a user chooses.
    pub(crate) const fn takes_resources(self) -> bool {
        matches!(self, Self::Start | Self::Backup | Self::WriteFile | Self::WriteBackup | Self::Restore)
    }

    pub(crate) fn task_with(self, object: &str, input: &impl Serialize) -> Task {
        Task { input: json!(input).to_string().into(), ..self.task(object) }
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

impl Status {
    pub(crate) fn require_restorable(&self) -> Result {
        if self.settings.protected {
            return Err(invalid_state("the server is protected"));
        }
        if self.should_run || self.address.is_some() {
            return Err(invalid_state("stop the server before you restore a backup"));
        }
        Ok(())
    }
}

/// The input of a request for a [`Listing`]. During a rolling upgrade, a runtime of release 0.6.0 needs it.
pub(crate) const WITH_DETAILS: &[u8] = b"details";

/// What is in a folder.
pub(crate) type Listing = Vec<FolderEntry>;

#[derive(Serialize, Deserialize)]
pub(crate) struct FolderEntry {
    pub(crate) name: String,
    pub(crate) folder: bool,
    /// A folder has none.
    pub(crate) bytes: Option<u64>,
    pub(crate) modified_at: Option<DateTime<Utc>>,
}

/// Makes a server count for the quota of the task's user.
#[derive(Serialize, Deserialize)]
pub(crate) struct Adoption {
    /// The server gets a quota for itself instead.
    pub(crate) has_own_quota: bool,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Restoration {
    pub(crate) backup: String,
    pub(crate) may_change_mods: bool,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Arrival {
    pub(crate) settings: ServerSettings,
    /// What its files will count for a quota.
    pub(crate) bytes: u64,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct StoredFile {
    /// Below the server's folder.
    pub(crate) path: String,
    /// A folder has none.
    pub(crate) bytes: Option<u64>,
}

/// A part of a file that is too large for one message. The bytes to write are the task's input.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Part {
    pub(crate) path: String,
    pub(crate) offset: u64,
    /// The most bytes to read. Without it, all that follow.
    pub(crate) length: Option<u64>,
    /// The size of the whole file that is written. A folder has none.
    pub(crate) total: Option<u64>,
}

impl Part {
    pub(crate) fn task(&self, action: Action, object: &str) -> Task {
        Task { arguments: vec![json!(self).to_string()], ..action.task(object) }
    }

    pub(crate) fn of(task: &Task) -> Result<Self> {
        Ok(serde_json::from_str(&task.arguments.concat()).map_err(io::Error::from)?)
    }
}

pub(crate) fn input_of<T: DeserializeOwned>(task: &Task) -> Result<T> {
    Ok(serde_json::from_slice(&task.input).map_err(io::Error::from)?)
}

pub(crate) fn invalid_state(detail: impl Into<String>) -> Error {
    Error::refused(409, "invalid_state", detail)
}

/// Whether a path below a server's folder belongs to a mod. The files of the console are written at each start.
pub(crate) fn is_of_a_mod(path: &str) -> bool {
    // Compare case-sensitively: `Charter/` is a different mod, and is not overwritten at startup.
    let is_console = matches!(path.strip_prefix("world/worldmods/charter/"), Some("init.lua" | "mod.conf"));
    let path = path.to_lowercase();
    (path.starts_with("world/worldmods/") || path.starts_with("world/game/")) && !is_console
}

pub(crate) fn not_running() -> Error {
    invalid_state("the server is not running")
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

//! The operator's settings for the host, and a user's settings for one server.

use charter_input::with_invisible_character;
use charter_module_sdk::{Error, Result};
use charter_read_file::read_small_text;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::{
    io,
    net::{IpAddr, Ipv4Addr},
    path::{Path, PathBuf},
};

/// The host of the module.
pub(crate) const LOCAL_NODE: &str = "local";
/// Where Debian has the game. That folder is not on the path of a service.
const DEBIAN_PROGRAM: &str = "/usr/games/minetestserver";
pub(crate) const MOTD_CHARS_MAX: u16 = 500;

/// `host.toml` in the data folder of the module or the runtime.
#[derive(Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct HostSettings {
    pub(crate) program: PathBuf,
    pub(crate) game: String,
    pub(crate) address: IpAddr,
    /// Each running server has a port of this range, which limits their number too.
    pub(crate) first_port: u16,
    pub(crate) last_port: u16,
    /// The most memory of one game, and the size of its largest file.
    pub(crate) memory_mib: u32,
    pub(crate) file_mib: u32,
    /// The most running games of one owner. Without it, a quarter of the ports.
    games_per_owner: Option<u16>,
    /// The most that the worlds, backups and logs of one owner take together.
    pub(crate) mib_per_owner: u32,
    /// The free space that games leave on the disk, for Charter's log or the agent's records.
    pub(crate) reserve_mib: u32,
    /// Whether code may be put into worlds.
    pub(crate) mods: bool,
    /// Where new servers go unless a node is chosen. Only the module reads it.
    pub(crate) default_node: Option<String>,
    /// How long a game goes on without its supervisor. With 0 it stops with it.
    pub(crate) unsupervised_seconds: u32,
}

impl Default for HostSettings {
    fn default() -> Self {
        Self {
            program: default_program(),
            game: "minetest".into(),
            address: Ipv4Addr::LOCALHOST.into(),
            first_port: 30_000,
            last_port: 30_019,
            memory_mib: 2_048,
            file_mib: 16_384,
            games_per_owner: None,
            mib_per_owner: 10_240,
            reserve_mib: 1_024,
            mods: true,
            default_node: None,
            unsupervised_seconds: 3_600,
        }
    }
}

/// Returns Debian's game if it is installed, or else one on the path.
fn default_program() -> PathBuf {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let folders = std::env::split_paths(&path).filter(|folder| folder.is_absolute());
    let on_path = folders.map(|folder| folder.join("minetestserver"));
    let mut candidates = std::iter::once(PathBuf::from(DEBIAN_PROGRAM)).chain(on_path);
    candidates.find(|program| program.is_file()).unwrap_or_else(|| DEBIAN_PROGRAM.into())
}

impl HostSettings {
    pub(crate) fn read(data_folder: &Path) -> Result<Self> {
        let text = if_found(read_small_text(&data_folder.join("host.toml")))?.unwrap_or_default();
        toml::from_str(&text).map_err(|error| {
            let cause = with_invisible_character(error.message(), &text, None);
            Error::refused(500, "invalid_settings", format!("`host.toml` is invalid: {cause}"))
        })
    }

    pub(crate) fn games_per_owner(&self) -> usize {
        let ports = (self.first_port..=self.last_port).len();
        self.games_per_owner.map_or((ports / 4).max(1), usize::from)
    }
}

/// What users can set. Other settings of the game could turn off its sandbox, or name files of the host.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct ServerSettings {
    /// The server can't be deleted, and the module objects to its uninstallation.
    pub(crate) protected: bool,
    pub(crate) restart: RestartPolicy,
    motd: Option<String>,
    max_users: Option<u8>,
    creative_mode: Option<bool>,
    enable_damage: Option<bool>,
    enable_pvp: Option<bool>,
}

/// What happens when a game ends by itself.
#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum RestartPolicy {
    #[default]
    OnCrash,
    Never,
}

impl ServerSettings {
    fn members(&self) -> Map<String, Value> {
        json!(self).as_object().cloned().unwrap_or_default()
    }

    pub(crate) fn with(&self, changes: Map<String, Value>) -> Result<Self> {
        let members = self.members().into_iter().chain(changes).collect();
        let changed: Self = serde_json::from_value(Value::Object(members))
            .map_err(|error| Error::invalid(error.to_string()))?;
        let motd = changed.motd.as_deref().unwrap_or_default();
        // In the game's file, three quotes begin a value of several lines, and a brace begins a group.
        if motd.chars().count() > usize::from(MOTD_CHARS_MAX)
            || motd.contains(char::is_control)
            || matches!(motd.trim(), "\"\"\"" | "{")
        {
            return Err(Error::invalid(format!(
                "`motd` must be one line of at most {MOTD_CHARS_MAX} characters"
            )));
        }
        Ok(changed)
    }

    /// Returns the lines for `minetest.conf`.
    pub(crate) fn lines(&self) -> String {
        let line = |(key, value): (String, Value)| match value {
            _ if key == "protected" || key == "restart" => None,
            Value::Null => None,
            Value::String(text) => Some(format!("{key} = {text}\n")),
            value => Some(format!("{key} = {value}\n")),
        };
        self.members().into_iter().filter_map(line).collect()
    }
}

/// Turns a missing file into `None`.
pub(crate) fn if_found<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

//! The module's permissions and object type.

use crate::tasks::{MOD, SERVER, WORLD, WORLD_BACKUP};
use charter_module_sdk::{Capabilities, Description, ObjectType, Permission};

pub(crate) const READ: &str = "minetest.server.read";
pub(crate) const CREATE: &str = "minetest.server.create";
pub(crate) const MANAGE: &str = "minetest.server.manage";
pub(crate) const START: &str = "minetest.server.start";
pub(crate) const STOP: &str = "minetest.server.stop";
pub(crate) const RESTART: &str = "minetest.server.restart";
pub(crate) const CONSOLE: &str = "minetest.server.console";
pub(crate) const CONFIGURE: &str = "minetest.server.configure";
pub(crate) const BACKUP: &str = "minetest.server.backup";
pub(crate) const READ_FILES: &str = "minetest.serverfile.read";
pub(crate) const WRITE_FILES: &str = "minetest.serverfile.write";
pub(crate) const INSTALL_MODS: &str = "minetest.mod.install";
pub(crate) const CHOOSE_NODE: &str = "minetest.node.choose";
pub(crate) const USE_LOCAL_NODE: &str = "minetest.node.local";
pub(crate) const OWN_QUOTA: &str = "minetest.quota.separate";

/// The permissions that each capability of a runtime gives a meaning to. The catalog never depends on a node.
const BY_CAPABILITY: [(&str, &[&str]); 4] = [
    (SERVER, &[READ, CREATE, MANAGE, START, STOP, RESTART, CONSOLE, CONFIGURE]),
    (WORLD, &[READ_FILES, WRITE_FILES]),
    (MOD, &[INSTALL_MODS]),
    (WORLD_BACKUP, &[BACKUP]),
];

/// Returns the permissions whose actions a runtime can carry out.
pub(crate) fn supported_by(runtime: &Capabilities) -> Vec<&'static str> {
    let has =
        |wanted: &str| runtime.server_types.iter().chain(&runtime.resource_kinds).any(|name| name == wanted);
    BY_CAPABILITY.into_iter().filter(|(name, _)| has(name)).flat_map(|(_, keys)| keys).copied().collect()
}

pub(crate) fn description() -> Description {
    Description {
        name: "minetest".into(),
        title: "Minetest".into(),
        version: env!("CARGO_PKG_VERSION").into(),
        permissions: vec![
            Permission::new(READ, "See a server", &[SERVER]),
            Permission::new(CREATE, "Create servers", &["folder"]),
            Permission::new(MANAGE, "Rename and delete a server", &[SERVER]),
            Permission::new(START, "Start a server", &[SERVER]),
            Permission::new(STOP, "Stop a server", &[SERVER]),
            Permission::new(RESTART, "Restart a running server", &[SERVER]),
            Permission::new(CONSOLE, "Read a server's log and send it commands", &[SERVER]),
            Permission::new(CONFIGURE, "Change a server's settings", &[SERVER]),
            Permission::new(BACKUP, "Back up a server's world", &[SERVER]),
            Permission::new(READ_FILES, "Read the files of a server's world", &[SERVER]),
            Permission::new(WRITE_FILES, "Change the files of a server's world, except code", &[SERVER]),
            Permission::new(INSTALL_MODS, "Put code into worlds, which then runs on the host", &[]),
            Permission::new(CHOOSE_NODE, "Choose the node of a new server", &[]),
            Permission::new(USE_LOCAL_NODE, "Put servers on Charter's own host", &[]),
            Permission::new(OWN_QUOTA, "Create servers that each have a quota of their own", &[]),
        ],
        object_types: vec![ObjectType::new(SERVER, "minetest.server")],
        needs_data_folder: true,
    }
}

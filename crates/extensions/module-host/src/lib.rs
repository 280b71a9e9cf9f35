//! Modules and agents, as far as they run in the server.

mod codes;
mod modules;
mod nodes;
mod peers;
mod routes;

pub use modules::{ModuleError, Modules, ModulesConfig};
pub use nodes::Nodes;
pub use routes::FEATURE;

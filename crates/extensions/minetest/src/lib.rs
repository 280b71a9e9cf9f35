//! Minetest servers. The module decides who may do what, and the runtime does it: behind an agent, or in the module's
//! own process for the node `local`. Both use only the SDK.

mod module;
mod runtime;
mod settings;
mod tasks;

pub use module::MinetestModule;
pub use runtime::MinetestRuntime;

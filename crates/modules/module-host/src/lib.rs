//! Modules and agents, as far as they run in the server.

mod modules;
mod nodes;
mod peers;

pub use charter_module_protocol::{ForwardedRequest, HttpRequest, HttpResponse};
pub use modules::{ModuleError, Modules, ModulesConfig};
pub use nodes::Nodes;

//! Runs installed modules, answers their calls, and passes requests to them from any server. The log says which server
//! runs a module and how far its uninstallation has come; this crate makes the processes follow it. Must not know HTTP
//! routes or the command line.

mod deletion;
mod description;
mod error;
mod host_calls;
mod instance;
mod modules;
mod peer;
mod program;
mod requests;
mod shared;
mod supervisor;

pub use charter_module_protocol::{ForwardedRequest, HttpRequest, HttpResponse};
pub use error::ModuleError;
pub use modules::Modules;
pub use shared::ModulesConfig;

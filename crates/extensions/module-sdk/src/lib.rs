//! Write a module for Charter: implement [`Module`], and call [`serve`] from `main`. `docs/modules/writing-modules.md`
//! has a whole one. A [`Runtime`] is its counterpart on a node. Must not know the internals of the server or the agent.

#![warn(missing_docs)]

mod error;
mod host;
mod module;
mod runtime;
mod serve;

pub use charter_module_protocol::{
    Caller, Capabilities, Description, GLOBAL, HttpResponse as Response, Job, ListFilter, Node, Object,
    ObjectType, Permission, Problem, QueueJob, Task, UninstallOutlook,
};
pub use charter_module_screens as screens;
pub use error::{Error, Result, log_error, log_info};
pub use host::Host;
pub use module::{Module, Request};
pub use runtime::{Progress, Runtime, serve_runtime};
pub use serve::serve;

//! Write a module for Charter: implement [`Module`], and call [`serve`] from `main`. `docs/writing-modules.md` has a
//! whole one. Must not know the server's internals: a module links none of them.

mod error;
mod host;
mod module;
mod serve;

pub use charter_module_protocol::{
    Caller, Description, GLOBAL, HttpResponse as Response, Object, ObjectType, Permission, Problem,
};
pub use error::{Error, Result, log_error, log_info};
pub use host::Host;
pub use module::{Module, Request};
pub use serve::serve;

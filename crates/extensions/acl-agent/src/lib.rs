//! Keeps the access control lists of many nodes from one place.
//!
//! The module checks and records what a user requests. The runtime on a node does it, with the file servers and the
//! passwords that only this node knows. This crate must not know Charter's server, or how a list is planned.

mod module;
mod runtime;
mod targets;

pub use module::AclModule;
pub use runtime::AclRuntime;

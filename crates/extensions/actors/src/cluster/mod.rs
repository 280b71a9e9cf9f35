//! The nodes of one app: this node's lease, the others' heartbeats, and messages to them.

pub(crate) mod lease;
pub(crate) mod members;
pub(crate) mod protocol;

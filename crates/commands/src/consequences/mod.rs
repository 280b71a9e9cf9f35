//! What a command also ends. [`crate::decide`] appends these events to the command's own events, so that no command has
//! to know about escalations, access requests or the work of agents.

pub(crate) mod access_requests;
pub(crate) mod agent_work;
mod concerned_escalations;
pub(crate) mod customers;
pub(crate) mod escalations;

//! The server's end of agents: enrolls them, holds their connections, and hands them jobs and calls. Credentials,
//! connections and jobs are in the log, so any server can take any agent. Must not know modules or HTTP routes.

mod calls;
mod certificates;
mod housekeeping;
mod listener;
mod nodes;
mod service;
mod session;
mod shared;

pub use nodes::Nodes;

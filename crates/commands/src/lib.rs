//! Commands, their guards, and the events that result from them.
//!
//! Pure and sync. Owns every rule on who may change what. Must not know where events are stored, how a request
//! arrived, or what time it is: the caller passes the time, the ids and the limits. This crate writes nothing. A
//! command is decided against one [`Policy`](charter_policy::Policy), and the result is a list of events or a
//! [`Refusal`].

pub mod agents;
pub mod apps;
mod authorize;
mod batch;
pub mod catalog;
mod command;
mod context;
pub mod core_catalog;
pub mod credentials;
mod decide;
mod delegation;
pub mod escalations;
pub mod grants;
pub mod groups;
mod guard;
pub mod history;
pub mod installation;
mod issuer_limit;
mod last_administrator;
mod limits;
pub mod modules;
pub mod objects;
pub mod operations;
mod refusal;
mod reserved;
pub mod roles;
pub mod users;

pub use agents::*;
pub use apps::*;
pub use batch::{BATCH_COMMANDS_MAX, BatchStep, CommandBatch};
pub use catalog::*;
pub use command::Command;
pub use context::{CommandEvents, Context, Ids};
pub use credentials::*;
pub use decide::decide;
pub use escalations::*;
pub use grants::*;
pub use groups::*;
pub use guard::Guard;
#[cfg(feature = "mutants")]
pub use guard::{Guards, STAGED_EVENTS};
pub use history::*;
pub use installation::*;
pub use issuer_limit::link_exceeds_issuer;
pub use limits::Limits;
pub use modules::*;
pub use objects::*;
pub use operations::*;
pub use refusal::{Class, Code, REFUSALS, Refusal};
pub use roles::*;
pub use users::*;

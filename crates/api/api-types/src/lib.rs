//! The request and response bodies of the API, one struct each. Server and client use the same types. Must not know
//! where the data comes from.
//!
//! Requests with unknown members are refused. Responses can get new members, so clients must ignore unknown ones.

#![warn(missing_docs)]

mod access;
mod agents;
mod apps;
mod audit;
mod catalog;
mod changes;
mod common;
mod demo;
mod escalations;
mod gateway;
mod grants;
mod groups;
mod invitations;
mod modules;
mod objects;
mod oidc;
mod projections;
mod question_details;
mod questions;
mod roles;
mod schema;
mod scim;
mod servers;
mod session;
mod summary;
mod undo;
mod users;

pub use access::*;
pub use agents::*;
pub use apps::*;
pub use audit::*;
pub use catalog::*;
pub use changes::*;
pub use common::*;
pub use demo::*;
pub use escalations::*;
pub use gateway::*;
pub use grants::*;
pub use groups::*;
pub use invitations::*;
pub use modules::*;
pub use objects::*;
pub use oidc::*;
pub use projections::*;
pub use question_details::*;
pub use questions::*;
pub use roles::*;
pub use schema::*;
pub use scim::*;
pub use servers::*;
pub use session::*;
pub use summary::*;
pub use undo::*;
pub use users::*;

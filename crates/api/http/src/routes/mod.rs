//! The request handlers, one file for each area. A handler parses the request, calls a use case, and builds the
//! response.

pub(crate) mod audit;

pub(crate) mod agents;
pub(crate) mod apps;
pub(crate) mod backups;
pub(crate) mod clock;
pub(crate) mod decisions;
pub(crate) mod demo;
pub(crate) mod deploys;
pub(crate) mod diff;
pub(crate) mod eligibilities;
pub(crate) mod escalations;
pub(crate) mod gateway;
pub(crate) mod grants;
pub(crate) mod groups;
pub(crate) mod health;
pub(crate) mod history;
pub(crate) mod invitations;
pub(crate) mod me;
pub(crate) mod module_api;
pub(crate) mod modules;
pub(crate) mod object_access;
pub(crate) mod objects;
pub(crate) mod oidc;
pub(crate) mod operations;
pub(crate) mod permissions;
pub(crate) mod preview;
pub(crate) mod projections;
pub(crate) mod roles;
pub(crate) mod session;
pub(crate) mod setup;
pub(crate) mod sharing;
pub(crate) mod tokens;
pub(crate) mod transparency_log;
pub(crate) mod undo;
pub(crate) mod users;

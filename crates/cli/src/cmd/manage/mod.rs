//! The verbs that manage access.

pub(crate) mod acl;
pub(crate) mod agent;
pub(crate) mod catalog;
mod catalog_types;
pub(crate) mod ceiling;
pub(crate) mod deploy;
pub(crate) mod eligibility;
pub(crate) mod escalate;
pub(crate) mod folder;
pub(crate) mod grant;
pub(crate) mod group;
mod handover;
mod homes;
mod identity;
pub(crate) mod import;
pub(crate) mod integration;
pub(crate) mod invitation;
pub(crate) mod module;
pub(crate) mod object;
mod offboard;
pub(crate) mod permission;
pub(crate) mod request;
mod reset_links_in_bulk;
pub(crate) mod review;
pub(crate) mod role;
mod sharing;
pub(crate) mod user;

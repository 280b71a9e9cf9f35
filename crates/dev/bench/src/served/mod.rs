//! Measurements of the real program `charter`, over HTTP on loopback. The load comes from a process of its own.

pub(crate) mod aging;
pub(crate) mod bare_commands;
pub(crate) mod bare_decisions;
pub(crate) mod cerbos;
pub(crate) mod checks;
pub(crate) mod commands;
pub(crate) mod customers;
pub(crate) mod decision_log;
pub(crate) mod documents;
pub(crate) mod feed;
pub(crate) mod hostile;
pub(crate) mod lists;
pub(crate) mod load;
pub(crate) mod map;
pub(crate) mod members;
pub(crate) mod mirror;
pub(crate) mod pages;
pub(crate) mod past;
pub(crate) mod revocations;
pub(crate) mod search;
pub(crate) mod start;
pub(crate) mod summaries;
pub(crate) mod sync;
pub(crate) mod writer_alone;

mod application;
mod bare;
mod client;
mod comparisons;
mod customer_items;
mod distant;
mod fleet;
mod grants;
mod pairs;
mod process;
mod server;

//! The verbs that run and maintain a server.

pub(crate) mod backup;
pub(crate) mod clock;
pub(crate) mod config;
mod dev_company;
mod dev_server;
pub(crate) mod keys;
pub(crate) mod projections;
pub(crate) mod serve;
pub(crate) mod servers;

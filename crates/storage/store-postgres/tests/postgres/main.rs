//! The PostgreSQL store: conformance, privileges, opening, lost connections, damage, several servers.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, clippy::panic, reason = "these are tests")]

mod certificates;
mod common;
mod conformance;
mod damage;
mod few_round_trips;
mod lost_connections;
mod managed;
mod migration;
mod opening;
mod pooler;
mod privileges;
mod proxy;
mod servers;
mod settings;
mod stale_head;
mod standby;
mod tables;

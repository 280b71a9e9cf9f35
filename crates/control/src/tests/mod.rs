//! The control plane as a whole, on a store in memory that tests can pause and make fail.

mod account_security;
mod as_of;
mod consistency;
mod credentials_made_by_others;
mod failures;
mod fair_share;
mod faulty_store;
mod fixture;
mod fleet;
mod fleet_identity;
mod gateway_sessions;
mod idempotency;
mod identity;
mod linked_identities;
mod log;
mod name_search;
mod one_time_links;
mod previews;
mod racing_servers;
mod secret_leaks;
mod seeded_bugs;
mod sign_in;
mod sqlite;
mod store_outage;
mod tables;
mod undo;

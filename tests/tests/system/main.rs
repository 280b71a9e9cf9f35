//! End-to-end tests with real server processes, databases and sockets.
//!
//! The modules that are only compiled on Linux need `/proc`, `LD_PRELOAD` or network namespaces.

#[cfg(test)]
mod access_feed;
mod access_reviews;
#[cfg(target_os = "linux")]
mod account_security;
#[cfg(test)]
mod actors;
mod authzen;
mod clocks;
mod conditional_append;
mod configuration;
mod consumer_projection;
#[cfg(test)]
mod decision_log;
#[cfg(test)]
mod deploy_cli;
#[cfg(target_os = "linux")]
mod durability;
mod erasure;
mod escalation;
#[cfg(test)]
mod exported_files;
#[cfg(test)]
#[cfg(target_os = "linux")]
mod faults;
mod faults_nats;
mod faults_postgres;
#[cfg(test)]
mod gateways;
#[cfg(test)]
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod instructions;
#[cfg(test)]
mod keys;
#[cfg(test)]
mod kubernetes;
#[cfg(test)]
mod list_filter;
mod lost_events;
#[cfg(test)]
#[cfg(target_os = "linux")]
mod modules;
mod oidc;
mod one_server;
mod openapi_fuzz;
mod openmetrics;
#[cfg(test)]
mod operations;
mod projections;
mod protocols_across_servers;
mod race;
mod rebuilt_projections;
mod request_memory;
mod restore;
mod revocation;
mod scim;
#[cfg(test)]
mod second_factor;
mod secret_leaks;
mod servers;
#[cfg(test)]
mod sign_in_history;
mod sql_examples;
mod start_errors;
mod stuck_parts;
mod sync;
mod synchronous_standby;
mod table_versions;
mod tamper;
mod token_life;
mod traces;
#[cfg(test)]
mod unregistered_rows;
mod upgrade;

//! What an operator does with real servers: scheduled backups, restores, and the example for production.

mod bad_files;
mod bucket_requests;
mod copies;
mod defaults;
mod drill;
mod lost_database;
mod picky_bucket;
mod place;
mod production_example;
mod replacement;
mod schedule;
mod site;
mod upkeep;
mod verdict;

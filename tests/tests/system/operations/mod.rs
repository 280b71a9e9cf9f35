//! What an operator does with real servers: scheduled backups, restores, and the example for production.

mod drill;
mod production_example;
mod schedule;
mod site;
mod upkeep;

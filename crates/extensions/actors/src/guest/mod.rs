//! Runs an actor's code. Everything here blocks its thread, and stores nothing in the bucket.

pub(crate) mod cache;
mod database;
pub(crate) mod engine;
mod imports;
pub(crate) mod instance;
mod memory_limit;

pub(crate) use imports::Turn;

//! The hash chain, snapshots, and the store in memory.

mod as_of;
mod bit_flips;
mod chain;
mod hooks;
mod memory;
mod snapshot_files;

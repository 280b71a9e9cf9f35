//! The hash chain, the Merkle tree, snapshots, and the store in memory.

mod as_of;
mod bit_flips;
mod chain;
mod hooks;
mod memory;
mod merkle;
mod snapshot_files;

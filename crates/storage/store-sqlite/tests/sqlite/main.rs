//! The SQLite store: the suite every store passes, opening, damage, killed servers, full disks.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, clippy::panic, reason = "these are tests")]

mod common;
mod conformance;
mod damage;
mod file_bit_flips;
mod full_disk;
mod kill;
mod opening;
mod other_writer;
mod stale_head;
mod tables;

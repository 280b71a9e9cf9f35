//! Tests of durability. Killing processes proves nothing about it, because the page cache survives a kill. Here the
//! disk itself is slow, hangs, fails or is full, and clients disconnect at any time. No response may be sent before the
//! data is on disk, and no acknowledged command may be lost.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, clippy::panic, reason = "these are tests")]

mod aborted_requests;
mod fsync;
pub(crate) mod fsync_shim;
mod full_disk;
mod killed_commit;
pub(crate) mod small_disk;

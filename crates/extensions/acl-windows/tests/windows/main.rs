//! The target and its model of descriptors, against a real smbd, Samba's library, and results recorded on Windows.
//!
//! Random tests are seeded and short. With `CHARTER_TEST_FULL=1` they run their full counts.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, clippy::print_stderr, reason = "test code")]

mod declarations;
mod failures;
mod files;
mod fixture;
mod icacls;
mod in_use;
mod inheritance;
mod oracle;
mod random;
mod random_plans;
mod server;
mod undo;
mod unseen;

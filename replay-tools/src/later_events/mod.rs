//! The events that followed a backup, and that a restore has found in the stream or in the old store.
//!
//! These events are not trusted, because every publisher on the stream can forge them. So none is copied into the log.
//! An event that took access away becomes the ordinary command again, which passes the guards and may give no user
//! anything. Pure, except for [`Plan::append`].

mod plan;
mod remedy;
mod words;

pub use plan::{Fate, LaterChange, Plan};
pub use words::Usernames;

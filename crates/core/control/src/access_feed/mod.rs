//! The feed of the changes of access. It passes commands and instants to [`charter_policy::changes`], in order, and
//! returns the rows in pages. Must not know HTTP, or check whether the caller may follow the feed.
//!
//! The server stores nothing about a consumer. A [`FeedCursor`] names a state of the log and a time, and every change
//! is the difference to the next such pair. So a consumer's rows always equal the access at its cursor.

mod cursor;
mod position;
mod question;
mod reader;
mod step;

pub use crate::feed_resources::{CONSUMERS_MAX, FeedError};
pub use cursor::FeedCursor;
pub use question::FeedQuestion;
pub use reader::{FeedChange, FeedPage, FeedReader, FeedStart};
pub use step::{FeedCause, FeedObject, FeedRow};

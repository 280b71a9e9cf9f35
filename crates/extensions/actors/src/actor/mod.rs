//! One actor on this node: its mailbox, its events, and its state in the bucket.

pub(crate) mod erase;
mod handling;
pub(crate) mod mailboxes;
mod record;
mod resident;
mod writer;

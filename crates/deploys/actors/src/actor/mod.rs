//! One actor on this node: its mailbox, its events, and its state in the bucket.

mod handling;
pub(crate) mod mailboxes;
mod record;
mod resident;

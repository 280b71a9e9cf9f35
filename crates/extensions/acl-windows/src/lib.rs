//! Access control lists on Windows file servers, and in files of descriptors.
//!
//! A file server stores what it is sent, and leaves it to the client to pass inherited entries on. So a plan reads
//! everything below the declared paths, computes each new descriptor (`plan`), and an apply writes them, parents first.
//! The server has no place for managed entries or history; a journal on this machine holds them. This crate must not
//! know the language of declarations, or Charter's server.

mod abbreviations;
mod accounts;
mod accounts_file;
mod apply;
mod causes;
mod inheritance;
mod journal;
mod path;
mod plan;
mod rebase;
mod steps;
mod target;
mod text;
mod tree;
mod volume;

pub use target::{Settings, WindowsTarget};
pub use volume::{Credential, ShareAddress};

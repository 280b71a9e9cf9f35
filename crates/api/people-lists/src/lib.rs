//! Reads people and their groups from the exports of directories, in CSV or LDIF, and from lists that a user pastes.
//! Must not know which users exist, or where a text comes from.

#![warn(missing_docs)]

mod columns;
mod csv_export;
mod entry;
mod export;
mod ldif_export;
mod memberships;
mod pasted;
mod person;
mod table;
#[cfg(test)]
mod tests;

pub use columns::{Column, ColumnChoice, Field};
pub use entry::Entry;
pub use export::Export;
pub use memberships::{Group, Member, Membership, read_memberships};
pub use pasted::{PastedList, read_pasted};
pub use person::Person;
pub use table::{InvalidList, Line, LineFault};

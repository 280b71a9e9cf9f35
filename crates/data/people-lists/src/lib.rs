//! Reads people and their groups: Charter's own CSV, the exports of directories in CSV or LDIF, and pasted lists.
//! Must not know which users exist, or where a text comes from.

#![warn(missing_docs)]

mod columns;
mod csv_export;
mod distinguished_name;
mod entry;
mod export;
mod fields;
mod group;
mod ldif_export;
mod members;
mod memberships;
mod moment;
mod pasted;
mod person;
mod rows;
mod status;
mod table;
#[cfg(test)]
mod tests;

pub use columns::{Column, ColumnChoice, ReadOptions, Subject};
pub use entry::Entry;
pub use export::Export;
pub use fields::Field;
pub use group::{Group, Origin};
pub use members::{Member, Names};
pub use memberships::{GroupSelection, Membership, Memberships, Target, read_memberships};
pub use pasted::{PastedList, read_pasted};
pub use person::Person;
pub use status::Status;
pub use table::{InvalidList, Line, LineFault};

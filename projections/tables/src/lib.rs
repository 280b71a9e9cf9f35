//! Projections: tables derived from events, for the history and plain SQL.
//!
//! Pure and synchronous. Owns the columns of the tables and the rows that each event makes. Must not know any
//! database, nor which callers may see a row: the policy decides that.

mod access_index;
mod all_projections;
mod audit_history;
mod changes;
mod column_values;
mod digest;
mod directory;
mod grant_sets;
mod grants;
mod projection;
pub mod rows;

pub use access_index::{ACCESS_INDEX, AccessIndex};
pub use all_projections::{PROJECTIONS, projection};
pub use audit_history::{AUDIT_HISTORY, AuditHistory};
pub use changes::{Action, Change, Changes, Values};
pub use digest::RowsDigest;
pub use directory::{DIRECTORY, Directory};
pub use grant_sets::{GRANT_SETS, GrantSets};
pub use projection::{ApplyError, Projection, RecordedEvent};
pub use rows::{Column, Kind, Row, Spec, TableSpec, Value, ValueRef};

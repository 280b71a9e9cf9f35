//! The changes of access: who gained or lost which permission where, in the order of the log, and by which cause.
//!
//! Access changes only at a command, or where a grant begins or ends. The events or grants of such a step say which
//! decisions may differ (`regions`). The evaluator makes those decisions before and after the step (`rows`), so this
//! module has no rule about who is allowed. Its reasons also lead to the event that decided a row (`causes`).
//! [`AccessReplay`] takes the steps of a log one after the other.

mod causes;
pub(crate) mod filter;
mod regions;
mod replay;
pub(crate) mod rows;

pub use filter::{AccessFilter, Places};
pub use regions::AccessState;
pub use replay::{AccessReplay, LoggedCommand};
pub use rows::{AccessChange, AccessRow, AccessRows, RowCauses, RowPosition};

//! Reads tables with Charter's own columns into members with their line numbers: CSV as spreadsheets save it, and JSON.
//! Must not know what a member means, or where a file comes from.

#![warn(missing_docs)]

mod columns;
mod csv;
mod formula;
mod json;
mod records;

pub use columns::Columns;
pub use csv::{list_items, read_csv};
pub use formula::{escape_formula, unescape_formula};
pub use json::read_json;
pub use records::{RecordTooLong, Records, SEPARATORS};

use serde_json::{Map, Value};

/// The most lines of one file. A reader may stop after one more.
pub const LINES_MAX: usize = 100_000;

/// The number of a line, and its members or why it is invalid.
pub type RawLine = (u64, Result<Map<String, Value>, String>);

/// Why a whole file can't be read.
#[derive(Debug)]
pub struct InvalidFile {
    /// What is wrong, for the user who wrote the file.
    pub message: String,
    /// What the user can do about it.
    pub hint: Option<String>,
}

impl InvalidFile {
    fn new(message: impl Into<String>) -> Self {
        Self { message: message.into(), hint: None }
    }

    fn hint(self, hint: String) -> Self {
        Self { hint: Some(hint), ..self }
    }
}

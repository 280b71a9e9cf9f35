//! The rows of an export before their meaning is known, and the faults of a list.

use std::collections::BTreeMap;
use uuid::Uuid;

/// The most rows of one export, and the most memberships.
pub(crate) const ROWS_MAX: usize = 100_000;
/// An export of every attribute of Active Directory with Exchange has a few hundred columns.
pub(crate) const COLUMNS_MAX: usize = 2_000;

/// Why a whole list can't be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidList {
    /// No line near the beginning has a known heading.
    #[error("no column has a heading that says who a user is, such as `username` or `email`")]
    NoHeadings,
    /// The list has people, and nothing about their groups.
    #[error("the file does not say which group its users are members of")]
    NoGroup,
    /// The user has said what a column means, and no column has this heading.
    #[error("the file has no column `{0}`")]
    NoSuchColumn(String),
    /// The list is above a limit.
    #[error("the list has more than {limit} {what}")]
    TooMany {
        /// The limit.
        limit: usize,
        /// What is counted, in the plural.
        what: &'static str,
    },
    /// The text breaks the rules of its format.
    #[error("line {line}: {cause}")]
    Malformed {
        /// The line, from 1.
        line: u64,
        /// What is wrong there.
        cause: &'static str,
    },
}

/// Why one line can't be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LineFault {
    /// It is not known which cell means what.
    #[error("the cells don't match the headings; a cell with the separator in it needs quotes")]
    UnclearColumns,
    /// A column of the status has this unknown value.
    #[error("`{0}` does not say whether the account is enabled; write `active` or `suspended`")]
    UnknownStatus(String),
    /// The line has no name from which the slug of a group follows.
    #[error("the line names no group")]
    NoGroup,
    /// Two groups of the directory would become the group with this slug.
    #[error("another group of the file also becomes `{0}`; rename one of the two groups in the file")]
    SameSlug(String),
    /// PowerShell wrote the type of a list instead of its items.
    #[error("PowerShell left the list out of this line; export the list as text, with `-join ';'`")]
    ListLeftOut,
}

/// What was read from one line of a list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Line<T> {
    /// The line in which the entry begins, from 1.
    pub number: u64,
    /// The entry, or why it can't be read.
    pub read: Result<T, LineFault>,
}

/// The cells of a row that are not empty, by the position of their heading. Several values have a line each.
pub(crate) type Cells = BTreeMap<usize, String>;

#[derive(Debug, Default)]
pub(crate) struct Table {
    pub(crate) headings: Vec<String>,
    pub(crate) rows: Vec<Line<Cells>>,
    /// The lines above the headings.
    pub(crate) title_lines: Vec<u64>,
}

impl Table {
    pub(crate) fn add(&mut self, row: Line<Cells>) -> Result<(), InvalidList> {
        if self.rows.len() == ROWS_MAX {
            return Err(InvalidList::TooMany { limit: ROWS_MAX, what: "entries" });
        }
        self.rows.push(row);
        Ok(())
    }

    pub(crate) fn values_of(&self, position: usize) -> impl Iterator<Item = &str> {
        self.rows.iter().filter_map(move |row| row.read.as_ref().ok()?.get(&position).map(String::as_str))
    }
}

/// Converts a value that a directory wrote as bytes. Returns none for a picture, a certificate and the like.
pub(crate) fn text_of_bytes(heading: &str, bytes: Vec<u8>) -> Option<String> {
    if letters(heading) == "objectguid" {
        // PowerShell shows the same id in this order of bytes.
        return Uuid::from_slice_le(&bytes).ok().map(|id| id.to_string());
    }
    // A line break would make two values of one.
    String::from_utf8(bytes).ok().map(|text| plain_text(&text).replace('\n', " "))
}

/// Removes the differences between the ways in which systems save the same text.
pub(crate) fn plain_text(text: &str) -> String {
    let visible = text.replace(['\u{feff}', '\u{200b}', '\u{200e}', '\u{200f}', '\u{ad}'], "");
    let spaced = visible.replace(['\u{a0}', '\u{202f}'], " ");
    charter_events::unicode::composed(&spaced).replace("\r\n", "\n").replace('\r', "\n")
}

/// Returns the beginning of a user's text in a form that is safe in a message.
pub(crate) fn shown(text: &str) -> String {
    text.chars().take(100).map(|letter| if letter.is_control() { ' ' } else { letter }).collect()
}

/// Returns the letters and digits in lower case, so that `E-Mail` and `email` are the same.
pub(crate) fn letters(text: &str) -> String {
    text.chars().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

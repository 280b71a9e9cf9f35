//! The cells that are kept of a file, and the faults of a list.

use std::borrow::Cow;
use uuid::Uuid;

/// The most rows of one export, and the most memberships.
pub(crate) const ROWS_MAX: usize = 100_000;
/// An export of every attribute of Active Directory with Exchange has a few hundred columns.
pub(crate) const COLUMNS_MAX: usize = 2_000;
const INVISIBLE: [char; 5] = ['\u{feff}', '\u{200b}', '\u{200e}', '\u{200f}', '\u{ad}'];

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
    /// The user has chosen a group that the file lacks.
    #[error("the file has no group `{0}`")]
    NoSuchGroup(String),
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
    /// A column has a time that can't be read, or that may lie in the past or in the future.
    #[error("{heading}: `{value}` does not say whether that time has passed; write it like 2027-03-31")]
    UnclearTime {
        /// The heading of the column.
        heading: Box<str>,
        /// The cell.
        value: Box<str>,
    },
    /// The column `kind` has this unknown value.
    #[error("kind: `{0}` is neither `person` nor `service`")]
    UnknownKind(String),
    /// The column `username` or `slug` has this value.
    #[error("`{0}` can't be a username or a slug; use `a-z`, `0-9`, `_`, `.` and `-`")]
    NoSlug(String),
    /// The line has no name from which the slug of a group follows.
    #[error("the line names no group")]
    NoGroup,
    /// Two groups of the directory would become the group with this slug.
    #[error("another group of the file also becomes `{0}`; choose one of them with `--only`")]
    SameSlug(String),
    /// A spreadsheet has certainly rewritten a key. The text names the column and the value.
    #[error("{0}")]
    RewrittenKey(String),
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

/// The values of a row, without the empty and the unused ones. They share one text, which saves much memory.
#[derive(Debug, Default)]
pub(crate) struct Cells {
    text: String,
    ends: Vec<CellEnd>,
}

#[derive(Debug)]
struct CellEnd {
    /// The position of the cell's column. In LDIF, a column may have several cells.
    position: usize,
    /// Where the cell ends in the text.
    end: usize,
}

impl Cells {
    pub(crate) fn add(&mut self, position: usize, value: &str) {
        if !value.is_empty() {
            self.text.push_str(value);
            self.ends.push(CellEnd { position, end: self.text.len() });
        }
    }

    pub(crate) fn shrink_to_fit(&mut self) {
        self.text.shrink_to_fit();
        self.ends.shrink_to_fit();
    }

    pub(crate) fn is_last(&self, position: usize) -> bool {
        self.ends.last().is_some_and(|cell| cell.position == position)
    }

    /// Returns each value with the position of its column.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (usize, &str)> {
        let starts = std::iter::once(0).chain(self.ends.iter().map(|cell| cell.end));
        starts
            .zip(&self.ends)
            .filter_map(|(start, cell)| Some((cell.position, self.text.get(start..cell.end)?)))
    }
}

/// Converts a value that a directory wrote as bytes. Returns none for a picture, a certificate and the like.
pub(crate) fn text_of_bytes(heading: &str, bytes: Vec<u8>) -> Option<String> {
    if letters(heading) == "objectguid" {
        // PowerShell shows the same id in this order of bytes.
        return Uuid::from_slice_le(&bytes).ok().map(|id| id.to_string());
    }
    // A line break would make two values of one.
    String::from_utf8(bytes).ok().map(|text| plain_text(&text).replace(['\n', '\r'], " "))
}

/// Removes the differences between the ways in which systems save the same letters.
pub(crate) fn plain_text(text: &str) -> Cow<'_, str> {
    if text.is_ascii() {
        return Cow::Borrowed(text);
    }
    let visible = text.replace(INVISIBLE, "");
    let spaced = visible.replace(['\u{a0}', '\u{202f}'], " ");
    Cow::Owned(charter_events::unicode::composed(&spaced))
}

/// Removes the spaces and the invisible characters at both ends.
pub(crate) fn trimmed(text: &str) -> &str {
    text.trim_matches(|letter: char| letter.is_whitespace() || INVISIBLE.contains(&letter))
}

/// Ends every line with `\n`, and removes the byte order marks of files that were joined. A text that needs no change
/// is not copied.
pub(crate) fn plain_lines(text: &str) -> Cow<'_, str> {
    let mut text = Cow::Borrowed(text.trim_start_matches('\u{feff}'));
    for line_end in ["\r\n", "\r", "\n\u{feff}"] {
        if text.contains(line_end) {
            text = Cow::Owned(text.replace(line_end, "\n"));
        }
    }
    text
}

/// Returns the beginning of a user's text in a form that is safe in a message.
pub(crate) fn shown(text: &str) -> String {
    text.chars().take(100).map(|letter| if letter.is_control() { ' ' } else { letter }).collect()
}

/// Returns the letters and digits in lower case, so that `E-Mail` and `email` are the same.
pub(crate) fn letters(text: &str) -> String {
    text.chars().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// Whether a value is among words that are separated by spaces, whatever its case and punctuation are.
pub(crate) fn is_one_of(words: &str, value: &str) -> bool {
    let value = letters(value);
    words.split(' ').any(|word| word == value)
}

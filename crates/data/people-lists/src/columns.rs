//! Gives each column of a file its meaning, and decides which cells are kept.

use crate::{
    fields::{Field, look_up, without_remark},
    table::{letters, shown},
};
use charter_events::Timestamp;
use std::str::FromStr;

/// What a file is read for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Subject {
    /// Its users. The members of groups are not kept.
    Users,
    /// Its groups and their members.
    Groups,
}

/// How a file is read.
#[derive(Debug, Clone, Copy)]
pub struct ReadOptions<'a> {
    /// What the file is read for.
    pub subject: Subject,
    /// An account that expires before this time has ended.
    pub now: Timestamp,
    /// What the user says about columns. The choices count before the known headings.
    pub choices: &'a [ColumnChoice],
    /// Removes the marks with which a writer of CSV has kept a cell from passing for a formula.
    pub unescape_formula: fn(&str) -> String,
}

impl ReadOptions<'_> {
    /// Returns the options for a file without choices and without marks.
    pub fn new(subject: Subject, now: Timestamp) -> Self {
        Self { subject, now, choices: &[], unescape_formula: str::to_owned }
    }
}

/// What a user says about a column: `HEADING=FIELD`, or `HEADING=skip`.
#[derive(Debug, Clone)]
pub struct ColumnChoice {
    pub(crate) heading: String,
    field: Option<Field>,
}

impl ColumnChoice {
    pub(crate) fn is_for(&self, heading: &str) -> bool {
        let chosen = letters(&self.heading);
        chosen == letters(heading) || chosen == without_remark(heading)
    }
}

impl FromStr for ColumnChoice {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let invalid = || {
            let names = Field::all().map(Field::name).collect::<Vec<_>>().join(", ");
            format!("write HEADING=skip or HEADING=FIELD, with one of these fields: {names}")
        };
        let (heading, name) = text.rsplit_once('=').ok_or_else(invalid)?;
        let field = Field::all().find(|field| letters(field.name()) == letters(name));
        if field.is_none() && name.trim() != "skip" {
            return Err(invalid());
        }
        Ok(Self { heading: heading.to_owned(), field })
    }
}

/// What is kept of the cells of a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kept {
    Nothing,
    /// Only that a cell has a value. That an entry has members shows that it is no user.
    Presence,
    Text,
}

impl Kept {
    /// Stands for a value that is not kept.
    pub(crate) const PRESENT: &str = "present";
}

/// How a column was understood.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Column {
    /// The heading, cut to a length that can be shown.
    pub heading: String,
    /// What the column says, or none if the column is skipped.
    pub field: Option<Field>,
    pub(crate) position: usize,
    /// Among the columns of a field, the lowest rank counts first. A user's choice has the rank 0.
    pub(crate) rank: usize,
    /// The known heading, without a prefix or a remark. Empty if the column has no such heading, or another meaning.
    pub(crate) word: &'static str,
    /// The letters of the whole heading. Empty if the user has said what the column means.
    pub(crate) spelling: String,
    pub(crate) is_chosen: bool,
    pub(crate) kept: Kept,
    /// Whether the cells keep their unusual spaces and invisible characters.
    pub(crate) is_verbatim: bool,
    /// Whether the column has neither a heading nor a value, as after a separator at the end of each line.
    pub(crate) is_blank: bool,
    /// Whether only a list of Charter has the column, and an import does not need it.
    is_for_auditors: bool,
}

impl Column {
    pub(crate) fn new(heading: &str, position: usize, options: &ReadOptions<'_>) -> Self {
        let is_blank = heading.is_empty();
        let heading = if is_blank { format!("column {}", position + 1) } else { heading.to_owned() };
        let known = look_up(&heading);
        let choice = options.choices.iter().rfind(|choice| choice.is_for(&heading));
        let known_field = known.as_ref().map(|known| known.field);
        let field = match choice.map(|choice| choice.field) {
            // A user who writes `accountExpires=disabled` wants the time to be read, and not a truth value.
            Some(Some(Field::Status | Field::Disabled))
                if matches!(known_field, Some(Field::Expires | Field::Locked | Field::AccountFlags)) =>
            {
                known_field
            }
            Some(chosen) => chosen,
            None => known_field,
        };
        let kept = match (field, options.subject) {
            (None, _) | (Some(Field::MemberOf), Subject::Users) => Kept::Nothing,
            (Some(Field::Members), Subject::Users) => Kept::Presence,
            (Some(_), _) => Kept::Text,
        };
        let known = known.filter(|_| field == known_field);
        Self {
            field,
            position,
            rank: known.as_ref().filter(|_| choice.is_none()).map_or(0, |known| known.rank),
            word: known.map_or("", |known| known.word),
            spelling: if choice.is_none() { letters(&heading) } else { String::new() },
            is_chosen: choice.is_some(),
            kept,
            is_verbatim: false,
            is_blank,
            is_for_auditors: false,
            heading: shown(&heading),
        }
    }

    /// Whether `charter export` or `charter ls` writes such a column for the subject.
    pub(crate) fn is_own(&self, subject: Subject) -> bool {
        let own = match subject {
            Subject::Users => {
                "username kind displayname email loginname externalid status name administrator"
            }
            Subject::Groups => "slug name members group",
        };
        self.is_for_auditors || own.split(' ').any(|word| word == self.spelling)
    }
}

/// A value, with its column.
#[derive(Clone, Copy)]
pub(crate) struct Cell<'a> {
    pub(crate) column: &'a Column,
    pub(crate) value: &'a str,
}

/// Marks the names that stand under headings exactly as Charter writes them. They keep every character, so that they
/// are imported as they were exported. `csvde` has a heading `name` too, but none of the headings beside it.
pub(crate) fn mark_verbatim(columns: &mut [Column]) {
    let has_own_key =
        columns.iter().any(|column| ["username", "slug", "group"].contains(&column.heading.as_str()));
    for column in columns.iter_mut().filter(|_| has_own_key) {
        column.is_verbatim =
            ["display_name", "name", "login_name", "external_id"].contains(&column.heading.as_str());
    }
}

/// Skips the columns that Charter's own lists have for auditors. Their `id` is Charter's id, and would otherwise be
/// read as an external id.
pub(crate) fn skip_report_columns(columns: &mut [Column]) {
    let has = |heading: &str| columns.iter().any(|column| column.heading == heading);
    let skipped = if has("username") && has("group_ids") {
        "id created application has_left erase_at groups group_ids last_sign_in"
    } else if has("slug") && has("member_count") {
        "id member_count"
    } else if has("group") && has("slug") && has("id") {
        // Stored lists of release 0.6.0 have the slug twice.
        "id slug"
    } else {
        return;
    };
    for column in columns.iter_mut().filter(|column| !column.is_chosen) {
        if skipped.split(' ').any(|heading| heading == column.heading) {
            column.field = None;
            column.word = "";
            column.kept = Kept::Nothing;
            column.is_for_auditors = true;
        }
    }
}

pub(crate) fn is_known(heading: &str, choices: &[ColumnChoice]) -> bool {
    look_up(heading).is_some() || choices.iter().any(|choice| choice.is_for(heading))
}

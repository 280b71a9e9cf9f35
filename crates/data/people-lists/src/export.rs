//! A file of users or groups, with the meaning of its columns.

use crate::{
    columns::{Column, ReadOptions, Subject},
    csv_export,
    entry::{Entry, Row},
    fields::Field,
    ldif_export,
    person::Person,
    rows::{Table, settle, values_of},
    status::Status,
    table::{InvalidList, Line, plain_lines},
};
use charter_events::Timestamp;

/// A file of CSV or LDIF that was read.
#[derive(Debug)]
pub struct Export {
    table: Table,
    subject: Subject,
    now: Timestamp,
}

impl Export {
    /// Reads CSV or LDIF, whichever the text is.
    pub fn read(text: &str, options: &ReadOptions<'_>) -> Result<Self, InvalidList> {
        let text = plain_lines(text);
        let mut table = if ldif_export::is_ldif(&text) {
            ldif_export::read(&text, options)?
        } else {
            csv_export::read(&text, options)?
        };
        settle(&mut table, options.choices)?;
        Ok(Self { table, subject: options.subject, now: options.now })
    }

    /// Returns how each column was understood, in the order of the file.
    pub fn columns(&self) -> impl Iterator<Item = &Column> {
        self.table.columns.iter().filter(|column| !column.is_blank)
    }

    /// Whether a column has one of these meanings.
    pub fn has_any(&self, fields: &[Field]) -> bool {
        self.fields().any(|field| fields.contains(&field))
    }

    /// Returns the meanings of the columns that are read.
    pub fn fields(&self) -> impl Iterator<Item = Field> {
        self.columns().filter_map(|column| column.field)
    }

    /// Returns the numbers of the lines above the headings, which were skipped.
    pub fn title_lines(&self) -> &[u64] {
        &self.table.title_lines
    }

    /// Whether the file has only Charter's own columns, apart from those that the user skips.
    pub fn has_only_own_columns(&self) -> bool {
        let is_skipped = |column: &Column| column.is_chosen && column.field.is_none();
        self.has_own_key() && self.columns().all(|column| column.is_own(self.subject) || is_skipped(column))
    }

    /// Returns a column that is unknown or repeated among nothing but Charter's own. It may be a mistyped `status`.
    pub fn suspicious_column(&self) -> Option<&Column> {
        let is_foreign = |column: &Column| column.field.is_some() && !column.is_own(self.subject);
        if !self.has_own_key() || self.columns().any(is_foreign) {
            return None;
        }
        let is_repeated = |column: &Column| {
            self.columns().any(|other| other.position < column.position && other.spelling == column.spelling)
        };
        self.columns().find(|column| !column.is_own(self.subject) || is_repeated(column))
    }

    /// Whether a column has the usernames or the slugs of Charter.
    fn has_own_key(&self) -> bool {
        self.columns().any(|column| match (self.subject, column.spelling.as_str()) {
            // Okta has the heading `Username` too, above addresses.
            (Subject::Users, "username") => {
                !values_of(&self.table.rows, column.position).any(|name| name.contains('@'))
            }
            (Subject::Groups, "slug" | "group") => true,
            _ => false,
        })
    }

    /// Returns what each row describes.
    pub fn entries(&self) -> impl Iterator<Item = Line<Entry>> {
        let may_reactivate = self.has_only_own_columns();
        self.rows().map(move |row| {
            let mut read = row.read.and_then(|row| row.entry());
            // A directory does not know why a user was suspended in Charter, so its export reactivates no user.
            if let Ok(Entry::Person(person)) = &mut read
                && person.status == Status::Active
                && !may_reactivate
            {
                person.status = Status::Unstated;
            }
            Line { number: row.number, read }
        })
    }

    /// Returns a warning for each key that a spreadsheet may have rewritten. Where that is certain, the row is invalid.
    pub fn doubtful_keys(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        for Line { number, read } in self.rows() {
            let keys = read.iter().flat_map(Row::rewritten_keys).filter(|(_, key)| !key.is_certain);
            warnings.extend(keys.map(|(heading, key)| format!("line {number}, {heading}: {key}")));
        }
        warnings
    }

    /// Returns the people of all rows whose cells match the headings, so that no invalid value hides a leaver.
    pub fn people_despite_faults(&self) -> impl Iterator<Item = Person> {
        self.rows().filter_map(|line| line.read.ok()?.person_despite_faults())
    }

    pub(crate) fn rows(&self) -> impl Iterator<Item = Line<Row<'_>>> {
        self.table.rows.iter().map(|line| {
            let row = line.read.as_ref().map(|cells| Row::new(&self.table.columns, cells, self.now));
            Line { number: line.number, read: row.map_err(Clone::clone) }
        })
    }
}

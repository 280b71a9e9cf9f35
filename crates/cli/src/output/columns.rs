//! Which members of a JSON value are shown as columns, and how a value looks in a cell.

use crate::exit::Outcome;
use serde::Serialize;
use serde_json::{Value, json};
use std::borrow::Cow;

/// A column of a table.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Column {
    /// The heading in tables, in upper case.
    pub(crate) heading: &'static str,
    /// JSON pointers to the value. Those separated by a space are tried in order; the values of those joined by `+` are
    /// shown with a colon between them.
    pub(crate) pointer: &'static str,
    pub(super) csv: CsvColumn,
    /// Whether a table shows the microseconds of a time.
    pub(super) is_exact: bool,
}

/// What a column is in CSV.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum CsvColumn {
    /// It is named like the heading.
    Heading,
    /// CSV does not have it, and tables only have it if a row has a value.
    Absent,
    /// CSV has the columns of this report, and no others.
    Report(&'static str),
}

/// Creates a column with its heading and the pointer to its value.
pub(crate) const fn column(heading: &'static str, pointer: &'static str) -> Column {
    Column { heading, pointer, csv: CsvColumn::Heading, is_exact: false }
}

/// Gives CSV the [columns of a report](super::report_columns), in place of the layout's other columns.
pub(crate) const fn csv_of_report(name: &'static str) -> Column {
    Column { heading: "", pointer: "", csv: CsvColumn::Report(name), is_exact: false }
}

impl Column {
    /// Shows the microseconds of a time, so that `--as-of` with that time includes the row's change.
    pub(crate) const fn exact(self) -> Self {
        Self { is_exact: true, ..self }
    }

    /// Shows the column only in tables, and only if a row has a value.
    pub(crate) const fn if_set(self) -> Self {
        Self { csv: CsvColumn::Absent, ..self }
    }

    /// Whether tables leave the column out if no row has a value.
    pub(super) fn is_optional(&self) -> bool {
        matches!(self.csv, CsvColumn::Absent | CsvColumn::Report(_))
    }
}

/// Stands for rows that a verb makes itself.
pub(crate) const OWN_ROWS: &str = "";

/// How one kind of resource is shown.
#[derive(Debug, Clone, Copy)]
pub(crate) struct TableLayout {
    /// The schema of the API that a row has, or [`OWN_ROWS`]. A test compares the columns with that schema.
    pub(crate) of: &'static str,
    /// The columns of a table, in order.
    pub(crate) columns: &'static [Column],
    /// The pointers to the name that other commands take, written like those of a column.
    pub(crate) name: &'static str,
    /// Words what the server sent, for tables and for the sentences of CSV. Without it, a row is shown as it is.
    pub(crate) view: Option<fn(&Value) -> Outcome<Value>>,
}

impl TableLayout {
    /// Returns the name by which other commands take this resource.
    pub(crate) fn name_of(&self, row: &Value) -> String {
        lookup(row, self.name).unwrap_or_default()
    }

    /// Returns the cells of a row, without optional columns. A missing value is shown as `-`.
    pub(crate) fn cells(&self, row: &Value) -> Outcome<Vec<String>> {
        let cells = self.columns.iter().zip(self.optional_cells(row)?);
        Ok(cells.filter(|(column, _)| !column.is_optional()).map(|(_, text)| text_or_dash(text)).collect())
    }

    /// Returns the cells of a row, and none for a missing value.
    pub(super) fn optional_cells(&self, row: &Value) -> Outcome<Vec<Option<String>>> {
        let row = self.worded(row)?;
        Ok(self.columns.iter().map(|c| lookup(&row, c.pointer)).collect())
    }

    pub(super) fn worded<'a>(&self, row: &'a Value) -> Outcome<Cow<'a, Value>> {
        let Some(view) = self.view else { return Ok(Cow::Borrowed(row)) };
        view(row)
            .map(Cow::Owned)
            .map_err(|failure| failure.hint(format!("the row should be a `{}` of the API", self.of)))
    }
}

/// Formats a cell. A missing value is shown as `-`.
pub(super) fn text_or_dash(cell: Option<String>) -> String {
    cell.unwrap_or_else(|| "-".to_owned())
}

/// Returns the rows for a table of typed values.
pub(crate) fn rows_of(items: &[impl Serialize]) -> Vec<Value> {
    items.iter().map(|item| json!(item)).collect()
}

/// Returns the name that the API has for a value, such as `not_set`.
pub(crate) fn word_of(value: impl Serialize) -> String {
    text_of(&json!(value))
}

/// Returns a row with further or other members.
pub(crate) fn with_members(row: &Value, members: impl IntoIterator<Item = (&'static str, Value)>) -> Value {
    let mut all = row.as_object().cloned().unwrap_or_default();
    all.extend(members.into_iter().map(|(name, value)| (name.to_owned(), value)));
    all.into()
}

fn lookup(row: &Value, pointers: &str) -> Option<String> {
    pointers.split_whitespace().find_map(|pointer| {
        let parts: Option<Vec<String>> =
            pointer.split('+').map(|p| row.pointer(p).filter(|v| !v.is_null()).map(text_of)).collect();
        parts.map(|parts| parts.join(":"))
    })
}

/// Formats a value on one line. Lists are joined, and control characters never reach the terminal.
pub(crate) fn text_of(value: &Value) -> String {
    match value {
        Value::Null => "-".to_owned(),
        Value::Bool(true) => "yes".to_owned(),
        Value::Bool(false) => "no".to_owned(),
        Value::String(text) => text.chars().flat_map(visible).collect(),
        Value::Array(items) if items.is_empty() => "-".to_owned(),
        Value::Array(items) => items.iter().map(text_of).collect::<Vec<_>>().join(", "),
        other => other.to_string(),
    }
}

fn visible(c: char) -> Vec<char> {
    if c.is_control() { c.escape_unicode().collect() } else { vec![c] }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_escaped() {
        assert_eq!(text_of(&json!("a\u{1b}[31mb")), "a\\u{1b}[31mb");
    }

    #[test]
    fn first_existing_name_is_used() {
        let shape =
            TableLayout { of: OWN_ROWS, columns: &[], name: "/type+/external_id /type+/id", view: None };
        assert_eq!(shape.name_of(&json!({"type": "server", "external_id": "s1", "id": "x"})), "server:s1");
        assert_eq!(shape.name_of(&json!({"type": "server", "external_id": null, "id": "x"})), "server:x");
    }
}

//! Which members of a JSON value are shown as columns, and how a value looks in a cell.

use serde_json::Value;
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

/// How one kind of resource is shown.
#[derive(Debug, Clone, Copy)]
pub(crate) struct TableLayout {
    /// The columns of a table, in order.
    pub(crate) columns: &'static [Column],
    /// The pointers to the name that other commands take, written like those of a column.
    pub(crate) name: &'static str,
    /// Converts what the server sent to a row. Used for tables, names and the sentences of CSV.
    pub(crate) view: fn(&Value) -> Cow<'_, Value>,
}

impl TableLayout {
    /// Returns the name by which other commands take this resource.
    pub(crate) fn name_of(&self, row: &Value) -> String {
        lookup(&(self.view)(row), self.name).unwrap_or_default()
    }

    /// Returns the cells of a row, without optional columns. A missing value is shown as `-`.
    pub(crate) fn cells(&self, row: &Value) -> Vec<String> {
        let cells = self.columns.iter().zip(self.optional_cells(row));
        cells.filter(|(column, _)| !column.is_optional()).map(|(_, text)| text_or_dash(text)).collect()
    }

    /// Returns the cells of a row, and none for a missing value.
    pub(super) fn optional_cells(&self, row: &Value) -> Vec<Option<String>> {
        let row = (self.view)(row);
        self.columns.iter().map(|c| lookup(&row, c.pointer)).collect()
    }
}

/// Formats a cell. A missing value is shown as `-`.
pub(super) fn text_or_dash(cell: Option<String>) -> String {
    cell.unwrap_or_else(|| "-".to_owned())
}

/// Uses what the server sent as a row.
pub(crate) fn as_sent(row: &Value) -> Cow<'_, Value> {
    Cow::Borrowed(row)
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
    use serde_json::json;

    #[test]
    fn control_characters_are_escaped() {
        assert_eq!(text_of(&json!("a\u{1b}[31mb")), "a\\u{1b}[31mb");
    }

    #[test]
    fn first_existing_name_is_used() {
        let shape = TableLayout { columns: &[], name: "/type+/external_id /type+/id", view: as_sent };
        assert_eq!(shape.name_of(&json!({"type": "server", "external_id": "s1", "id": "x"})), "server:s1");
        assert_eq!(shape.name_of(&json!({"type": "server", "external_id": null, "id": "x"})), "server:x");
    }
}

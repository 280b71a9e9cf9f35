//! The rows of a file with their columns, some of whose meanings depend on the values.

use crate::{
    columns::{Column, ColumnChoice},
    fields::Field,
    status::is_status_word,
    table::{Cells, InvalidList, Line, ROWS_MAX, is_one_of, shown},
};

/// The ids of directories are longer than this. The numbers of a spreadsheet's rows are shorter.
const DIRECTORY_ID_BYTES_MIN: usize = 16;

#[derive(Debug, Default)]
pub(crate) struct Table {
    /// All columns, by their position.
    pub(crate) columns: Vec<Column>,
    pub(crate) rows: Vec<Line<Cells>>,
    /// The lines above the headings.
    pub(crate) title_lines: Vec<u64>,
}

impl Table {
    pub(crate) fn add(&mut self, row: Line<Cells>) -> Result<(), InvalidList> {
        if self.rows.len() == ROWS_MAX {
            return Err(InvalidList::TooMany { limit: ROWS_MAX, what: "entries" });
        }
        // The row before is complete now, also in LDIF.
        if let Some(Line { read: Ok(cells), .. }) = self.rows.last_mut() {
            cells.shrink_to_fit();
        }
        self.rows.push(row);
        Ok(())
    }
}

pub(crate) fn values_of(rows: &[Line<Cells>], position: usize) -> impl Iterator<Item = &str> {
    let cells = rows.iter().filter_map(|row| row.read.as_ref().ok()).flat_map(Cells::iter);
    cells.filter(move |(at, _)| *at == position).map(|(_, value)| value)
}

/// Google's ids are long numbers. A spreadsheet shortens them, and that must not hide their column.
fn is_directory_id(value: &str) -> bool {
    let is_rounded = value.contains(['E', 'e']) && charter_input::RewrittenKey::of(value).is_some();
    is_rounded || (value.len() >= DIRECTORY_ID_BYTES_MIN && !value.contains('@'))
}

/// Some headings mean different things in different exports, so the values under them decide.
fn field_by_values<'a>(column: &Column, mut values: impl Iterator<Item = &'a str>) -> Option<Field> {
    let fits = match column.word {
        "id" | "groupid" => values.all(is_directory_id),
        "address" => values.any(|value| value.contains('@')),
        "state" => values.any(is_status_word),
        "kind" | "type" => values.any(|value| is_one_of("user group customer person service", value)),
        "user" if values.any(|value| value.contains(' ')) => return Some(Field::DisplayName),
        _ => true,
    };
    column.field.filter(|_| fits)
}

/// Completes the meanings of the columns once all rows are read.
pub(crate) fn settle(table: &mut Table, choices: &[ColumnChoice]) -> Result<(), InvalidList> {
    let is_in_table =
        |choice: &ColumnChoice| table.columns.iter().any(|column| choice.is_for(&column.heading));
    if let Some(missing) = choices.iter().find(|choice| !is_in_table(choice)) {
        return Err(InvalidList::NoSuchColumn(shown(&missing.heading)));
    }
    let has_username = table.columns.iter().any(|column| column.spelling == "username");
    for column in &mut table.columns {
        let is_own_kind = has_username && column.spelling == "kind";
        if !column.is_chosen && !is_own_kind {
            column.field = field_by_values(column, values_of(&table.rows, column.position));
        }
    }
    Ok(())
}

//! An export of a directory, with the meaning of its columns.

use crate::{
    columns::{Column, ColumnChoice, Field, understand},
    csv_export,
    entry::{Entry, Row},
    ldif_export,
    table::{InvalidList, Line, Table, plain_text},
};

/// A file of CSV or LDIF that was read.
#[derive(Debug)]
pub struct Export {
    table: Table,
    columns: Vec<Column>,
}

impl Export {
    /// Reads CSV or LDIF, whichever the text is. The choices count before the known headings.
    pub fn read(text: &str, choices: &[ColumnChoice]) -> Result<Self, InvalidList> {
        let text = plain_text(text);
        let table = if ldif_export::is_ldif(&text) {
            ldif_export::read(&text)?
        } else {
            csv_export::read(&text, choices)?
        };
        let columns = understand(&table, choices)?;
        Ok(Self { table, columns })
    }

    /// Returns how each column was understood, in the order of the file.
    pub fn columns(&self) -> &[Column] {
        &self.columns
    }

    /// Whether a column has one of these meanings.
    pub fn has_any(&self, fields: &[Field]) -> bool {
        self.columns.iter().filter_map(|column| column.field).any(|field| fields.contains(&field))
    }

    /// Returns the numbers of the lines above the headings, which were skipped.
    pub fn title_lines(&self) -> &[u64] {
        &self.table.title_lines
    }

    /// Returns what each row describes.
    pub fn entries(&self) -> impl Iterator<Item = Line<Entry>> {
        self.rows().map(|row| Line { number: row.number, read: row.read.and_then(|row| row.entry()) })
    }

    pub(crate) fn rows(&self) -> impl Iterator<Item = Line<Row<'_>>> {
        self.table.rows.iter().map(|line| Line {
            number: line.number,
            read: line.read.as_ref().map(|cells| Row::new(&self.columns, cells)).map_err(Clone::clone),
        })
    }
}

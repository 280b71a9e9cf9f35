//! The one reader of CSV. It divides a text into records, and knows no heading.

use std::io::{Read, Take};

/// The characters that people and spreadsheets put between cells.
pub const SEPARATORS: [u8; 4] = *b",;\t|";
/// A cell with 100,000 distinguished names fits. The limit keeps an open quote from copying the rest of the file.
const RECORD_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// A record is longer than the limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RecordTooLong {
    /// The line in which the record begins.
    pub line: u64,
}

impl RecordTooLong {
    /// Says what is wrong.
    pub const CAUSE: &str = "a quote is not closed, or the line has more than 16 MiB";
}

/// Reads one record after the other into the same memory.
#[derive(Debug)]
pub struct Records<'a> {
    text: &'a str,
    csv: csv::Reader<Take<&'a [u8]>>,
    record: csv::StringRecord,
    trim: fn(&str) -> &str,
    line: u64,
    /// The record as the file has it.
    source: &'a str,
}

impl<'a> Records<'a> {
    /// Begins to read a text whose lines end with `\n`. `trim` removes what does not count at the ends of a cell.
    pub fn new(text: &'a str, separator: u8, trim: fn(&str) -> &str) -> Self {
        let csv = csv::ReaderBuilder::new()
            .delimiter(separator)
            .has_headers(false)
            .flexible(true)
            .from_reader(text.as_bytes().take(RECORD_BYTES_MAX));
        Self { text, csv, record: csv::StringRecord::new(), trim, line: 0, source: "" }
    }

    /// Moves to the next record that is not blank. Returns false at the end of the text.
    pub fn advance(&mut self) -> Result<bool, RecordTooLong> {
        loop {
            let start = self.csv.position().clone();
            self.csv.get_mut().set_limit(RECORD_BYTES_MAX);
            let read = self.csv.read_record(&mut self.record);
            // The position of a record is that of the blank lines before it.
            let rest =
                usize::try_from(start.byte()).ok().and_then(|at| self.text.get(at..)).unwrap_or_default();
            self.line = start.line() + rest.bytes().take_while(|byte| *byte == b'\n').count() as u64;
            // Text in memory fails to be read only if the limit has cut a character in two.
            let has_record = match read {
                Ok(has_record) if self.csv.get_ref().limit() > 0 => has_record,
                _ => return Err(RecordTooLong { line: self.line }),
            };
            let length = usize::try_from(self.csv.position().byte() - start.byte()).unwrap_or_default();
            self.source = rest.get(..length).unwrap_or_default();
            if !has_record || self.cells().any(|cell| !cell.is_empty()) {
                return Ok(has_record);
            }
        }
    }

    /// Returns the line in which the record begins, from 1.
    pub const fn line(&self) -> u64 {
        self.line
    }

    /// Returns the cells of the record.
    pub fn cells(&self) -> impl Iterator<Item = &str> {
        self.record.iter().map(self.trim)
    }

    /// Returns the record with the spaces around its cells.
    pub const fn untrimmed(&self) -> &csv::StringRecord {
        &self.record
    }

    /// Returns the number of cells.
    pub fn cell_count(&self) -> usize {
        self.record.len()
    }

    /// Whether a quote is not closed, and has swallowed the lines below it.
    pub fn has_open_quote(&self) -> bool {
        self.source.trim().contains('\n') && self.source.matches('"').count() % 2 == 1
    }

    /// Whether the record is no part of the table. Windows PowerShell and Excel begin a file with such a line, and a
    /// chat puts two of them around a table.
    pub fn is_for_programs(&self) -> bool {
        let first = self.cells().next().unwrap_or_default();
        ["#TYPE ", "sep=", "```"].iter().any(|start| first.starts_with(start))
    }
}

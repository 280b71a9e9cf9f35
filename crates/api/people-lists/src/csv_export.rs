//! Reads CSV whose separator is not known, and whose headings may stand below a title.

use crate::{
    columns::{Column, ColumnChoice, Kept, ReadOptions, is_known, mark_verbatim, skip_report_columns},
    rows::Table,
    table::{COLUMNS_MAX, Cells, InvalidList, Line, LineFault, plain_text, text_of_bytes, trimmed},
};
use std::io::{Read, Take};

const SEPARATORS: [u8; 4] = *b",;\t|";
/// How many lines and bytes from the beginning are searched for the headings.
const SEARCHED_LINES: usize = 10;
const SEARCHED_BYTES: usize = 256 * 1024;
/// A cell with 100,000 distinguished names fits. The limit keeps an open quote from copying the rest of the file.
const RECORD_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// Reads one record after the other into the same memory.
struct Reader<'a> {
    text: &'a str,
    csv: csv::Reader<Take<&'a [u8]>>,
    record: csv::StringRecord,
    /// The line in which the record begins.
    line: u64,
    /// The record as the file has it.
    source: &'a str,
}

impl<'a> Reader<'a> {
    fn new(text: &'a str, separator: u8) -> Self {
        let csv = csv::ReaderBuilder::new()
            .delimiter(separator)
            .has_headers(false)
            .flexible(true)
            .from_reader(text.as_bytes().take(RECORD_BYTES_MAX));
        Self { text, csv, record: csv::StringRecord::new(), line: 0, source: "" }
    }

    /// Moves to the next record that is not blank. Returns false at the end of the text.
    fn advance(&mut self) -> Result<bool, InvalidList> {
        loop {
            let start = self.csv.position().clone();
            self.csv.get_mut().set_limit(RECORD_BYTES_MAX);
            let read = self.csv.read_record(&mut self.record);
            let rest =
                usize::try_from(start.byte()).ok().and_then(|at| self.text.get(at..)).unwrap_or_default();
            self.line = start.line() + rest.bytes().take_while(|byte| *byte == b'\n').count() as u64;
            // Text in memory fails to be read only if the limit has cut a character in two.
            let has_record =
                read.ok().filter(|_| self.csv.get_ref().limit() > 0).ok_or(InvalidList::Malformed {
                    line: self.line,
                    cause: "a quote is not closed, or the line has more than 16 MiB",
                })?;
            let length = usize::try_from(self.csv.position().byte() - start.byte()).unwrap_or_default();
            self.source = rest.get(..length).unwrap_or_default();
            if !has_record || self.cells().any(|cell| !cell.is_empty()) {
                return Ok(has_record);
            }
        }
    }

    fn cells(&self) -> impl Iterator<Item = &str> {
        self.record.iter().map(trimmed)
    }

    /// A quote that is not closed swallows the lines below it.
    fn has_open_quote(&self) -> bool {
        self.source.trim().contains('\n') && self.source.matches('"').count() % 2 == 1
    }

    /// Windows PowerShell and Excel begin a file with such a line, and a chat puts two of them around a table.
    fn is_for_programs(&self) -> bool {
        let first = self.cells().next().unwrap_or_default();
        ["#TYPE ", "sep=", "```"].iter().any(|start| first.starts_with(start))
    }
}

pub(crate) struct Record {
    line: u64,
    pub(crate) cells: Vec<String>,
}

/// Returns the records that are not blank, of a text that is shorter than the limit of a record.
pub(crate) fn records(text: &str, separator: u8) -> impl Iterator<Item = Record> {
    let mut reader = Reader::new(text, separator);
    std::iter::from_fn(move || {
        reader.advance().ok().filter(|has_record| *has_record)?;
        let cells = reader.cells().take(COLUMNS_MAX + 1).map(str::to_owned).collect();
        Some(Record { line: reader.line, cells })
    })
}

struct HeadingLine {
    separator: u8,
    line: u64,
    known_headings: usize,
}

/// Finds the line and the separator that give the most known headings.
fn find_headings(text: &str, choices: &[ColumnChoice]) -> Option<HeadingLine> {
    let beginning = text.get(..text.floor_char_boundary(SEARCHED_BYTES))?;
    let mut best: Option<HeadingLine> = None;
    for separator in SEPARATORS {
        let mut is_below_address = false;
        for record in records(beginning, separator).take(SEARCHED_LINES) {
            // Microsoft Graph has the heading `@odata.type`.
            if record.cells.iter().any(|cell| cell.trim_start_matches(['@', '\'']).contains('@')) {
                is_below_address = true;
                continue;
            }
            let known_headings = record.cells.iter().filter(|cell| is_known(cell, choices)).count();
            // A title may have a group's address. One known word below an address is rather a row of the list.
            let to_beat = best.as_ref().map_or(usize::from(is_below_address), |best| best.known_headings);
            if known_headings > to_beat {
                best = Some(HeadingLine { separator, line: record.line, known_headings });
            }
        }
    }
    best
}

pub(crate) fn read(text: &str, options: &ReadOptions<'_>) -> Result<Table, InvalidList> {
    let heading_line = find_headings(text, options.choices).ok_or(InvalidList::NoHeadings)?;
    let mut reader = Reader::new(text, heading_line.separator);
    let mut table = Table::default();
    let mut headings: Vec<String> = Vec::new();
    while reader.advance()? {
        if reader.has_open_quote() {
            return Err(InvalidList::Malformed { line: reader.line, cause: "a quote is not closed" });
        }
        if reader.record.len() > COLUMNS_MAX {
            return Err(InvalidList::TooMany { limit: COLUMNS_MAX, what: "columns" });
        }
        if reader.is_for_programs() || reader.cells().eq(headings.iter().map(String::as_str)) {
            continue;
        }
        match reader.line.cmp(&heading_line.line) {
            std::cmp::Ordering::Less => table.title_lines.push(reader.line),
            std::cmp::Ordering::Equal => {
                headings = reader.cells().map(str::to_owned).collect();
                let column = |(position, heading): (usize, &String)| {
                    Column::new(&plain_text(heading), position, options)
                };
                table.columns = headings.iter().enumerate().map(column).collect();
                mark_verbatim(&mut table.columns);
                skip_report_columns(&mut table.columns);
            }
            std::cmp::Ordering::Greater => {
                let read =
                    fits(&reader, &headings).map(|()| kept_cells(&reader, &mut table.columns, options));
                table.add(Line { number: reader.line, read })?;
            }
        }
    }
    Ok(table)
}

fn fits(reader: &Reader<'_>, headings: &[String]) -> Result<(), LineFault> {
    let record = &reader.record;
    // The cell that a short line lacks may be the cell that says "disabled".
    let lacks_cell = headings.iter().skip(record.len()).any(|heading| !heading.is_empty());
    let mut surplus = (headings.len()..record.len()).filter_map(|position| record.get(position));
    if lacks_cell || surplus.any(|cell| !trimmed(cell).is_empty()) {
        Err(LineFault::UnclearColumns)
    } else {
        Ok(())
    }
}

fn kept_cells(reader: &Reader<'_>, columns: &mut [Column], options: &ReadOptions<'_>) -> Cells {
    let mut cells = Cells::default();
    for column in columns.iter_mut().filter(|column| column.kept != Kept::Nothing || column.is_blank) {
        let cell = reader.record.get(column.position).unwrap_or_default();
        if trimmed(cell).is_empty() {
            continue;
        }
        column.is_blank = false;
        match column.kept {
            Kept::Nothing => {}
            Kept::Presence => cells.add(column.position, Kept::PRESENT),
            Kept::Text => cells.add(column.position, &text_of_cell(column, cell, options)),
        }
    }
    cells
}

fn text_of_cell(column: &Column, cell: &str, options: &ReadOptions<'_>) -> String {
    let cell = if column.is_verbatim { cell.trim() } else { trimmed(cell) };
    let cell = if cell.contains('\'') { (options.unescape_formula)(cell) } else { cell.to_owned() };
    if column.is_verbatim {
        return cell;
    }
    if !cell.starts_with("X'") && !cell.contains(";X'") {
        return plain_text(&cell).into_owned();
    }
    let part = |part: &str| from_hex(&column.heading, part).unwrap_or_else(|| plain_text(part).into_owned());
    cell.split(';').map(part).collect::<Vec<_>>().join(";")
}

/// Active Directory's `csvde` writes ids, and names with letters outside ASCII, as `X'4a6f'`.
fn from_hex(heading: &str, value: &str) -> Option<String> {
    let digits = value.strip_prefix("X'")?.strip_suffix('\'')?;
    let byte_at = |start: usize| u8::from_str_radix(digits.get(start..start + 2)?, 16).ok();
    text_of_bytes(heading, (0..digits.len()).step_by(2).map(byte_at).collect::<Option<_>>()?)
}

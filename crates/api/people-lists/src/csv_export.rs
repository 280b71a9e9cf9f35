//! Reads CSV whose separator is not known, and whose headings may stand below a title.

use crate::{
    columns::{ColumnChoice, is_known},
    table::{COLUMNS_MAX, Cells, InvalidList, Line, LineFault, Table, text_of_bytes},
};

const SEPARATORS: [u8; 4] = *b",;\t|";
/// How many lines from the beginning are searched for the headings.
const SEARCHED_LINES: usize = 10;

pub(crate) struct Record {
    line: u64,
    pub(crate) cells: Vec<String>,
    /// A quote that is not closed swallows the lines below it.
    has_open_quote: bool,
}

/// Returns the records that are not blank.
pub(crate) fn records(text: &str, separator: u8) -> impl Iterator<Item = Record> {
    let mut reader = csv::ReaderBuilder::new()
        .delimiter(separator)
        .has_headers(false)
        .flexible(true)
        .from_reader(text.as_bytes());
    let mut record = csv::StringRecord::new();
    let all = std::iter::from_fn(move || {
        let start = reader.position().clone();
        // Text in memory can't fail to be read, and `flexible` accepts any number of cells.
        reader.read_record(&mut record).ok().filter(|has_record| *has_record)?;
        let source =
            text.get(usize::try_from(start.byte()).ok()?..usize::try_from(reader.position().byte()).ok()?)?;
        let blank_lines = source.bytes().take_while(|byte| *byte == b'\n').count();
        Some(Record {
            line: start.line() + blank_lines as u64,
            cells: record.iter().take(COLUMNS_MAX + 1).map(|cell| cell.trim().to_owned()).collect(),
            has_open_quote: source.trim().contains('\n') && source.matches('"').count() % 2 == 1,
        })
    });
    all.filter(|record| record.cells.iter().any(|cell| !cell.is_empty()))
}

struct HeadingLine {
    separator: u8,
    line: u64,
    known_headings: usize,
}

/// Finds the line and the separator that give the most known headings.
fn find_headings(text: &str, choices: &[ColumnChoice]) -> Option<HeadingLine> {
    let mut best: Option<HeadingLine> = None;
    for separator in SEPARATORS {
        let mut is_below_address = false;
        for record in records(text, separator).take(SEARCHED_LINES) {
            // Microsoft Graph has the heading `@odata.type`.
            if record.cells.iter().any(|cell| cell.trim_start_matches('@').contains('@')) {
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

pub(crate) fn read(text: &str, choices: &[ColumnChoice]) -> Result<Table, InvalidList> {
    let heading_line = find_headings(text, choices).ok_or(InvalidList::NoHeadings)?;
    let mut table = Table::default();
    for record in records(text, heading_line.separator) {
        if record.has_open_quote {
            return Err(InvalidList::Malformed { line: record.line, cause: "a quote is not closed" });
        }
        if record.cells.len() > COLUMNS_MAX {
            return Err(InvalidList::TooMany { limit: COLUMNS_MAX, what: "columns" });
        }
        if is_for_programs(&record) || record.cells == table.headings {
            continue;
        }
        match record.line.cmp(&heading_line.line) {
            std::cmp::Ordering::Less => table.title_lines.push(record.line),
            std::cmp::Ordering::Equal => table.headings = record.cells,
            std::cmp::Ordering::Greater => {
                table.add(Line { number: record.line, read: cells(&table.headings, record.cells) })?;
            }
        }
    }
    Ok(table)
}

/// Windows PowerShell and Excel begin a file with such a line, and a chat puts two of them around a table.
fn is_for_programs(record: &Record) -> bool {
    record
        .cells
        .first()
        .is_some_and(|cell| ["#TYPE ", "sep=", "```"].iter().any(|start| cell.starts_with(start)))
}

fn cells(headings: &[String], values: Vec<String>) -> Result<Cells, LineFault> {
    // The cell that a short line lacks may be the cell that says "disabled".
    if headings.iter().skip(values.len()).any(|heading| !heading.is_empty()) {
        return Err(LineFault::UnclearColumns);
    }
    let mut cells = Cells::new();
    for (position, value) in values.into_iter().enumerate().filter(|(_, value)| !value.is_empty()) {
        let heading = headings.get(position).ok_or(LineFault::UnclearColumns)?;
        let parts: Vec<String> =
            value.split(';').map(|part| from_hex(heading, part).unwrap_or_else(|| part.to_owned())).collect();
        cells.insert(position, parts.join(";"));
    }
    Ok(cells)
}

/// Active Directory's `csvde` writes ids, and names with letters outside ASCII, as `X'4a6f'`.
fn from_hex(heading: &str, value: &str) -> Option<String> {
    let digits = value.strip_prefix("X'")?.strip_suffix('\'')?;
    let byte_at = |start: usize| u8::from_str_radix(digits.get(start..start + 2)?, 16).ok();
    text_of_bytes(heading, (0..digits.len()).step_by(2).map(byte_at).collect::<Option<_>>()?)
}

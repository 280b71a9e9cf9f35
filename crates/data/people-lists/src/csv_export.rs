//! Reads CSV whose separator is not known, and whose headings may stand below a title.

use crate::{
    columns::{Column, ColumnChoice, Kept, ReadOptions, is_known, mark_verbatim, skip_report_columns},
    rows::Table,
    table::{COLUMNS_MAX, Cells, InvalidList, Line, LineFault, plain_text, text_of_bytes, trimmed},
};
use charter_import_files::{RecordTooLong, Records, SEPARATORS};

/// How many lines and bytes from the beginning are searched for the headings.
const SEARCHED_LINES: usize = 10;
const SEARCHED_BYTES: usize = 256 * 1024;

impl From<RecordTooLong> for InvalidList {
    fn from(RecordTooLong { line }: RecordTooLong) -> Self {
        Self::Malformed { line, cause: RecordTooLong::CAUSE }
    }
}

pub(crate) struct Record {
    line: u64,
    pub(crate) cells: Vec<String>,
}

/// Returns the records that are not blank, of a text that is shorter than the limit of a record.
pub(crate) fn records(text: &str, separator: u8) -> impl Iterator<Item = Record> {
    let mut reader = Records::new(text, separator, trimmed);
    std::iter::from_fn(move || {
        reader.advance().ok().filter(|has_record| *has_record)?;
        let cells = reader.cells().take(COLUMNS_MAX + 1).map(str::to_owned).collect();
        Some(Record { line: reader.line(), cells })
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
    let mut reader = Records::new(text, heading_line.separator, trimmed);
    let mut table = Table::default();
    let mut headings: Vec<String> = Vec::new();
    while reader.advance()? {
        if reader.has_open_quote() {
            return Err(InvalidList::Malformed { line: reader.line(), cause: "a quote is not closed" });
        }
        if reader.cell_count() > COLUMNS_MAX {
            return Err(InvalidList::TooMany { limit: COLUMNS_MAX, what: "columns" });
        }
        if reader.is_for_programs() || reader.cells().eq(headings.iter().map(String::as_str)) {
            continue;
        }
        match reader.line().cmp(&heading_line.line) {
            std::cmp::Ordering::Less => table.title_lines.push(reader.line()),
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
                table.add(Line { number: reader.line(), read })?;
            }
        }
    }
    Ok(table)
}

fn fits(reader: &Records<'_>, headings: &[String]) -> Result<(), LineFault> {
    let record = reader.untrimmed();
    // The cell that a short line lacks may be the cell that says "disabled".
    let lacks_cell = headings.iter().skip(record.len()).any(|heading| !heading.is_empty());
    let mut surplus = (headings.len()..record.len()).filter_map(|position| record.get(position));
    if lacks_cell || surplus.any(|cell| !trimmed(cell).is_empty()) {
        Err(LineFault::UnclearColumns)
    } else {
        Ok(())
    }
}

fn kept_cells(reader: &Records<'_>, columns: &mut [Column], options: &ReadOptions<'_>) -> Cells {
    let mut cells = Cells::default();
    for column in columns.iter_mut().filter(|column| column.kept != Kept::Nothing || column.is_blank) {
        let cell = reader.untrimmed().get(column.position).unwrap_or_default();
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

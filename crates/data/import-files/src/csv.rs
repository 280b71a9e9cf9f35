//! Reads CSV as people and spreadsheets save it: any usual separator, headings in any case, blank lines.

use crate::{
    Columns, InvalidFile, LINES_MAX, RawLine,
    formula::unescape_formula,
    records::{RecordTooLong, Records, SEPARATORS},
};
use serde_json::{Map, Value};

const CELL_BYTES_MAX: usize = 64 * 1024;

/// Returns the rows with their line numbers. An empty cell is null. Lines must end with `\n`.
pub fn read_csv(kind: &Columns, text: &str) -> Result<Vec<RawLine>, InvalidFile> {
    // No heading contains a separator, so the first one in the file is the one. Excel's line `sep=;` has it too.
    let first_line = text.lines().find(|line| !line.trim().is_empty() && !line.starts_with("#TYPE "));
    let separator =
        first_line.unwrap_or_default().bytes().find(|byte| SEPARATORS.contains(byte)).unwrap_or(b',');
    let mut record = Records::new(text, separator, str::trim);
    let too_long =
        |RecordTooLong { line }| InvalidFile::new(format!("line {line}: {}", RecordTooLong::CAUSE));
    let mut columns = None;
    let mut lines = Vec::new();
    while record.advance().map_err(too_long)? {
        match &columns {
            None if record.is_for_programs() => {}
            None => columns = Some(headings(kind, &record)?),
            Some(columns) => lines.push((record.line(), row(kind, columns, &record))),
        }
        if lines.len() > LINES_MAX {
            break;
        }
    }
    // A failed export leaves an empty file, and a nightly import must not hide that.
    columns.map(|_| lines).ok_or_else(|| InvalidFile::new("the file is empty: it has no line of headings"))
}

fn headings(kind: &Columns, record: &Records<'_>) -> Result<Vec<String>, InvalidFile> {
    let line = record.line();
    let letters = |text: &str| {
        text.chars().filter(|letter| letter.is_alphanumeric()).collect::<String>().to_lowercase()
    };
    let mut columns = Vec::new();
    for heading in record.cells() {
        let known = kind.members.iter().chain(kind.listed).find(|name| letters(name) == letters(heading));
        match known {
            None if heading.is_empty() => columns.push(String::new()),
            None => {
                let heading: String = heading.chars().take(64).flat_map(char::escape_debug).collect();
                let hint =
                    format!("the first line must have the headings, out of: {}", kind.members.join(", "));
                return Err(InvalidFile::new(format!(
                    "line {line}: there is no column `{heading}` for {}",
                    kind.what
                ))
                .hint(hint));
            }
            Some(name) if columns.iter().any(|other| other == name) => {
                return Err(InvalidFile::new(format!("there are two columns `{name}`")));
            }
            Some(name) => columns.push((*name).to_owned()),
        }
    }
    while columns.pop_if(|last| last.is_empty()).is_some() {}
    Ok(columns)
}

fn row(kind: &Columns, columns: &[String], record: &Records<'_>) -> Result<Map<String, Value>, String> {
    if record.cell_count() < columns.len() {
        let cells = if record.cell_count() == 1 { "cell" } else { "cells" };
        return Err(format!(
            "the line has {} {cells}, and there are {} headings",
            record.cell_count(),
            columns.len()
        ));
    }
    let mut members = Map::new();
    for (at, cell) in record.cells().enumerate() {
        let column = columns.get(at).map_or("", String::as_str);
        let value = match (column, cell) {
            ("", "") => continue,
            ("", _) => {
                return Err(format!(
                    "cell {} has no heading; a cell with the separator in it needs quotes",
                    at + 1
                ));
            }
            (_, "") => Value::Null,
            _ if cell.len() > CELL_BYTES_MAX => {
                return Err(format!("{column}: longer than {CELL_BYTES_MAX} bytes"));
            }
            _ if kind.lists.contains(&column) => list_items(cell),
            _ => unescape_formula(cell).into(),
        };
        members.insert(column.to_owned(), value);
    }
    Ok(members)
}

/// Splits a cell that holds a list.
pub fn list_items(cell: &str) -> Value {
    cell.split(|c: char| c == ';' || c == ',' || c.is_whitespace())
        .filter(|item| !item.is_empty())
        .map(Value::from)
        .collect()
}

//! Reads CSV as people and spreadsheets save it: any usual separator, headings in any case, blank lines.

use crate::{Columns, InvalidFile, LINES_MAX, RawLine, formula::unescape_formula};
use serde_json::{Map, Value};

const CELL_BYTES_MAX: usize = 64 * 1024;

/// Returns the rows with their line numbers. An empty cell is null. Lines must end with `\n`.
pub fn read_csv(kind: &Columns, text: &str) -> Result<Vec<RawLine>, InvalidFile> {
    // Windows PowerShell's `Export-Csv` begins with this line. Its end stays, so that the lines keep their numbers.
    let text = if text.starts_with("#TYPE ") { text.trim_start_matches(|c| c != '\n') } else { text };
    // No heading contains a separator, so the first one in the file is the one. Excel's line `sep=;` has it too.
    let first_line = text.lines().find(|line| !line.trim().is_empty()).unwrap_or_default();
    let separator = first_line.bytes().find(|byte| b",;\t|".contains(byte)).unwrap_or(b',');
    let mut reader = csv::ReaderBuilder::new()
        .delimiter(separator)
        .has_headers(false)
        .flexible(true)
        .trim(csv::Trim::All)
        .from_reader(text.as_bytes());
    let mut columns = None;
    let mut lines = Vec::new();
    for record in reader.records() {
        let record = record.map_err(|error| InvalidFile::new(error.to_string()))?;
        let number = line_number(text, &record);
        if record.iter().all(str::is_empty) || (number == 1 && record.get(0) == Some("sep=")) {
            continue;
        }
        match &columns {
            None => columns = Some(headings(kind, &record, number)?),
            Some(columns) => lines.push((number, row(kind, columns, &record))),
        }
        if lines.len() > LINES_MAX {
            break;
        }
    }
    // A failed export leaves an empty file, and a nightly import must not hide that.
    columns.map(|_| lines).ok_or_else(|| InvalidFile::new("the file is empty: it has no line of headings"))
}

/// The position of a record is that of the blank lines before it.
fn line_number(text: &str, record: &csv::StringRecord) -> u64 {
    let Some(position) = record.position() else { return 0 };
    let rest = usize::try_from(position.byte()).ok().and_then(|start| text.get(start..)).unwrap_or_default();
    position.line() + rest.bytes().take_while(|byte| *byte == b'\n').count() as u64
}

fn headings(kind: &Columns, record: &csv::StringRecord, line: u64) -> Result<Vec<String>, InvalidFile> {
    let letters = |text: &str| {
        text.chars().filter(|letter| letter.is_alphanumeric()).collect::<String>().to_lowercase()
    };
    let mut columns = Vec::new();
    for heading in record {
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

fn row(kind: &Columns, columns: &[String], record: &csv::StringRecord) -> Result<Map<String, Value>, String> {
    if record.len() < columns.len() {
        let cells = if record.len() == 1 { "cell" } else { "cells" };
        return Err(format!(
            "the line has {} {cells}, and there are {} headings",
            record.len(),
            columns.len()
        ));
    }
    let mut members = Map::new();
    for (at, cell) in record.iter().enumerate() {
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

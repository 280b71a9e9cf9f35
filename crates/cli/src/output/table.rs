//! Formats tables for people: aligned columns without borders, which are easy to read and to cut.

use super::columns::{TableLayout, text_of, text_or_dash};
use crate::exit::Outcome;
use charter_events::Timestamp;
use comfy_table::{ContentArrangement, Table, presets};
use serde_json::Value;

fn plain() -> Table {
    let mut table = Table::new();
    table.load_style(presets::NOTHING).set_content_arrangement(ContentArrangement::Disabled);
    table
}

fn trimmed(table: &Table) -> String {
    let mut text = String::new();
    for line in table.lines() {
        text.push_str(line.strip_prefix(' ').unwrap_or(&line).trim_end());
        text.push('\n');
    }
    text
}

/// Formats rows below their headings.
pub(super) fn rows(shape: &TableLayout, rows: &[Value]) -> Outcome<String> {
    let cells = rows.iter().map(|row| shape.optional_cells(row)).collect::<Outcome<Vec<_>>>()?;
    let has_value = |at: usize| cells.iter().any(|row| row.get(at).is_some_and(Option::is_some));
    let mut shown: Vec<_> = shape
        .columns
        .iter()
        .enumerate()
        .filter(|(at, column)| !column.is_optional() || has_value(*at))
        .collect();
    // People find a row by its names, so its id comes last.
    if shape.name == "/id" {
        shown.sort_by_key(|(_, column)| column.pointer == "/id");
    }
    let mut table = plain();
    table.set_header(shown.iter().map(|(_, column)| column.heading));
    for row in &cells {
        table.add_row(shown.iter().map(|(at, column)| {
            with_precision(text_or_dash(row.get(*at).cloned().flatten()), column.is_exact)
        }));
    }
    Ok(trimmed(&table))
}

/// Writes a time with all six decimals, or with none.
fn with_precision(cell: String, is_exact: bool) -> String {
    // A user's text may be a time in another spelling, and stays as it is.
    let is_own_time = cell.parse::<Timestamp>().is_ok_and(|time| time.to_string() == cell);
    let Some(time) = cell.strip_suffix('Z').filter(|_| is_own_time) else {
        return cell;
    };
    let (seconds, fraction) = time.split_once('.').unwrap_or((time, ""));
    if is_exact { format!("{seconds}.{fraction:0<6}Z") } else { format!("{seconds}Z") }
}

/// Formats the heading of a report. Of several lines with the same label, only the first shows it.
pub(super) fn heading(lines: &[(&str, String)]) -> String {
    let mut table = plain();
    let mut previous = "";
    for (label, text) in lines {
        let shown = if *label == previous { "" } else { label };
        table.add_row([shown.to_owned(), text_of(&text.as_str().into())]);
        previous = label;
    }
    trimmed(&table)
}

/// Formats one resource, a member a line: first the columns of its kind, then its other members.
pub(super) fn card(shape: &TableLayout, value: &Value) -> Outcome<String> {
    let mut table = plain();
    let mut shown = Vec::new();
    for (column, cell) in shape.columns.iter().zip(shape.optional_cells(value)?) {
        shown.extend(column.pointer.split([' ', '+']).filter_map(|at| at.split('/').nth(1)));
        if cell.is_some() || !column.is_optional() {
            table.add_row([column.heading.to_lowercase(), text_or_dash(cell)]);
        }
    }
    let row = shape.worded(value)?;
    for (key, member) in row.as_object().into_iter().flatten() {
        if !shown.contains(&key.as_str()) && !member.is_null() && !member.is_object() {
            table.add_row([key.replace('_', " "), text_of(member)]);
        }
    }
    Ok(trimmed(&table))
}

//! Formats rows as comma-separated values (RFC 4180). No cell can pass for a formula in a spreadsheet.

use super::{
    columns::{Column, CsvColumn, TableLayout, text_of},
    report_columns::{self, ReportColumn},
};
use crate::exit::{Outcome, ResultExt};
use charter_import_files::escape_formula;
use serde_json::Value;

/// Formats rows below their headings. Programs may count the columns of earlier releases, so those and the mark
/// `incomplete` come before the other columns of a report.
pub(super) fn rows(shape: &TableLayout, rows: &[Value], is_incomplete: bool) -> Outcome<String> {
    let mut csv = csv::Writer::from_writer(Vec::new());
    let mark = |text: &str| is_incomplete.then(|| text.to_owned());
    let appended = appended_columns(shape)?;
    let names = shape.columns.iter().filter_map(name).chain(mark("incomplete"));
    csv.write_record(names.chain(appended.iter().map(|column| column.name.clone()))).context("write CSV")?;
    for row in rows {
        let own = shape.columns.iter().zip(shape.optional_cells(row));
        let own = own.filter(|(column, _)| name(column).is_some()).map(|(_, cell)| cell.unwrap_or_default());
        let cells = own.chain(mark("yes")).chain(appended.iter().map(|column| column.cell(row)));
        csv.write_record(cells.map(escape_formula)).context("write CSV")?;
    }
    into_text(csv)
}

fn appended_columns(shape: &TableLayout) -> Outcome<Vec<ReportColumn>> {
    let mut appended = Vec::new();
    for column in shape.columns {
        if let CsvColumn::RestOf(report) = column.csv {
            appended = report_columns::of_report(report)?;
        }
    }
    let own: Vec<String> = shape.columns.iter().filter_map(name).collect();
    appended.retain(|column| !own.contains(&column.name));
    Ok(appended)
}

/// Formats the heading of a report. A file gets a byte order mark in any case, because its rows are not known yet.
pub(super) fn heading(lines: &[(&str, String)]) -> Outcome<String> {
    let mut csv = csv::Writer::from_writer(Vec::new());
    for (label, text) in lines {
        csv.write_record([*label, escape_formula(text_of(&text.as_str().into())).as_str()])
            .context("write CSV")?;
    }
    let mark = if is_stdout_an_empty_file() { "\u{feff}" } else { "" };
    Ok(format!("{mark}{}", into_text(csv)?))
}

fn into_text(csv: csv::Writer<Vec<u8>>) -> Outcome<String> {
    let bytes = csv.into_inner().map_err(csv::IntoInnerError::into_error).context("write CSV")?;
    String::from_utf8(bytes).context("write CSV")
}

fn name(column: &Column) -> Option<String> {
    match column.csv {
        CsvColumn::Heading => Some(column.heading.to_ascii_lowercase().replace(' ', "_")),
        CsvColumn::Named(name) => Some(name.to_owned()),
        CsvColumn::Absent | CsvColumn::RestOf(_) => None,
    }
}

/// Adds the byte order mark without which Excel misreads other text than ASCII. Programs that read a pipe get none.
pub(super) fn for_stdout(text: String) -> String {
    if text.is_ascii() { text } else { with_mark(text) }
}

/// Adds the byte order mark to the start of a file whose later rows are not known yet.
pub(super) fn with_mark(text: String) -> String {
    if is_stdout_an_empty_file() { format!("\u{feff}{text}") } else { text }
}

fn is_stdout_an_empty_file() -> bool {
    std::fs::metadata("/dev/stdout").is_ok_and(|target| target.is_file() && target.len() == 0)
}

#[cfg(test)]
mod tests {
    use super::{
        super::columns::{as_sent, column},
        *,
    };
    use charter_import_files::unescape_formula;
    use serde_json::json;

    #[test]
    fn csv_cells_are_quoted_and_formulas_escaped() {
        const SHAPE: TableLayout = TableLayout {
            columns: &[
                column("NAME", "/name"),
                column("TABLES ONLY", "/used").if_set(),
                column("WHEN", "/used").csv("last_used"),
            ],
            name: "/name",
            view: as_sent,
        };
        let given = [
            json!({"name": "a, \"b\"", "used": null}),
            json!({"name": "=HYPERLINK(\"http://x\")", "used": true}),
            json!({"name": "@sum", "used": ["x", "y"]}),
        ];
        let expected =
            "name,last_used\n\"a, \"\"b\"\"\",\n\"'=HYPERLINK(\"\"http://x\"\")\",yes\n'@sum,\"x, y\"\n";
        assert_eq!(rows(&SHAPE, &given, false).unwrap(), expected);
    }

    #[test]
    fn formula_after_a_separator_is_escaped_and_restored() {
        // The dashboard's writer is tested with the same examples.
        let examples = include_str!("../../../sdk/import-files/formula-examples.json");
        for example in serde_json::from_str::<Vec<Value>>(examples).unwrap() {
            let cell = example["cell"].as_str().unwrap();
            let escaped = example["written"].as_str().unwrap();
            assert_eq!(escape_formula(cell.to_owned()), escaped);
            assert_eq!(unescape_formula(escaped), cell);
        }
    }
}

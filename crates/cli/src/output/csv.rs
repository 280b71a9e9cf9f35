//! Formats rows as comma-separated values (RFC 4180). No cell can pass for a formula in a spreadsheet.

use super::{
    columns::{Column, CsvColumn, TableLayout, text_of},
    report_columns,
};
use crate::exit::{Outcome, ResultExt};
use charter_import_files::escape_formula;
use serde_json::Value;

/// Formats rows below their headings. An incomplete list says so in a last column.
pub(super) fn rows(shape: &TableLayout, rows: &[Value], is_incomplete: bool) -> Outcome<String> {
    let mut csv = csv::Writer::from_writer(Vec::new());
    let mark = |text: &str| is_incomplete.then(|| text.to_owned());
    let report = report_of(shape).map(report_columns::of_report).transpose()?;
    let names: Vec<String> = match &report {
        Some(columns) => columns.iter().map(|column| column.name.clone()).collect(),
        None => shape.columns.iter().filter_map(name).collect(),
    };
    csv.write_record(names.into_iter().chain(mark("incomplete"))).context("write CSV")?;
    for row in rows {
        let cells = match &report {
            Some(columns) => report_columns::cells(columns, row, shape)?,
            None => own_cells(shape, row)?,
        };
        csv.write_record(cells.into_iter().chain(mark("yes")).map(escape_formula)).context("write CSV")?;
    }
    into_text(csv)
}

fn report_of(shape: &TableLayout) -> Option<&'static str> {
    shape.columns.iter().find_map(|column| match column.csv {
        CsvColumn::Report(name) => Some(name),
        CsvColumn::Heading | CsvColumn::Absent => None,
    })
}

fn own_cells(shape: &TableLayout, row: &Value) -> Outcome<Vec<String>> {
    let cells = shape.columns.iter().zip(shape.optional_cells(row)?);
    Ok(cells.filter(|(column, _)| !column.is_optional()).map(|(_, cell)| cell.unwrap_or_default()).collect())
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
    (!column.is_optional()).then(|| column.heading.to_ascii_lowercase().replace(' ', "_"))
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
        super::columns::{OWN_ROWS, column},
        *,
    };
    use charter_import_files::unescape_formula;
    use serde_json::json;

    #[test]
    fn csv_cells_are_quoted_and_formulas_escaped() {
        const SHAPE: TableLayout = TableLayout {
            of: OWN_ROWS,
            columns: &[
                column("NAME", "/name"),
                column("TABLES ONLY", "/used").if_set(),
                column("LAST USED", "/used"),
            ],
            name: "/name",
            view: None,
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
        let examples = include_str!("../../../data/import-files/formula-examples.json");
        for example in serde_json::from_str::<Vec<Value>>(examples).unwrap() {
            let cell = example["cell"].as_str().unwrap();
            let escaped = example["written"].as_str().unwrap();
            assert_eq!(escape_formula(cell.to_owned()), escaped);
            assert_eq!(unescape_formula(escaped), cell);
        }
    }
}

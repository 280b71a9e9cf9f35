//! What a command prints: data on stdout in the selected format, notes on stderr. Knows rows and values, not routes.

mod columns;
mod csv;
mod progress;
mod report_columns;
mod row_writer;
mod table;

pub(crate) use columns::{
    OWN_ROWS, TableLayout, column, csv_of_report, rows_of, text_of, with_members, word_of,
};
pub(crate) use progress::{Progress, hide_progress};
pub(crate) use row_writer::RowWriter;

use crate::exit::{Failure, Outcome, ResultExt};
use serde::Serialize;
use serde_json::Value;
use std::io::{self, IsTerminal, Write};

const ROWS_AT_ONCE_MAX: usize = 5_000;

/// How data is printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, clap::ValueEnum)]
pub(crate) enum Format {
    /// Columns, for reading.
    #[default]
    Table,
    /// One JSON document.
    Json,
    /// One JSON value a line.
    Jsonl,
    /// One YAML document.
    Yaml,
    /// Names only, one a line, as other commands take them.
    Name,
    /// Comma-separated values with headings, for spreadsheets.
    Csv,
}

/// Prints data and notes.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Out {
    format: Format,
    quiet: bool,
    colour: bool,
    is_incomplete: bool,
}

impl Out {
    /// Selects the format. `quiet` silences notes. Colours are only used on a terminal, and never with `NO_COLOR`.
    pub(crate) fn new(format: Format, quiet: bool) -> Self {
        Self { format, quiet, colour: io::stdout().is_terminal() && !no_color(), is_incomplete: false }
    }

    /// Says whether the rows were cut, or may lack what the caller can't see. A warning on stderr does not stay with a
    /// saved file, so comma-separated values then get a column `incomplete`.
    pub(crate) const fn incomplete_if(self, is_incomplete: bool) -> Self {
        Self { is_incomplete: self.is_incomplete || is_incomplete, ..self }
    }

    pub(crate) fn format(&self) -> Format {
        self.format
    }

    pub(crate) const fn is_quiet(&self) -> bool {
        self.quiet
    }

    /// Prints the labelled lines of a report's heading, and an empty line.
    pub(crate) fn heading(&self, lines: &[(&str, String)]) -> Outcome<()> {
        match self.format {
            Format::Csv => self.line(&csv::heading(lines)?),
            _ => self.line(&table::heading(lines)),
        }
    }

    /// Prints rows of one kind.
    pub(crate) fn rows(&self, shape: &TableLayout, rows: &[Value]) -> Outcome<()> {
        match self.format {
            Format::Table => self.text(&table::rows(shape, rows)?),
            Format::Json => self.text(&pretty(&Value::from(rows.to_vec()))?),
            Format::Jsonl => rows.iter().try_for_each(|row| self.line(&row.to_string())),
            Format::Yaml => self.text(&yaml(&rows)?),
            Format::Name => rows.iter().try_for_each(|row| self.line(&shape.name_of(row))),
            Format::Csv => self.text(&csv::for_stdout(csv::rows(shape, rows, self.is_incomplete)?)),
        }
    }

    /// Prints up to 100,000 rows of one kind. Only some of them are JSON values at a time, because such a value takes
    /// ten times the memory. Each part of a table has its own widths of columns.
    pub(crate) fn many_rows(&self, shape: &TableLayout, rows: &[impl Serialize]) -> Outcome<()> {
        match self.format {
            Format::Json => return self.text(&serde_json::to_string_pretty(rows).context("write JSON")?),
            Format::Yaml => return self.text(&yaml(&rows)?),
            _ if rows.is_empty() => return self.rows(shape, &[]),
            _ => {}
        }
        let mut table = String::new();
        let mut writer = RowWriter::new(*self, shape);
        for part in rows.chunks(ROWS_AT_ONCE_MAX) {
            let values: Vec<Value> =
                part.iter().map(serde_json::to_value).collect::<Result<_, _>>().context("write JSON")?;
            if self.format == Format::Table {
                table.extend(
                    table::rows(shape, &values)?.split_inclusive('\n').skip(usize::from(!table.is_empty())),
                );
            } else {
                writer.push(values)?;
            }
        }
        if self.format == Format::Table { self.text(&table) } else { writer.finish() }
    }

    /// Prints one resource.
    pub(crate) fn one(&self, shape: &TableLayout, value: &Value) -> Outcome<()> {
        match self.format {
            Format::Table => self.text(&table::card(shape, value)?),
            Format::Name => self.line(&shape.name_of(value)),
            Format::Csv => self.rows(shape, std::slice::from_ref(value)),
            _ => self.document(value),
        }
    }

    /// Prints one value. The caller makes the text for the table format.
    pub(crate) fn value(&self, value: &Value, table_text: impl FnOnce() -> String) -> Outcome<()> {
        match self.format {
            Format::Table | Format::Name => self.text(&table_text()),
            _ => self.document(value),
        }
    }

    fn document(&self, value: &Value) -> Outcome<()> {
        match self.format {
            Format::Yaml => self.text(&yaml(value)?),
            Format::Jsonl => self.line(&value.to_string()),
            Format::Csv => Err(not_a_list()),
            _ => self.text(&pretty(value)?),
        }
    }

    /// Prints one line of data.
    pub(crate) fn line(&self, text: &str) -> Outcome<()> {
        to_stdout(format!("{text}\n").as_bytes())
    }

    /// Prints one line of an output that has no end. It ends when stdout is closed.
    pub(crate) fn endless_line(&self, text: &str) -> Outcome<()> {
        match writeln!(io::stdout().lock(), "{text}") {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Err(Failure::reader_left()),
            written => written.context("write to stdout"),
        }
    }

    /// Prints text, and a line break if it does not end with one.
    pub(crate) fn text(&self, text: &str) -> Outcome<()> {
        let end = if text.is_empty() || text.ends_with('\n') { "" } else { "\n" };
        to_stdout(format!("{text}{end}").as_bytes())
    }

    /// Prints a note that is not data, unless `--quiet` is given.
    pub(crate) fn note(&self, text: &str) {
        if !self.quiet {
            to_stderr(text);
        }
    }

    /// Prints what the user needs to know, also with `--quiet`.
    pub(crate) fn warn(&self, text: &str) {
        to_stderr(text);
    }

    /// Colours a word green or red on a terminal.
    pub(crate) fn mark(&self, text: &str, is_positive: bool) -> String {
        match (self.colour, is_positive) {
            (false, _) => text.to_owned(),
            (true, true) => format!("\u{1b}[32m{text}\u{1b}[0m"),
            (true, false) => format!("\u{1b}[31m{text}\u{1b}[0m"),
        }
    }

    /// Starts a progress bar on stderr. It is only shown on a terminal.
    pub(crate) fn progress(&self, what: &str, total: Option<u64>) -> Progress {
        Progress::new(what, total, !self.quiet && io::stderr().is_terminal())
    }
}

/// Formats rows as a table, whatever the selected format is.
pub(crate) fn as_table(shape: &TableLayout, rows: &[Value]) -> Outcome<String> {
    table::rows(shape, rows)
}

/// The error for a value that can't be printed as comma-separated values.
pub(crate) fn not_a_list() -> Failure {
    Failure::usage("`-o csv` only prints lists, and this is not one").hint("use `-o json`")
}

fn no_color() -> bool {
    std::env::var_os("NO_COLOR").is_some_and(|v| !v.is_empty())
}

/// Writes to stdout. If its reader has left, as `head` does, the command goes on, so that its exit code stays true.
pub(crate) fn to_stdout(bytes: &[u8]) -> Outcome<()> {
    let mut out = io::stdout().lock();
    match out.write_all(bytes).and_then(|()| out.flush()) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        written => written.context("write to stdout"),
    }
}

/// Prints one line on stderr. A closed stderr is ignored.
pub(crate) fn to_stderr(text: &str) {
    drop(writeln!(io::stderr().lock(), "{text}"));
}

fn pretty(value: &Value) -> Outcome<String> {
    serde_json::to_string_pretty(value).context("write JSON")
}

fn yaml(value: &impl Serialize) -> Outcome<String> {
    charter_yaml::write(value).context("write YAML")
}

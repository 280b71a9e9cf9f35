//! Prints the rows of a list page by page, so that a file of any length takes little memory.

use super::{Format, Out, TableLayout, csv};
use crate::exit::Outcome;
use serde_json::Value;

/// A shorter file is printed only when it is complete.
const WAITING_BYTES_MAX: usize = 16 * 1024 * 1024;

pub(crate) struct RowWriter<'a> {
    out: Out,
    shape: &'a TableLayout,
    /// The rows of a format that is one document or one table.
    rows: Vec<Value>,
    csv: String,
    has_headings: bool,
}

impl<'a> RowWriter<'a> {
    pub(crate) const fn new(out: Out, shape: &'a TableLayout) -> Self {
        Self { out, shape, rows: Vec::new(), csv: String::new(), has_headings: false }
    }

    pub(crate) fn push(&mut self, rows: Vec<Value>) -> Outcome<()> {
        match self.out.format {
            Format::Table | Format::Json | Format::Yaml => self.rows.extend(rows),
            Format::Jsonl | Format::Name => self.out.rows(self.shape, &rows)?,
            Format::Csv => {
                let text = csv::rows(self.shape, &rows, self.out.is_incomplete)?;
                self.csv.extend(text.split_inclusive('\n').skip(usize::from(self.has_headings)));
                self.has_headings = true;
                if self.csv.len() > WAITING_BYTES_MAX {
                    self.out.text(&csv::with_mark(std::mem::take(&mut self.csv)))?;
                }
            }
        }
        Ok(())
    }

    pub(crate) fn finish(mut self) -> Outcome<()> {
        if self.out.format != Format::Csv {
            return self.out.rows(self.shape, &self.rows);
        }
        self.push(Vec::new())?;
        self.out.text(&csv::for_stdout(self.csv))
    }
}

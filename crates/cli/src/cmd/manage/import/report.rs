//! The report of an import, with the outcome of each line.

use crate::{
    app::App,
    exit::{Exit, Failure, Outcome},
    output::{OWN_ROWS, TableLayout, column},
};
use charter_api_types::{ItemOutcome, ItemResult};
use serde::Serialize;
use std::collections::BTreeMap;

/// The outcome of one line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum LineOutcome {
    Created,
    Changed,
    Unchanged,
    Skipped,
    Differs,
    Refused,
    Invalid,
    NotTried,
}

impl LineOutcome {
    const fn as_str(self) -> &'static str {
        match self {
            Self::Created => "created",
            Self::Changed => "changed",
            Self::Unchanged => "unchanged",
            Self::Skipped => "skipped",
            Self::Differs => "differs",
            Self::Refused => "refused",
            Self::Invalid => "invalid",
            Self::NotTried => "not tried",
        }
    }
}

/// The outcome of one line, with its details.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct LineResult {
    outcome: LineOutcome,
    detail: Option<String>,
}

impl LineResult {
    pub(super) fn of(result: &ItemResult) -> Self {
        match result.outcome {
            ItemOutcome::Created => Self::created(),
            ItemOutcome::Changed | ItemOutcome::Removed => Self::changed(&result.changed),
            ItemOutcome::Unchanged => Self::unchanged(),
            ItemOutcome::Repeated => Self::unchanged()
                .with(Some("an earlier try, whose response was lost, imported it".to_owned())),
        }
    }

    pub(super) const fn created() -> Self {
        Self { outcome: LineOutcome::Created, detail: None }
    }

    pub(super) const fn unchanged() -> Self {
        Self { outcome: LineOutcome::Unchanged, detail: None }
    }

    /// The file has an entry that is not to be imported.
    pub(super) fn skipped(why: String) -> Self {
        Self { outcome: LineOutcome::Skipped, detail: Some(why) }
    }

    pub(super) fn changed(what: &[String]) -> Self {
        Self { outcome: LineOutcome::Changed, detail: Some(what.join(", ")) }
    }

    /// The resource exists, and differs from the file.
    pub(super) fn differs(what: &[String]) -> Self {
        let detail = format!("{}: `--update` changes it", what.join(", "));
        Self { outcome: LineOutcome::Differs, detail: Some(detail) }
    }

    /// The line needs `--update` for another reason than a value that differs.
    pub(super) fn needs_update(why: String) -> Self {
        Self { outcome: LineOutcome::Differs, detail: Some(why) }
    }

    /// Combines the result for a group with a further result of the same line. The graver outcome counts.
    pub(super) fn and(self, other: Self) -> Self {
        let is_graver = self.outcome == LineOutcome::Unchanged || other.outcome == LineOutcome::Differs;
        let outcome = if is_graver { other.outcome } else { self.outcome };
        Self { outcome, ..self }.with(other.detail)
    }

    pub(super) fn with(mut self, detail: Option<String>) -> Self {
        self.detail = match (self.detail, detail) {
            (Some(one), Some(other)) => Some(format!("{one}; {other}")),
            (one, other) => one.or(other),
        };
        self
    }
}

/// A row of the report.
#[derive(Debug)]
pub(super) struct Entry {
    line: u64,
    name: String,
    result: LineResult,
    exit: Exit,
}

impl Entry {
    pub(super) fn of(line: u64, name: String, result: Outcome<LineResult>) -> Self {
        match result {
            Ok(result) => {
                let exit = if result.outcome == LineOutcome::Differs { Exit::Conflict } else { Exit::Done };
                Self { line, name, result, exit }
            }
            Err(failure) => Self { line, name, exit: failure.exit, result: refused(failure) },
        }
    }

    pub(super) fn invalid(line: u64, why: String) -> Self {
        let result = LineResult { outcome: LineOutcome::Invalid, detail: Some(why) };
        Self { line, name: "-".to_owned(), result, exit: Exit::Usage }
    }

    pub(super) fn not_tried(line: u64, name: String) -> Self {
        Self {
            line,
            name,
            result: LineResult { outcome: LineOutcome::NotTried, detail: None },
            exit: Exit::Error,
        }
    }

    fn row(&self) -> Row<'_> {
        let LineResult { outcome, detail } = &self.result;
        Row { line: self.line, name: &self.name, outcome: outcome.as_str(), detail: detail.as_deref() }
    }
}

#[derive(Serialize)]
struct Row<'a> {
    line: u64,
    name: &'a str,
    outcome: &'static str,
    detail: Option<&'a str>,
}

fn refused(failure: Failure) -> LineResult {
    LineResult { outcome: LineOutcome::Refused, detail: Some(failure.message) }
}

const SHAPE: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[
        column("LINE", "/line"),
        column("NAME", "/name"),
        column("OUTCOME", "/outcome"),
        column("DETAIL", "/detail"),
    ],
    name: "/name",
    view: None,
};

/// The report of one file.
#[derive(Debug)]
pub(super) struct Report {
    what: &'static str,
    dry_run: bool,
    entries: Vec<Entry>,
}

impl Report {
    pub(super) const fn new(what: &'static str, dry_run: bool) -> Self {
        Self { what, dry_run, entries: Vec::new() }
    }

    pub(super) fn add(&mut self, entry: Entry) {
        self.entries.push(entry);
    }

    /// Restores the order of the file, after some lines were sent before others.
    pub(super) fn sort_by_line(&mut self) {
        self.entries.sort_by_key(|entry| entry.line);
    }

    /// Prints each line as data, and a summary as a note.
    pub(super) fn print(&self, app: &App) -> Outcome<()> {
        let rows: Vec<Row<'_>> = self.entries.iter().map(Entry::row).collect();
        app.out.many_rows(&SHAPE, &rows)?;
        let mut counts: BTreeMap<LineOutcome, usize> = BTreeMap::new();
        for entry in &self.entries {
            *counts.entry(entry.result.outcome).or_default() += 1;
        }
        let counts: Vec<String> =
            counts.into_iter().map(|(outcome, count)| format!("{count} {}", outcome.as_str())).collect();
        let counts = if counts.is_empty() { "no lines".to_owned() } else { counts.join(", ") };
        let end = if self.dry_run { " (dry run: nothing was changed)" } else { "" };
        app.out.note(&format!("{}: {counts}{end}.", self.what));
        Ok(())
    }

    /// Like [`Self::exit`], for an import that a failure may have stopped.
    pub(super) fn exit_unless_stopped(&self, stopped: Option<Failure>) -> Outcome {
        match stopped {
            Some(failure) => {
                Err(failure.hint("the import stopped there: fix the cause, and import the file again"))
            }
            None => Ok(self.exit()),
        }
    }

    /// Returns success if every line is as the file says, otherwise the exit code of the first one that is not.
    pub(super) fn exit(&self) -> Exit {
        self.entries.iter().map(|entry| entry.exit).find(|exit| *exit != Exit::Done).unwrap_or(Exit::Done)
    }
}

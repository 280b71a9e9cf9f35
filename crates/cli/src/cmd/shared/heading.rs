//! The heading of a report: its question, its period, its filters and what it leaves out, even if it has no rows.
//!
//! Programs read the formats other than tables, so those get no heading unless `--heading` asks for it. What is missing
//! from the rows is then said on stderr.

use super::{lists::note_more, times::now};
use crate::{
    app::App,
    exit::{Failure, Outcome},
    output::{Format, Out},
};
use charter_api_types::ReusedName;
use charter_events::{Hash, Offset, Timestamp};
use charter_store::AsOf;
use std::fmt::Display;

#[derive(Debug, Clone, Copy, Default, clap::Args)]
pub(crate) struct HeadingArgs {
    /// With `-o csv`: begin the file with the report's question, period, filters and omissions
    #[arg(long)]
    heading: bool,
}

impl HeadingArgs {
    /// For a table that makes no sense without its heading, even with `--quiet`.
    pub(crate) const ALWAYS: Self = Self { heading: true };

    pub(crate) fn is_printed(self, app: &App) -> bool {
        self.heading || (app.out.format() == Format::Table && !app.out.is_quiet())
    }
}

#[derive(Debug, Default)]
pub(crate) struct Heading {
    question: String,
    period: Option<String>,
    filters: Vec<String>,
    /// The number of rows after which the report was cut.
    cut_after: Option<usize>,
    omissions: Vec<String>,
    caveats: Vec<String>,
    totals: Vec<String>,
    version: Option<Offset>,
    /// The hash of the event at that version.
    hash: Option<Hash>,
}

impl Heading {
    pub(crate) fn new(question: impl Into<String>) -> Self {
        Self { question: question.into(), ..Self::default() }
    }

    pub(crate) fn period(self, from: Option<AsOf>, to: Option<AsOf>) -> Self {
        let from = from.map_or_else(|| "the beginning".to_owned(), in_words);
        let to = to.map_or_else(|| "now".to_owned(), in_words);
        self.period_in_words(format!("From {from} to {to}"))
    }

    pub(crate) fn period_in_words(self, period: String) -> Self {
        Self { period: Some(period), ..self }
    }

    pub(crate) fn filter(mut self, name: &str, value: Option<impl Display>) -> Self {
        self.filters.extend(value.map(|value| format!("{name}={value}")));
        self
    }

    /// Takes the period from the parameters `from` and `to` of a request, and its other parameters as filters.
    pub(crate) fn query(self, query: &[(&str, String)]) -> Self {
        let bound = |wanted: &str| query.iter().find(|(name, _)| *name == wanted)?.1.parse().ok();
        let filters = query.iter().filter(|(name, _)| !matches!(*name, "from" | "to"));
        let heading = self.period(bound("from"), bound("to"));
        filters.fold(heading, |heading, (name, value)| heading.filter(name, Some(value)))
    }

    /// Adds a sentence about something that this answer lacks. It is a warning wherever the heading is not printed.
    pub(crate) fn omission(mut self, sentence: impl Into<String>) -> Self {
        self.omissions.push(sentence.into());
        self
    }

    pub(crate) fn omissions(self, sentences: Vec<String>) -> Self {
        sentences.into_iter().fold(self, Self::omission)
    }

    /// Says which of the question's names others have had too.
    pub(crate) fn reused_names(self, names: &[ReusedName]) -> Self {
        self.omissions(names.iter().map(other_holders).collect())
    }

    /// Adds a sentence about something that no report of this kind shows.
    pub(crate) fn caveat(mut self, sentence: impl Into<String>) -> Self {
        self.caveats.push(sentence.into());
        self
    }

    pub(crate) fn cut(self, has_more: bool, limit: usize) -> Self {
        Self { cut_after: has_more.then_some(limit), ..self }
    }

    pub(crate) fn total(mut self, sentence: String) -> Self {
        self.totals.push(sentence);
        self
    }

    pub(crate) fn version(self, version: Option<Offset>) -> Self {
        Self { version, ..self }
    }

    pub(crate) fn hash(self, hash: Option<Hash>) -> Self {
        Self { hash, ..self }
    }

    /// Prints the heading, and returns the output for the rows. That output marks a file that was cut.
    pub(crate) fn print(self, app: &App, args: HeadingArgs) -> Outcome<Out> {
        let out = app.out.incomplete_if(self.cut_after.is_some());
        let format = app.out.format();
        if args.heading && !matches!(format, Format::Table | Format::Csv) {
            return Err(Failure::usage("only a table and `-o csv` can have a heading"));
        }
        if args.is_printed(app) {
            return out.heading(&self.into_lines()).map(|()| out);
        }
        self.omissions.iter().for_each(|sentence| app.out.warn(sentence));
        if let Some(limit) = self.cut_after {
            note_more(app, limit);
        }
        Ok(out)
    }

    /// Returns each line with its label.
    fn into_lines(self) -> Vec<(&'static str, String)> {
        let cut =
            self.cut_after.map(|limit| format!("Only the first {limit} are shown. `--limit` shows more."));
        let missing = cut.into_iter().chain(self.omissions).chain(self.caveats);
        let source = self.version.map(|version| format!(", from the history up to offset {version}"));
        let mut lines = vec![("Question", self.question)];
        lines.extend(self.period.map(|period| ("Period", period)));
        lines.extend((!self.filters.is_empty()).then(|| ("Filters", self.filters.join(", "))));
        lines.extend(missing.map(|sentence| ("Not included", sentence)));
        lines.extend(self.totals.into_iter().map(|sentence| ("Totals", sentence)));
        lines.push(("Made", format!("{}{}", now(), source.unwrap_or_default())));
        lines.extend(self.hash.map(|hash| ("Hash", hash.to_string())));
        lines
    }
}

/// Begins the heading of a comparison, which must not pass for a report about the time between its two instants.
pub(crate) fn of_comparison(
    first: Offset,
    first_at: Timestamp,
    second: Offset,
    second_at: Timestamp,
) -> Heading {
    Heading::new("How does access differ between two instants?")
        .period_in_words(format!("Offset {first} ({first_at}) and offset {second} ({second_at})"))
        .omission(
            "Only two instants are compared. `charter who --from` also lists access that came and went.",
        )
}

pub(crate) fn other_holders(reused: &ReusedName) -> String {
    let mut sentences = vec![format!("The name `{}` means {} here.", reused.name, reused.holder)];
    if !reused.others.is_empty() {
        let others: Vec<String> = reused.others.iter().map(ToString::to_string).collect();
        sentences
            .push(format!("At other times it meant {}, which you can name by id.", others.join(" and ")));
    }
    if reused.had_erased_holder {
        sentences.push("A user who has been erased had the name too, and is found only by id.".to_owned());
    }
    sentences.join(" ")
}

fn in_words(version: AsOf) -> String {
    match version {
        AsOf::Offset(offset) => format!("offset {offset}"),
        AsOf::Time(time) => time.to_string(),
    }
}

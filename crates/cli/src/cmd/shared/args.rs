//! Arguments that many verbs take.

use super::times::parse_version;
use crate::output::Format;
use charter_store::AsOf;
use clap::{Arg, ArgMatches, Command, parser::ValueSource};

/// `--limit`. Only a table has a default limit, because a file that is cut looks whole.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LimitArgs {
    pub(crate) limit: usize,
}

impl LimitArgs {
    /// No list is longer, and one more row can be counted without an overflow.
    pub(crate) const NONE: Self = Self { limit: usize::MAX / 2 };
    const ID: &str = "limit";

    pub(crate) const fn is_none(self) -> bool {
        self.limit >= Self::NONE.limit
    }
}

impl clap::Args for LimitArgs {
    fn augment_args(command: Command) -> Command {
        let option =
            Arg::new(Self::ID).long("limit").value_name("ROWS").value_parser(clap::value_parser!(usize));
        let help = "Print at most this many rows [default: 1000 in a table, and all in other formats]";
        command.arg(option.default_value("1000").hide_default_value(true).help(help))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl clap::FromArgMatches for LimitArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let is_given = matches.value_source(Self::ID) != Some(ValueSource::DefaultValue);
        let is_file =
            matches!(matches.try_get_one::<Format>("output"), Ok(Some(format)) if *format != Format::Table);
        let limit = matches.get_one::<usize>(Self::ID).filter(|_| is_given || !is_file);
        Ok(limit.map_or(Self::NONE, |limit| Self { limit: Self::NONE.limit.min(*limit) }))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

#[derive(Debug, Clone, Copy, clap::Args)]
pub(crate) struct AsOfArgs {
    /// Use an earlier version: an offset, a time such as 2026-03-01T12:00:00Z, or how long ago, such as `90m` or `30d`.
    /// Needs `core.audit.read`
    #[arg(long, value_name = "OFFSET|TIME", value_parser = parse_version)]
    as_of: Option<AsOf>,
}

impl AsOfArgs {
    /// Selects the current state.
    pub(crate) const NOW: Self = Self { as_of: None };

    /// Whether the current state is selected.
    pub(crate) const fn is_now(self) -> bool {
        self.as_of.is_none()
    }

    pub(crate) const fn version(self) -> Option<AsOf> {
        self.as_of
    }

    /// Returns the query parameter that selects the version.
    pub(crate) fn query(self) -> Vec<(&'static str, String)> {
        self.as_of.map(|as_of| ("as_of", as_of.to_string())).into_iter().collect()
    }
}

#[derive(Debug, Clone, clap::Args)]
pub(crate) struct SearchArgs {
    /// Only those with this text in a name; case and accents don't matter
    #[arg(long, value_name = "TEXT")]
    search: Option<String>,
    /// Sort by `name`, `created` or `changed`; groups and roles also by `slug`, objects by `type`. `-created` reverses
    /// the order
    #[arg(long, value_name = "ORDER", allow_hyphen_values = true)]
    sort: Option<String>,
}

impl SearchArgs {
    /// Returns the query parameters of the search.
    pub(crate) fn query(self) -> Vec<(&'static str, String)> {
        let search = self.search.map(|text| ("q", text));
        search.into_iter().chain(self.sort.map(|order| ("sort", order))).collect()
    }
}

/// The confirmation of a change that can't be undone easily.
#[derive(Debug, Clone, Copy, clap::Args)]
pub(crate) struct ConfirmArgs {
    /// Don't ask for confirmation
    #[arg(short, long)]
    pub(crate) yes: bool,
}

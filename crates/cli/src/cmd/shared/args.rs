//! Arguments that many verbs take.

use super::times::parse_version;
use charter_store::AsOf;

#[derive(Debug, Clone, Copy, clap::Args)]
pub(crate) struct LimitArgs {
    /// Print at most this many rows
    #[arg(long, default_value_t = 1000, value_name = "ROWS")]
    pub(crate) limit: usize,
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

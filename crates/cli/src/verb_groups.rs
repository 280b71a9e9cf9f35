//! The groups of verbs in `charter --help`. Each has its folder under `cmd`.

/// The first number of a group. Clap numbers the verbs without a group from 0.
pub(crate) const FIRST: usize = 1_000;
/// The groups of verbs in the overview, in order. Each verb names its group by `display_order`.
pub(crate) const ASK: usize = FIRST;
pub(crate) const MANAGE: usize = FIRST + 1;
pub(crate) const HISTORY: usize = FIRST + 2;
pub(crate) const ACCOUNT: usize = FIRST + 3;
pub(crate) const SET_UP: usize = FIRST + 4;
pub(crate) const SERVER: usize = FIRST + 5;
pub(crate) const OFFLINE: usize = FIRST + 6;
/// The headings of the groups.
pub(crate) const HEADINGS: [&str; 7] = [
    "Ask about access",
    "Manage access",
    "See and undo changes",
    "Your account",
    "Set up",
    "Run a server",
    "Work without a server",
];

//! The verbs, in a folder for each heading of `charter --help`. Each file parses its own arguments and runs its verbs.
//! `log` stands apart, because it uses both a server and the offline tools.

pub(crate) mod account;
pub(crate) mod ask;
pub(crate) mod history;
pub(crate) mod host;
pub(crate) mod log;
pub(crate) mod manage;
pub(crate) mod offline;
pub(crate) mod set_up;
pub(crate) mod shared;

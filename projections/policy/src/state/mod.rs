//! The data of a policy, by area. Arrays that the evaluator reads are separate from data that is only displayed. Each
//! area owns its indexes, and the fold keeps them consistent. Must not know events.

pub(crate) mod ancestry;
pub(crate) mod backups;
pub(crate) mod catalog;
pub(crate) mod ceilings;
pub(crate) mod clock_corrections;
pub(crate) mod credentials;
pub(crate) mod entries;
pub(crate) mod escalations;
pub(crate) mod grants;
pub(crate) mod keepers;
pub(crate) mod keys;
pub(crate) mod log;
pub(crate) mod name_history;
pub(crate) mod name_index;
pub(crate) mod objects;
mod open_children;
pub(crate) mod origins;
pub(crate) mod roles;
pub(crate) mod subject_filter;
pub(crate) mod suspensions;
pub(crate) mod users;

//! Ceilings: the commands that set and remove them, and the guards that keep other commands from getting round them.

pub(crate) mod guards;
mod remove;
mod set;

pub use remove::RemoveCeiling;
pub use set::{CEILING_GROUPS_MAX, CEILINGS_PER_SCOPE_MAX, SetCeiling};

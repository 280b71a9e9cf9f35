//! Queries for the data of a policy, by area: look-ups by id and by name, and lists in order of creation. Must not
//! decide anything.

mod catalog;
mod clusters;
pub(crate) mod escalations;
mod grants;
mod objects;
mod objects_by_name;
mod users;

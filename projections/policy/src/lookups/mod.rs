//! Lookups of the data of a policy, by area: by id and by name, and as lists in order of creation. Must not
//! decide anything.

mod applicability;
pub(crate) mod approvals;
pub(crate) mod built_in_groups;
mod catalog;
mod ceilings;
mod clusters;
mod container_names;
pub(crate) mod escalations;
mod grants;
mod integration_names;
pub(crate) mod integration_types;
mod keepers;
pub(crate) mod listed_objects;
pub(crate) mod name_holders;
mod objects;
mod objects_by_name;
mod origins;
pub(crate) mod privileges;
pub(crate) mod purposes;
mod references;
mod suspensions;
mod users;

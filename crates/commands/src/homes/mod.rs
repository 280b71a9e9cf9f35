//! Homes: the command that makes a folder a home, and the rules for the groups and roles that belong to a home.

pub(crate) mod boundary;
mod declare;
pub(crate) mod management;

pub use declare::DeclareHome;
pub use management::{GROUPS_PER_HOME_MAX, ROLES_PER_HOME_MAX};

//! Homes: the command that makes a folder a home, and who may manage the groups and roles that belong to a home.

mod declare;
pub(crate) mod management;
mod removal;

pub use declare::DeclareHome;
pub use management::{GROUPS_PER_HOME_MAX, ROLES_PER_HOME_MAX, may_revoke_as_manager};
pub use removal::{RemovalStep, removal_steps};

//! Roles, groups, ceilings and homes, and the overviews of who has access.

pub(crate) mod ceilings;
pub(crate) mod groups;
pub(crate) mod home_removal;
pub(crate) mod homes;
pub(crate) mod map;
pub(crate) mod object_access;
pub(crate) mod roles;
pub(crate) mod sharing;

//! Catalogs of permissions, the integrations that bring them, and the demo company.

pub(crate) mod catalog_file;
pub(crate) mod demo;
pub(crate) mod integrations;
pub(crate) mod permissions;

//! The texts in a bucket, and the names in them. Each has one canonical form.

pub(crate) mod access;
pub(crate) mod current;
pub(crate) mod manifest;
pub(crate) mod names;
pub(crate) mod values;

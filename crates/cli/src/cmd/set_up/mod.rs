//! The verbs under "Set up" in `charter --help`.

pub(crate) mod completions;
pub(crate) mod demo;
pub(crate) mod demo_company;
pub(crate) mod init;
pub(crate) mod man_pages;
pub(crate) mod setup;
pub(crate) mod version;

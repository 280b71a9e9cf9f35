//! The verbs that set up an installation or this program.

pub(crate) mod completions;
pub(crate) mod demo;
pub(crate) mod demo_company;
pub(crate) mod init;
pub(crate) mod man_pages;
pub(crate) mod setup;
pub(crate) mod version;

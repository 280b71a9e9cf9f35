//! The filters, searches and orders of lists.

pub mod filters;
pub(crate) mod object_words;
pub mod search;

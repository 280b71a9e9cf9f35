//! The filters, searches and orders of lists.

pub mod filters;
mod object_search;
pub(crate) mod object_words;
pub mod search;
mod sorted_page;

//! The views that only the native API has, beside those that all protocols share. Features use the public ones.

mod access_changes;
pub(crate) mod access_requests;
pub(crate) mod access_reviews;
mod access_summary;
mod audit;
pub(crate) mod audit_rows;
pub mod eligibilities;
pub mod eligible_access;
pub(crate) mod explanation;
pub mod filters;
pub(crate) mod findings;
mod inactive_grants;
pub(crate) mod inherited_history;
pub(crate) mod last_use;
mod later_gains;
pub(crate) mod map;
mod object_access;
pub(crate) mod object_words;
mod operations;
pub(crate) mod own_access;
mod preview_events;
pub(crate) mod question_details;
mod reach;
pub mod recorded_decisions;
mod refused_requests;
pub(crate) mod search;
pub(crate) mod subject_access;
pub(crate) mod undo_offers;
pub(crate) mod warnings;
pub(crate) mod who_can_details;
mod why_not_set;

pub(crate) use access_changes::BeforeAndAfter;
pub use access_summary::summary_of_change;
pub(crate) use access_summary::{
    FIRST_LINE_MAX, LINES_MAX, NAMES_MAX, SummaryPage, SummaryRequest, access_summary,
};
pub(crate) use audit::entries as audit_entries;
pub(crate) use charter_http_core::views::*;
pub(crate) use later_gains::later_gains;
pub(crate) use object_access::object_access;
pub(crate) use operations::{operation, projection, server};
pub(crate) use preview_events::{VisibleEvents, decode_all};
pub(crate) use reach::evaluated_scopes;
pub(crate) use why_not_set::why_not_set;

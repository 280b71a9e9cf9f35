//! The views that only the native API has, beside those that all protocols share. Features use the public ones.

pub mod access;
pub(crate) mod changes;
pub mod decision_coverage;
pub mod lists;
pub(crate) mod map;

pub(crate) use access::access_changes::BeforeAndAfter;
pub(crate) use access::object_access::object_access;
pub(crate) use access::reach::evaluated_scopes;
pub(crate) use access::why_not_set::why_not_set;
pub use changes::access_summary::summary_of_change;
pub(crate) use changes::access_summary::{
    FIRST_LINE_MAX, LINES_MAX, NAMES_MAX, Summarized, SummaryPage, SummaryRequest, access_summary,
};
pub(crate) use changes::later_gains::{LaterStarts, later_gains};
pub(crate) use changes::preview_events::decode_all;
pub(crate) use charter_http_core::views::*;

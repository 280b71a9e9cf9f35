//! The views that only the routes of this crate need, beside those that all protocols share.

pub(crate) mod ceiling_origins;
pub(crate) mod changes;
pub(crate) mod group_access;
pub(crate) mod map;
mod object_access;
pub(crate) mod own_access;
pub(crate) mod undo_warnings;

pub use changes::access_summary::summary_of_change;
pub(crate) use changes::access_summary::{
    FIRST_LINE_MAX, LINES_MAX, NAMES_MAX, Summarized, SummaryPage, SummaryRequest, access_summary,
};
pub(crate) use changes::later_gains::{LaterStarts, later_gains};
pub(crate) use changes::preview_events::{decode_all, visible_events};
pub(crate) use charter_http_core::views::*;
pub(crate) use object_access::object_access;

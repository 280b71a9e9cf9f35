//! The views that only the native API has, beside those that all protocols share. Features use the public ones.

pub mod access;
pub mod decision_coverage;
pub mod lists;
pub mod past_names;
pub mod unknown_spans;

pub use access::access_changes::BeforeAndAfter;
pub(crate) use access::scopes::evaluated_scopes;
pub(crate) use access::why_not_set::why_not_set;
pub(crate) use charter_http_core::views::*;

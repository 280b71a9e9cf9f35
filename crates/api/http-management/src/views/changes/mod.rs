//! What a change does to access: the parts of a preview, and of a comparison of two versions.

pub(super) mod access_summary;
mod eligibility_changes;
pub(super) mod later_gains;
pub(super) mod preview_events;
mod refused_requests;

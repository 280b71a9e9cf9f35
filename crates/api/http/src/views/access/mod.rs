//! Who has which access, and why. These views explain decisions, and never make them.

pub(super) mod access_changes;
pub(crate) mod ceiling_warnings;
pub(crate) mod decision_json;
pub mod eligibilities;
pub mod eligible_access;
pub mod explanation;
mod inactive_grants;
pub(crate) mod keeper_warnings;
pub(super) mod object_access;
pub mod overruled;
pub(crate) mod own_access;
pub(crate) mod question_details;
pub(super) mod reach;
pub mod reviews;
pub(crate) mod subject_access;
pub(crate) mod undo_warnings;
pub(crate) mod warnings;
pub(crate) mod who_can_details;
pub(super) mod why_not_set;

//! Who has which access, and why. These views explain decisions, and never make them.

pub(super) mod access_changes;
pub(crate) mod allowed_objects_json;
pub(crate) mod beaten_denies;
pub mod break_glass;
pub mod ceiling_warnings;
pub(crate) mod decision_json;
pub mod eligibilities;
pub mod eligible_access;
pub mod explanation;
mod inactive_grants;
mod json_writer;
pub mod keeper_warnings;
pub mod leftovers;
pub mod origins;
pub mod overruled;
pub mod question_details;
pub mod reviews;
pub mod scopes;
pub mod subject_access;
pub mod unserved;
pub mod warnings;
pub(crate) mod who_can_details;
pub(super) mod why_not_set;

//! The questions that take a decision: checks, who can, allowed objects, and what a caller holds. Each of them asks the
//! evaluator, so no two can disagree. `diff`, `summary` and `list_filter` do so too.

pub(crate) mod access_control;
pub(crate) mod access_map;
mod access_request_parties;
mod access_review_items;
mod administrators;
pub(crate) mod allowed_objects;
mod capped_access;
mod caps;
mod check;
pub(crate) mod evaluator;
mod events_reaching;
mod explaining;
pub(crate) mod held_permissions;
mod hidden_in_homes;
mod integration_callers;
pub(crate) mod prepared_check;
mod remaining_access;
pub(crate) mod staleness;
pub(crate) mod unregistered;
pub(crate) mod who_can;

//! The rules that every command must respect. [`crate::decide`] runs them in a fixed order.
//!
//! Most rules judge a command's events, so a new command needs no check of its own. A safety rule names every area of
//! events, and every event of the areas that concern it, so that the compiler asks about a new event.

pub(crate) mod active_caller;
pub(crate) mod capped_allows;
pub(crate) mod confinement;
pub(crate) mod customer_administrator;
pub(crate) mod customer_denies;
pub(crate) mod factor_protection;
pub(crate) mod home_boundary;
pub(crate) mod last_administrator;
pub(crate) mod privilege;
pub(crate) mod purpose;
pub(crate) mod size_limits;
pub(crate) mod step_up;
pub(crate) mod taken_folders;

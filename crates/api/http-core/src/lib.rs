//! What the native API, SCIM and AuthZEN share: a request as handlers see it, its limits, its body, responses and
//! problems, and what a caller may see of the policy.
//!
//! Must not know which routes or features exist, or contain a handler.

pub mod app;
mod attempt;
pub mod body;
pub mod budget;
pub mod codes;
pub mod concurrency_limit;
pub mod config;
pub mod cookies;
mod costly_turns;
pub mod cursor;
pub mod digest;
pub mod directory_refusals;
pub mod feature;
pub mod last_calls;
pub mod lock_out;
pub mod oidc;
pub mod parameter;
pub mod paused_work;
pub mod problem;
pub mod public_url;
pub mod query_params;
pub mod question_turns;
pub mod rate_limit;
pub mod request_context;
pub mod response;
pub mod route;
pub mod rule;
pub mod views;

pub use charter_route_macro::describe;

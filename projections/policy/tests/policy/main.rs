//! Tests of the policy: the fold, the evaluator, and a comparison of both with a simple model.

mod aging;
mod agreement;
mod cost;
mod filter_of_customers;
mod held_permissions;
mod list_filter;
mod name_index;
mod pages;
mod rules;
mod snapshot;
mod state;
mod support;

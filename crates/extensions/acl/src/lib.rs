//! Declarative access control lists: the language, and what all targets share.
//!
//! Files state [`Declaration`]s. A [`Target`] compares a [`Set`] of them with its state and returns a [`Plan`], which
//! it applies later, exactly as it is or not at all.

mod language;
mod model;
mod plan;
mod reconcile;
pub mod remote;
mod target;

pub use language::{
    CATALOG_BYTES_MAX, DECLARATIONS_MAX, FILE_BYTES_MAX, Notation, format, is_catalog, parse, write,
};
pub use model::{
    Affects, ChildTypes, Declaration, Dialect, Effect, Ensure, Location, Permission, Right, Set,
};
pub use plan::{ACCESS_ROWS_MAX, AccessChange, Action, Change, Lockout, Plan, Warning, WarningKind, some_of};
pub use reconcile::{Entry, Reconciled, Rule, reconcile};
pub use target::{Applied, Cause, Error, Pulled, Record, Target, apply};

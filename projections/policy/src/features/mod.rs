//! The features: areas of events that change no access. Each has one module here, with its state, its fold, its
//! queries, its part of the digest, and what its events mean for the audit history, exports and undo. The evaluator
//! reads none of it.
//!
//! To add one, implement `Feature` in a new module, and list it at the end of `features!`.

pub mod access_requests;
pub mod access_reviews;
pub mod agents;
pub mod apps;
mod customers;
mod description;
pub mod factors;
mod feature;
mod homes;
pub mod integrations;
mod keepers;
pub mod modules;

pub use customers::{CUSTOMER_CEILING, CUSTOMER_MEMBERS};
pub use description::{Activity, AuditDetails, Operation, Target, UndoAdvice};
pub(crate) use feature::FoldContext;

use crate::{FoldError, Policy, digest::writer::DigestWriter};
use charter_events::FeatureEvent;
use feature::{Feature, features};

// Add new features at the end. The digest hashes the features in this order, so reordering them would change it.
features! {
    Module => modules::Modules;
    Agent => agents::Agents;
    App => apps::Apps;
    Integration => integrations::Integrations;
    AccessRequest => access_requests::AccessRequests;
    Factor => factors::Factors;
    AccessReview => access_reviews::AccessReviews;
    Home => homes::Homes;
    Keeper => keepers::Keepers;
    Customer => customers::Customers;
}

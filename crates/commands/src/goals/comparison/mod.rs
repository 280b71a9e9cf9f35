//! Compares what an application says a container should hold with what the container holds.
//!
//! A *statement* arrives in pages. [`Comparison::find`] compares one item, and names the existing things that the item
//! stands for. After the last page, [`Comparison::surplus`] lists the things that no item stood for. Neither decides a
//! command, so a page may name what an earlier page would create. [`RepairDifferences`] then decides each difference
//! with the ordinary commands.
//!
//! The application has read its database at some time after the statement began. So whatever has changed in Charter
//! since that version may be newer than the statement, and is left alone.

mod admissions;
mod gains;
mod items;
mod parts;
mod repair;
mod surplus;
mod things;
mod unknown_names;

pub use items::Finding;
pub use repair::RepairDifferences;
pub use surplus::{Completeness, Kind, SurplusPosition};
pub use things::{Thing, ThingKey};

use super::names::Names;
use crate::{Code, Refusal};
use charter_events::{Offset, Timestamp};
use charter_policy::{Caller, ChangesSince, Integration, Policy};

/// One state, as an application's statement is compared with it.
pub struct Comparison<'a> {
    names: Names<'a>,
    application: &'a Integration,
    /// The version at which the statement began.
    since: Offset,
    recent: ChangesSince,
}

impl<'a> Comparison<'a> {
    /// Prepares the comparison of a statement that began at the version `since`.
    ///
    /// # Errors
    /// `integration_boundary` unless the caller is an integration that acts as itself; `stale` if the policy no longer
    /// knows all changes after that version.
    pub fn new(
        policy: &'a Policy,
        caller: &'a Caller,
        since: Offset,
        now: Timestamp,
    ) -> Result<Self, Refusal> {
        let application = policy.integration_served_by(caller).ok_or_else(|| {
            Refusal::new(Code::IntegrationBoundary, "only an integration that acts as itself can compare")
        })?;
        let recent = policy.changes_since(since).ok_or_else(|| {
            let detail =
                "the server has restarted, or too much has changed since the comparison began: begin again";
            Refusal::for_field(Code::Stale, "cursor", detail)
        })?;
        Ok(Self { names: Names { policy, caller, now }, application, since, recent })
    }
}

/// Returns the reason why a difference is left alone.
pub fn changed_meanwhile() -> Refusal {
    Refusal::new(
        Code::Stale,
        "this has changed in Charter since the comparison began, so it was left as it is",
    )
}

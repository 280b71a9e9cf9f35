//! Periods of access: the longest times in which a user was allowed, with what began and ended each period.
//!
//! A [`PeriodTracker`] reads the [changes of access](crate::changes) in the order of the log. It holds only the periods
//! that are open or belong to the answer. If those are too many, it gives up the later users or objects, and another
//! tracker reads the same commands for them.

mod answer;
mod eligible;
mod question;
mod selection;
mod step;
mod tracker;
mod window;

pub use answer::{
    CommandCause, EligibleTo, EndReason, GRANTS_MAX, GrantKind, Named, NamedObject, Period, PeriodCause,
    PeriodEligibility, PeriodGrant, PeriodMembership, PeriodPage,
};
pub use question::{Misdated, PagePosition, PeriodError, PeriodQuestion, Point, Span};
pub use selection::{InvalidQuestion, PermissionSelection, QuestionParts};
pub use tracker::PeriodTracker;
pub use window::PeriodList;

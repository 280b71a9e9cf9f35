//! Periods of access: the longest times in which a user was allowed, with what began and ended each period.
//!
//! A [`PeriodTracker`] reads the [changes of access](crate::changes) in the order of the log. It holds only the periods
//! that are open or belong to the answer. If those are too many, it gives up the later users or objects, and the next
//! page reads the same commands for them.

mod answer;
mod question;
mod step;
mod tracker;
mod window;

pub use answer::{
    CommandCause, EndReason, GRANTS_MAX, GrantKind, Named, NamedObject, Period, PeriodCause, PeriodGrant,
    PeriodMembership, PeriodPage,
};
pub use question::{Misdated, PageLimits, PeriodError, PeriodQuestion, Point, Span};
pub use tracker::PeriodTracker;

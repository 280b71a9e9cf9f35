//! The time of decisions. It follows a clock (the store's, or else the host's) for as long as that advances like the
//! monotonic clock. After a jump the monotonic clock steers it, until the clock returns or an operator confirms it.

mod source;
mod status;
mod steered;
mod steering;

pub use source::{Clock, SystemClock};
pub use status::{ClockFault, ClockStatus};
pub(crate) use steered::{LogTime, SteeredClock};
pub use steering::JUMP_MICROS_MAX;

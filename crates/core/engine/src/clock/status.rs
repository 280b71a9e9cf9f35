//! What a server reports about its clock.

use charter_events::Timestamp;

/// Why the time of decisions does not follow the clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ClockFault {
    /// The clock has jumped ahead, or the store's is far ahead of both the host's and the log.
    #[error("the clock has jumped ahead")]
    JumpedAhead,
    #[error("the clock has jumped back")]
    JumpedBack,
    /// The last event was recorded at a time that is still to come.
    #[error("the log is ahead of the clock")]
    LogAhead,
}

impl ClockFault {
    pub const fn code(self) -> &'static str {
        match self {
            Self::JumpedAhead => "jumped_ahead",
            Self::JumpedBack => "jumped_back",
            Self::LogAhead => "log_ahead",
        }
    }
}

/// The clock of a server, beside its time of decisions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClockStatus {
    /// What the clock shows: the store's, or else the host's.
    pub clock: Timestamp,
    /// The time of decisions.
    pub now: Timestamp,
    /// Why the two differ.
    pub fault: Option<ClockFault>,
}

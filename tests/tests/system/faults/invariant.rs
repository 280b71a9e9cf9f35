//! What must hold under every fault. An error of the run has the invariant that it violates as its context.

use std::fmt;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Invariant {
    EachCommandOnce,
    ChangeHolds,
    TimeIsTrue,
    LossIsReported,
    CopiesEqualLog,
    ChainVerifies,
    ServiceContinues,
}

impl fmt::Display for Invariant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let promise = match self {
            Self::EachCommandOnce => "each acknowledged command is in the log, once",
            Self::ChangeHolds => "an acknowledged change, such as a revocation, holds on every server",
            Self::TimeIsTrue => "nothing lasts longer, and nothing is erased earlier",
            Self::LossIsReported => "a loss of events is never silent",
            Self::CopiesEqualLog => "servers, tables, stream, follower and index catch up, and equal the log",
            Self::ChainVerifies => "the hash chain verifies",
            Self::ServiceContinues => "what a fault does not touch continues, and the rest recovers",
        };
        write!(f, "violated: {promise}")
    }
}

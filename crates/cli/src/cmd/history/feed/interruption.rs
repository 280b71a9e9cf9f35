//! Why a feed stops before its end, and whether waiting can help.

use crate::exit::{Failure, error_chain};
use charter_bus_nats::BusError;

pub(super) enum Interruption {
    /// A server is away, or a stream is missing or full.
    Temporary(Failure),
    Permanent(Failure),
}

impl From<Failure> for Interruption {
    fn from(failure: Failure) -> Self {
        Self::Permanent(failure)
    }
}

impl From<BusError> for Interruption {
    fn from(error: BusError) -> Self {
        // JetStream is also missing while its server stops or starts.
        let is_temporary =
            matches!(error, BusError::Away { .. } | BusError::NoJetStream { .. } | BusError::Refused { .. });
        let failure = Failure::error(error_chain(&error));
        if is_temporary { Self::Temporary(failure) } else { Self::Permanent(failure) }
    }
}

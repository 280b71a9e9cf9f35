//! Refuses access with an end while the time of decisions rests on the log alone. Each restart would then set the time
//! back to the last event, and the access would last longer.

use crate::{clock::ClockFault, engine_state::EngineState, error::CommandError};
use charter_events::{Effect, Event};

pub(super) fn require_timeable(inner: &EngineState, events: &[Event]) -> Result<(), CommandError> {
    let gives_timed_access = |event: &Event| match event {
        Event::GrantIssued(e) => e.effect == Effect::Allow && e.expires_at.is_some(),
        _ => false,
    };
    if events.iter().any(gives_timed_access) && inner.clock.fault() == Some(ClockFault::LogAhead) {
        let reason =
            "the log is ahead of the clock, so access with an end has to wait: see `charter system clock`";
        return Err(CommandError::Unavailable { reason });
    }
    Ok(())
}

//! Folds a log, and stops at each command and each boundary of a grant that may change the access that is followed.

use super::{filter::AccessFilter, regions::AccessState, rows::AccessChange};
use crate::FoldError;
use charter_events::{Area, CommandMeta, Event, EventMeta, GrantEvent, Head, ObjectEvent, Timestamp};

/// A whole command of a log.
#[derive(Debug, Clone)]
pub struct LoggedCommand {
    /// Who issued the command, and why.
    pub meta: CommandMeta,
    /// The events, in order.
    pub events: Vec<(EventMeta, Event)>,
    /// The head of the log after the command.
    pub head: Head,
}

impl LoggedCommand {
    /// Returns the time of decisions just before the command. Only a correction of the clock ends at another time.
    pub fn began_at(&self) -> Timestamp {
        let corrected_from = self.events.iter().find_map(|(_, event)| match event {
            Event::ClockCorrected(correction) => Some(correction.from),
            _ => None,
        });
        corrected_from.unwrap_or(self.head.recorded_at)
    }
}

/// A state that moves forward through a log. Before each command, call [`Self::pass_time`] until it returns `None`.
#[derive(Debug, Clone)]
pub struct AccessReplay {
    filter: AccessFilter,
    state: AccessState,
    next_boundary: Option<Timestamp>,
}

impl AccessReplay {
    /// Begins at a state.
    pub fn new(filter: AccessFilter, state: AccessState) -> Self {
        let next_boundary = filter.next_boundary(&state.policy, state.now);
        Self { filter, state, next_boundary }
    }

    /// Returns the state after the last step.
    pub const fn state(&self) -> &AccessState {
        &self.state
    }

    /// Returns a time before which access changes only by a command.
    pub const fn next_boundary(&self) -> Option<Timestamp> {
        self.next_boundary
    }

    /// Moves to the next boundary and returns its change. If there is none up to `until`, it moves to that time.
    pub fn pass_time(&mut self, until: Timestamp) -> Option<AccessChange> {
        let Some(boundary) = self.next_boundary.filter(|boundary| *boundary <= until) else {
            self.state.now = self.state.now.max(until);
            return None;
        };
        let before = self.state.clone();
        self.state.now = boundary;
        self.next_boundary = self.filter.next_boundary(&self.state.policy, boundary);
        Some(AccessChange::between(&self.filter, before, self.state.clone(), &[]))
    }

    /// Applies the events of one command. Returns `None`, and copies nothing, if they can't affect the decisions. Only
    /// a correction of the clock sets the time back: another command with an earlier time counts from the state's time.
    ///
    /// # Errors
    /// [`FoldError`]. The replay can't be used afterwards.
    pub fn apply(&mut self, events: &[(EventMeta, Event)]) -> Result<Option<AccessChange>, FoldError> {
        let mut now = self.state.now;
        for (meta, event) in events {
            let is_correction = matches!(event, Event::ClockCorrected(_));
            now = if is_correction { meta.recorded_at } else { now.max(meta.recorded_at) };
        }
        let passes_boundary = self.next_boundary.is_some_and(|boundary| boundary <= now);
        let is_affected =
            events.iter().any(|(_, event)| self.filter.is_affected_by(&self.state.policy, event));
        let before = (is_affected || passes_boundary).then(|| self.state.clone());
        for (meta, event) in events {
            self.state.policy.apply(meta, event)?;
        }
        self.state.now = now;
        let Some(before) = before else { return Ok(None) };
        if passes_boundary || events.iter().any(|(_, event)| self.may_add_boundary(event)) {
            self.next_boundary = self.filter.next_boundary(&self.state.policy, now);
        }
        Ok(Some(AccessChange::between(&self.filter, before, self.state.clone(), events)))
    }

    /// The search for the next boundary may read many grants, so the most frequent events skip it. The boundary of a
    /// revoked grant may stay, because it only gives a change without rows.
    fn may_add_boundary(&self, event: &Event) -> bool {
        match event.area() {
            Area::Grant(GrantEvent::Issued(e)) => e.not_before.is_some() || e.expires_at.is_some(),
            Area::Object(ObjectEvent::Created(e)) => self.filter.object() == Some(e.object),
            Area::User(_) | Area::Group(_) => self.filter.user.is_some(),
            Area::Grant(_) | Area::Credential(_) | Area::Feature(_) => false,
            _ => true,
        }
    }
}

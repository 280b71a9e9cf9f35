//! What the command of an event is for.

use crate::{Policy, Purpose, old_logs};
use charter_events::{Event, StoredEvent};

impl Purpose {
    pub(crate) fn stated_by(event: &Event) -> Option<Self> {
        match event {
            Event::HistoryUndone(e) => Some(Self::Undo(e.first)),
            Event::HistorySetApplied(e) => Some(Self::ApplySet(e.set.to_string())),
            _ => None,
        }
    }
}

impl Policy {
    /// Returns the purpose of the next event's command.
    #[doc(hidden)]
    pub fn purpose_of_next(&self, stored: &StoredEvent, event: &Event) -> Option<Purpose> {
        let first = stored.offset.get().saturating_sub(stored.command_index.into());
        let of_earlier_event = self.log.last_purpose.as_ref().filter(|(offset, _)| offset.get() >= first);
        Purpose::stated_by(event)
            .or_else(|| of_earlier_event.map(|(_, purpose)| purpose.clone()))
            .or_else(|| old_logs::purpose_in_reason(self, stored))
    }
}

//! What a running server does once it is proven that the log was longer. The lost events may include revocations, so
//! it neither decides nor appends.

use crate::{engine::Engine, health::NotReady};
use charter_events::Offset;

impl Engine {
    /// Reports that the log has lost these events. Commands and questions are refused until the server is restarted.
    pub fn report_lost_events(&self, first: Offset, last: Offset) {
        self.inner.connectivity.record_lost_events();
        self.inner.health.fail(NotReady::EventsLost { first, last });
    }

    /// Reports that a restore has continued the log elsewhere. Commands are refused until the server is restarted.
    pub fn report_replacement(&self) {
        self.inner.health.fail(NotReady::Replaced);
    }
}

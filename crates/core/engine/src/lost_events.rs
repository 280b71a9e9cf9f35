//! What a running server does once it is proven that its log lacks events: the log was longer, or continues in another
//! store. Those events may include revocations, so the server neither decides nor appends.

use crate::{engine::Engine, health::NotReady};
use charter_events::Offset;

impl Engine {
    /// Reports that the log has lost these events. Commands and questions are refused until the server is restarted.
    pub fn report_lost_events(&self, first: Offset, last: Offset) {
        self.inner.connectivity.record_lost_events();
        self.inner.health.fail(NotReady::EventsLost { first, last });
    }

    /// Reports that a restore has continued the log elsewhere. Commands and questions are refused until the server is
    /// restarted.
    pub fn report_replacement(&self) {
        self.inner.connectivity.record_lost_events();
        self.inner.health.fail(NotReady::Replaced);
    }
}

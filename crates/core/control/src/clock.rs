//! What an operator sees of the clock, and their word that it is right.

use crate::{control::ControlPlane, erasures};
use charter_commands::CorrectClock;
use charter_engine::{ClockFault, ClockStatus, CommandError, Request, RequestMeta};
use charter_events::{Offset, Timestamp};
use charter_policy::Caller;
use std::sync::PoisonError;

impl ControlPlane {
    /// Returns the time at which a gap began, if erasures wait for the operator because of it.
    pub fn erasures_wait_since(&self) -> Option<Timestamp> {
        *self.inner.erasures_wait_since.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Describes what is wrong with the time, for `/readyz`.
    pub fn clock_warnings(&self) -> Vec<String> {
        let ClockStatus { clock, now, fault } = self.clock_status();
        let differs =
            fault.map(|fault| format!("{fault}: it shows {clock}, and decisions are made at {now}"));
        let waits = self.erasures_wait_since().map(erasures::describe_gap);
        differs.into_iter().chain(waits).collect()
    }

    /// Takes an operator's word that the clock is right. The time of decisions follows it again, by an event if that
    /// sets it back, and erasures go on. Returns the version afterwards.
    ///
    /// # Errors
    /// [`CommandError`].
    pub async fn confirm_clock(&self, caller: Caller, meta: RequestMeta) -> Result<Offset, CommandError> {
        let status = self.clock_status();
        let request = Request::new(caller, CorrectClock { to: status.clock }.into(), meta);
        let is_preview = request.meta.preview.is_some();
        // Going forward needs no event, and the writer may be waiting for this very confirmation.
        let version = if status.fault == Some(ClockFault::JumpedAhead) && !is_preview {
            self.dry_run(&request).map_err(CommandError::Refused)?;
            self.version()
        } else {
            let receipt = self.submit(request).await?;
            // The first request has confirmed the clock as it was then.
            if receipt.repeated {
                return Ok(receipt.last);
            }
            receipt.last
        };
        self.accept_clock();
        erasures::confirm_time(self).await?;
        tracing::warn!(clock = %status.clock, before = %status.now, "an operator has confirmed the clock");
        Ok(version)
    }
}

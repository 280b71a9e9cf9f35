//! Keeps a repair from undoing a change whose transaction in the application may still be open.

use super::statement::Statement;
use charter_commands::{
    Code, Refusal,
    goals::{
        Goal,
        comparison::{Comparison, Finding, Thing},
    },
};
use charter_events::Timestamp;
use charter_http_core::request_context::AuthenticatedRequest;

/// Decides for one request which repairs have to wait for a second reading of the database.
pub(super) struct Sparing<'a> {
    comparison: &'a Comparison<'a>,
    /// When all transactions that were open at the beginning have ended. `None` if the caller wants nothing spared.
    ends_at: Option<Timestamp>,
    /// The comparison as if it had begun before those transactions. `None` if the changes since then are not known.
    earlier: Option<Comparison<'a>>,
    has_spared: bool,
}

impl<'a> Sparing<'a> {
    pub(super) fn new(
        request: &'a AuthenticatedRequest,
        statement: &Statement,
        comparison: &'a Comparison<'a>,
    ) -> Self {
        let earlier = statement.spared.and_then(|spared| {
            Comparison::new(&request.policy, &request.caller, spared.since, request.now).ok()
        });
        Self { comparison, ends_at: statement.spared.map(|it| it.until), earlier, has_spared: false }
    }

    /// Returns the reason why the repair of an item has to wait.
    pub(super) fn spare_item(&mut self, goal: &Goal, finding: &Finding) -> Option<Refusal> {
        let waits = self.ends_at.is_some()
            && self.comparison.may_give_access(goal, finding)
            && self.earlier.as_ref().is_none_or(|earlier| earlier.find(goal).is_outdated);
        self.has_spared |= waits;
        let detail = "this changed in Charter shortly before the comparison began, perhaps in a transaction that was \
                      still open, so it was left as it is";
        waits.then(|| Refusal::new(Code::Stale, detail))
    }

    /// Returns whether the removal of a thing has to wait.
    pub(super) fn spare_surplus(&mut self, thing: Thing) -> bool {
        let waits = self.ends_at.is_some()
            && self.comparison.restricts_access(thing)
            && self.earlier.as_ref().is_none_or(|earlier| earlier.holds_anything_new(thing));
        self.has_spared |= waits;
        waits
    }

    /// Returns how long the caller has to wait before they compare again, if anything was spared.
    pub(super) fn read_again_in_ms(&self, now: Timestamp) -> Option<u64> {
        let ends_at = self.ends_at.filter(|_| self.has_spared)?;
        let micros = ends_at.as_micros().saturating_sub(now.as_micros());
        Some(u64::try_from(micros).unwrap_or_default().div_ceil(1_000))
    }
}

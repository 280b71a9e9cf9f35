//! Reads the [periods of access](charter_policy::periods) from a log. The server and the offline tool both use it.

mod span;

pub use span::{KnownLog, ResolvedSpan, UnknownSpan};

use crate::{ToolError, commands::Commands};
use charter_events::{Head, Offset, StoredEvent};
use charter_policy::{
    Policy,
    periods::{PageLimits, PeriodError, PeriodPage, PeriodQuestion, PeriodTracker},
};
use charter_store::{as_of::events_at, chain};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, thiserror::Error)]
pub enum PeriodsError {
    #[error(transparent)]
    Log(#[from] ToolError),
    #[error(transparent)]
    Periods(#[from] PeriodError),
}

/// A page, and the events that issued its grants and made its memberships.
#[derive(Debug, Default)]
pub struct Periods {
    pub page: PeriodPage,
    pub origins: BTreeMap<Offset, StoredEvent>,
}

/// Reads one span of a log.
pub struct PeriodReader<'a> {
    pub log: KnownLog<'a>,
    pub span: &'a ResolvedSpan,
    /// The policy at which reading begins, at the latest that of the span's start. Earlier causes stay unknown.
    pub start: Policy,
    pub start_head: Head,
}

impl<'a> PeriodReader<'a> {
    pub fn from_first_event(log: KnownLog<'a>, span: &'a ResolvedSpan) -> Self {
        Self { log, span, start: Policy::new(), start_head: chain::empty(log.head.log_id) }
    }

    /// Returns one page of the answer.
    ///
    /// # Errors
    /// [`PeriodsError::Log`], [`PeriodsError::Periods`].
    pub async fn page(&self, question: &PeriodQuestion, limits: PageLimits) -> Result<Periods, PeriodsError> {
        let states = &self.span.states;
        let begins_after_file = states.last < states.first;
        if begins_after_file {
            return Ok(Periods::default());
        }
        let mut tracker = PeriodTracker::new(question.clone(), states.clone(), self.start.clone(), limits)?;
        let mut commands = self.commands();
        while let Some(command) = commands.next().await? {
            tracker.apply(&command)?;
        }
        let page = tracker.finish()?;
        Ok(Periods { origins: self.origins(&page).await?, page })
    }

    async fn origins(&self, page: &PeriodPage) -> Result<BTreeMap<Offset, StoredEvent>, ToolError> {
        let mut offsets = BTreeSet::new();
        for period in &page.periods {
            let of_causes = period.began.iter().chain(&period.ended).flat_map(|cause| &cause.grants);
            offsets.extend(of_causes.chain(&period.through).map(|grant| grant.origin));
            offsets.extend(period.memberships.iter().map(|membership| membership.origin));
        }
        Ok(events_at(self.log.store, &offsets).await?)
    }

    fn commands(&self) -> Commands<'a> {
        Commands::new(self.log.store, self.start_head, self.span.last_head)
    }
}

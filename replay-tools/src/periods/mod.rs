//! Reads the [periods of access](charter_policy::periods) from a log. The server and the offline tool both use it.

mod span;

pub use span::{KnownLog, ResolvedSpan, UnknownSpan};

use crate::{ToolError, commands::Commands};
use charter_events::{Head, Offset, StoredEvent};
use charter_policy::{
    Policy,
    periods::{PagePosition, PeriodError, PeriodList, PeriodPage, PeriodQuestion, PeriodTracker},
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

/// A page, and the events that issued its grants, made its memberships and gave its eligibilities.
#[derive(Debug, Default)]
pub struct Periods {
    pub page: PeriodPage,
    pub origins: BTreeMap<Offset, StoredEvent>,
}

/// Reads one span of a log.
#[derive(Clone, Copy)]
pub struct PeriodReader<'a> {
    pub log: KnownLog<'a>,
    pub span: &'a ResolvedSpan,
}

/// The state at which a reading begins, at the latest that of the span's start. Earlier causes stay unknown.
pub struct Start {
    pub policy: Policy,
    pub head: Head,
}

/// One pass through the log. It can pause between two commands, so that a long log takes several requests.
#[derive(Debug)]
pub enum Reading {
    Unfinished { tracker: Box<PeriodTracker>, first: PagePosition, read_to: Head },
    Finished(PeriodList),
}

impl Reading {
    /// Whether the reading leads to the page that begins at a position.
    pub fn serves(&self, position: PagePosition) -> bool {
        match self {
            Self::Unfinished { first, .. } => *first == position,
            Self::Finished(list) => list.has_page(position),
        }
    }
}

impl PeriodReader<'_> {
    pub fn before_first_event(&self) -> Start {
        Start { policy: Policy::new(), head: chain::empty(self.log.head.log_id) }
    }

    /// Begins a reading for the pages from a position on.
    ///
    /// # Errors
    /// [`PeriodsError::Periods`].
    pub fn begin(
        &self,
        question: &PeriodQuestion,
        start: Start,
        first: PagePosition,
        steps_max: u64,
    ) -> Result<Reading, PeriodsError> {
        let states = &self.span.states;
        let begins_after_file = states.last < states.first;
        if begins_after_file {
            return Ok(Reading::Finished(PeriodList::empty()));
        }
        let tracker = PeriodTracker::new(question.clone(), states.clone(), start.policy, first, steps_max)?;
        Ok(Reading::Unfinished { tracker: Box::new(tracker), first, read_to: start.head })
    }

    /// Reads on until the span ends or a pause is due. After each command, `wants_pause` is told the offset, and
    /// whether the reading's steps are running short.
    ///
    /// # Errors
    /// [`PeriodsError::Log`], [`PeriodsError::Periods`].
    pub async fn read_on(
        &self,
        reading: Reading,
        mut wants_pause: impl FnMut(Offset, bool) -> bool + Send,
    ) -> Result<Reading, PeriodsError> {
        let Reading::Unfinished { mut tracker, first, read_to } = reading else { return Ok(reading) };
        let mut commands = Commands::new(self.log.store, read_to, self.span.last_head);
        while let Some(command) = commands.next().await? {
            tracker.apply(&command)?;
            let is_last = command.head.offset == self.span.last_head.offset;
            if !is_last && wants_pause(command.head.offset, tracker.needs_pause()) {
                tracker.resume();
                return Ok(Reading::Unfinished { tracker, first, read_to: command.head });
            }
        }
        Ok(Reading::Finished(tracker.finish()?))
    }

    /// Returns the first `rows` periods of the answer without a pause, and a few more to complete the last user.
    ///
    /// # Errors
    /// [`PeriodsError::Log`], [`PeriodsError::Periods`].
    pub async fn read_all(
        &self,
        question: &PeriodQuestion,
        rows: usize,
        mut progress: impl FnMut(Offset) + Send,
    ) -> Result<PeriodPage, PeriodsError> {
        let mut found = PeriodPage { periods: Vec::new(), next: Some(PagePosition::default()) };
        while let Some(first) = found.next.filter(|_| found.periods.len() < rows.max(1)) {
            let reading = self.begin(question, self.before_first_event(), first, u64::MAX)?;
            let never_pause = |offset, _| {
                progress(offset);
                false
            };
            if let Reading::Finished(list) = self.read_on(reading, never_pause).await? {
                let page = list.page(first, rows - found.periods.len());
                found.periods.extend(page.periods);
                found.next = page.next;
            }
        }
        Ok(found)
    }

    /// Reads the events that a page names.
    ///
    /// # Errors
    /// [`PeriodsError::Log`].
    pub async fn with_origins(&self, page: PeriodPage) -> Result<Periods, PeriodsError> {
        let mut offsets = BTreeSet::new();
        for period in &page.periods {
            let of_causes = period.began.iter().chain(&period.ended).flat_map(|cause| &cause.grants);
            offsets.extend(of_causes.chain(&period.through).map(|grant| grant.origin));
            offsets.extend(period.memberships.iter().map(|membership| membership.origin));
            offsets.extend(period.eligibility.iter().map(|eligibility| eligibility.origin));
        }
        let origins = events_at(self.log.store, &offsets).await.map_err(ToolError::from)?;
        Ok(Periods { page, origins })
    }
}

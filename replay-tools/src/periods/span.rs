//! Finds the states of a log that lie between two times or offsets, and the times about which the log says nothing.

use charter_events::{Head, Offset, Timestamp};
use charter_policy::{
    ClockCorrection, Policy,
    periods::{Misdated, Point, Span},
};
use charter_store::{
    AsOf, LogStore,
    as_of::{
        LostTime, ResolveVersionError, ResolvedVersion, last_complete_command, lost_before, resolve_version,
    },
    chain,
};

/// A log, as far as a question reads it.
#[derive(Clone, Copy)]
pub struct KnownLog<'a> {
    pub store: &'a dyn LogStore,
    pub head: Head,
    /// The policy at `head`, or a later policy.
    pub policy: &'a Policy,
    pub now: Timestamp,
    /// For a file: the time after which the installation may have recorded further events.
    pub ends_at: Option<Timestamp>,
}

/// A time about which the log says nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UnknownSpan {
    pub from: Timestamp,
    pub to: Timestamp,
    /// The event that records a restore, if that caused the gap.
    pub restore: Option<Offset>,
    pub file_ends: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ResolvedSpan {
    pub from: Timestamp,
    /// The requested end, or the present if that is earlier.
    pub to: Timestamp,
    pub states: Span,
    /// The head of the log in the last state.
    pub last_head: Head,
    pub unknown: Vec<UnknownSpan>,
}

impl ResolvedSpan {
    /// Adds the losses that the log does not record, as far as they overlap the span.
    #[must_use]
    pub fn with_lost_times(mut self, lost_times: &[LostTime]) -> Self {
        for &LostTime { from, to, .. } in lost_times {
            if from < self.to && self.from < to {
                self.unknown.push(UnknownSpan { from, to, restore: None, file_ends: false });
            }
        }
        self.unknown.sort_by_key(|gap| gap.from);
        self
    }
}

impl KnownLog<'_> {
    /// Finds a span; `None` if it ends before it begins. The span excludes a time `to`, so that a grant which begins at
    /// midnight does not count for the month before. A span from a time to the same time is that instant.
    ///
    /// # Errors
    /// If `from` or an offset lies in the future, and if the log can't be read.
    pub async fn span(
        &self,
        from: AsOf,
        to: Option<AsOf>,
    ) -> Result<Option<ResolvedSpan>, ResolveVersionError> {
        let present = self.now.max(self.head.recorded_at);
        let first = self.version(&self.head, from, present).await?;
        let end = to.filter(|to| !matches!(to, AsOf::Time(time) if *time > present));
        let included_end = match end {
            Some(AsOf::Time(time)) if time > first.now => AsOf::Time(time.saturating_add_micros(-1)),
            Some(end) => end,
            None => AsOf::Time(present),
        };
        let mut last = self.version(&self.head, included_end, present).await?;
        let to = if let Some(AsOf::Time(time)) = end { time } else { last.now };
        let mut unknown = self.lost_between(point(first), point(last)).await?;
        let requested_version = last.head.offset;
        let mut misdated = Vec::new();
        for correction in self.corrections().filter(|correction| correction.offset > first.head.offset) {
            let before = self.head_before(correction.offset).await?;
            let after = self.version(&before, AsOf::Time(correction.to), Timestamp::MAX).await?.head.offset;
            if after > requested_version {
                continue;
            }
            misdated.push(Misdated { after, correction: correction.offset });
            // Any state up to the correction may have existed before the requested time.
            if correction.offset > requested_version && matches!(included_end, AsOf::Time(_)) {
                last = ResolvedVersion { head: before, now: correction.from };
            }
        }
        if point(last) < point(first)
            || matches!((from, end), (AsOf::Time(start), Some(AsOf::Time(end))) if end < start)
        {
            return Ok(None);
        }
        if let Some(ends_at) = self.ends_at.filter(|end| last.head == self.head && *end < last.now) {
            unknown.push(UnknownSpan { from: ends_at, to, restore: None, file_ends: true });
            last.now = ends_at;
        }
        let states = Span {
            first: point(first),
            last: point(last),
            misdated,
            corrections: self.corrections().collect(),
        };
        Ok(Some(ResolvedSpan { from: first.now, to, states, last_head: last.head, unknown }))
    }

    fn corrections(&self) -> impl Iterator<Item = ClockCorrection> {
        let corrections = self.policy.clock_corrections();
        corrections.iter().copied().take(corrections.partition_point(|it| it.offset <= self.head.offset))
    }

    /// Finds a version in the log up to `end`. Before the first command, that is the empty log.
    async fn version(
        &self,
        end: &Head,
        wanted: AsOf,
        now: Timestamp,
    ) -> Result<ResolvedVersion, ResolveVersionError> {
        let corrections: Vec<Offset> =
            self.corrections().map(|it| it.offset).filter(|it| *it <= end.offset).collect();
        match resolve_version(self.store, end, &corrections, wanted, now).await {
            Err(ResolveVersionError::BeforeFirstEvent { .. }) => {
                let now = match wanted {
                    AsOf::Time(time) => time,
                    AsOf::Offset(_) => {
                        self.store.read(Offset::ZERO, 1).await?.first().map_or(now, |it| it.recorded_at)
                    }
                };
                Ok(ResolvedVersion { head: chain::empty(end.log_id), now })
            }
            resolved => resolved,
        }
    }

    /// Returns the head before the command of an event.
    async fn head_before(&self, event: Offset) -> Result<Head, ResolveVersionError> {
        let previous = Offset::new(event.get().saturating_sub(1)).unwrap_or_default();
        let head = last_complete_command(self.store, &self.head, previous).await?;
        Ok(head.unwrap_or_else(|| chain::empty(self.head.log_id)))
    }

    /// Returns the times that restores have left unknown, and that overlap a span.
    async fn lost_between(&self, first: Point, last: Point) -> Result<Vec<UnknownSpan>, ResolveVersionError> {
        let mut lost = Vec::new();
        for &restore in self.policy.restores() {
            if restore <= first.version || restore > self.head.offset {
                continue;
            }
            if let Some(LostTime { version, from, to }) = lost_before(self.store, restore).await?
                && last > (Point { version, at: from })
            {
                lost.push(UnknownSpan { from, to, restore: Some(restore), file_ends: false });
            }
        }
        Ok(lost)
    }
}

const fn point(version: ResolvedVersion) -> Point {
    Point { version: version.head.offset, at: version.now }
}

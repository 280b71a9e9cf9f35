//! Finds the earlier version of a log that a historical question refers to, by offset or by time. Must not know what
//! the events mean, nor read a clock.

use crate::{
    chain,
    error::{Fault, FaultKind, StoreError},
    limits::READ_EVENTS_MAX,
    log::LogStore,
};
use charter_events::{ClockCorrected, Event, Head, Offset, StoredEvent, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::{fmt, str::FromStr};

/// The offset or time that a historical question refers to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AsOf {
    /// The version at which the log ended with this event. Within a command it is the last complete command before it,
    /// because no part of a command was ever visible.
    Offset(Offset),
    /// The version at this time.
    Time(Timestamp),
}

/// The text is neither an offset nor a time.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("must be an offset, or an RFC 3339 time such as `2026-03-01T12:00:00Z`")]
pub struct InvalidAsOf;

impl FromStr for AsOf {
    type Err = InvalidAsOf;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit()) {
            // A number that is too large for an offset is beyond every head.
            let number = text.parse().ok().and_then(Offset::new).unwrap_or(Offset::MAX);
            return Ok(Self::Offset(number));
        }
        text.parse().map(Self::Time).map_err(|_| InvalidAsOf)
    }
}

impl fmt::Display for AsOf {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Offset(offset) => offset.fmt(f),
            Self::Time(time) => time.fmt(f),
        }
    }
}

/// An earlier version of a log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ResolvedVersion {
    /// The head of the log at that version: the last event of a command.
    pub head: Head,
    /// The time to evaluate at, so that grants that had expired at that version count as expired: the requested time,
    /// otherwise the time of the head's event.
    pub now: Timestamp,
}

/// A time whose events are lost, because a backup was restored or an operator accepted a loss.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(deny_unknown_fields)]
#[error(
    "access between {from} and {to} is unknown, because any changes of that time were lost: the last version \
     before that time is {version}"
)]
pub struct LostTime {
    /// The last event before the loss.
    pub version: Offset,
    /// The time of that event.
    pub from: Timestamp,
    /// The time from which the log continues.
    pub to: Timestamp,
}

impl LostTime {
    /// Whether a question is about this time. An offset always names a known version.
    pub fn covers(&self, requested: AsOf) -> bool {
        matches!(requested, AsOf::Time(time) if self.from < time && time < self.to)
    }
}

/// Why there is no version for a request.
#[derive(Debug, thiserror::Error)]
pub enum ResolveVersionError {
    /// The requested version is in the future.
    #[error("`{requested}` is after the last event, which is at offset {head}")]
    BeyondHead {
        /// The requested offset or time.
        requested: AsOf,
        /// The offset of the log's last event.
        head: Offset,
    },
    /// No command was complete at that version.
    #[error("`{requested}` is before the installation was created")]
    BeforeFirstEvent {
        /// The requested offset or time.
        requested: AsOf,
    },
    /// The log does not cover the requested time.
    #[error(transparent)]
    Lost(#[from] LostTime),
    /// The log can't be read.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Finds the version of a log whose head is `end` at an offset or a time. `now` is the current time: later times have
/// no version yet.
///
/// A time is found by bisection over the events' times, which decrease only at the offsets in `corrections`. If the
/// requested time is the present, events that are appended meanwhile may still belong to it; the result contains the
/// version it refers to.
///
/// # Errors
/// [`ResolveVersionError`].
pub async fn resolve_version(
    log: &dyn LogStore,
    end: &Head,
    corrections: &[Offset],
    requested: AsOf,
    now: Timestamp,
) -> Result<ResolvedVersion, ResolveVersionError> {
    let too_early = || ResolveVersionError::BeforeFirstEvent { requested };
    let (offset, time) = match requested {
        AsOf::Offset(Offset::ZERO) => return Err(too_early()),
        AsOf::Offset(offset) if offset > end.offset => {
            return Err(ResolveVersionError::BeyondHead { requested, head: end.offset });
        }
        AsOf::Offset(offset) => (offset, None),
        AsOf::Time(time) if time > now.max(end.recorded_at) => {
            return Err(ResolveVersionError::BeyondHead { requested, head: end.offset });
        }
        AsOf::Time(time) => (last_event_until(log, end, corrections, time).await?, Some(time)),
    };
    let head = last_complete_command(log, end, offset).await?.ok_or_else(too_early)?;
    Ok(ResolvedVersion { head, now: time.unwrap_or(head.recorded_at) })
}

/// Whether an event records a restore that may have lost events.
pub fn follows_lost_time(event: &StoredEvent) -> bool {
    matches!(event.decode(), Ok(Event::BackupRestored(restored)) if !restored.complete)
}

/// Returns the time that the restore at an offset has left unknown; `None` if the restore was complete.
///
/// # Errors
/// If the log can't be read.
pub async fn lost_before(log: &dyn LogStore, restore: Offset) -> Result<Option<LostTime>, StoreError> {
    let record = event_at(log, restore).await?;
    let version = offset(restore.get().saturating_sub(1));
    if !follows_lost_time(&record) || version == Offset::ZERO {
        return Ok(None);
    }
    Ok(Some(LostTime { version, from: event_at(log, version).await?.recorded_at, to: record.recorded_at }))
}

/// Refuses a version whose time the log does not cover. Any answer about that time could be wrong.
///
/// # Errors
/// [`ResolveVersionError::Lost`], and if the log can't be read.
pub async fn require_known(log: &dyn LogStore, version: &ResolvedVersion) -> Result<(), ResolveVersionError> {
    let head = version.head;
    if version.now > head.recorded_at
        && let Some(next) = log.read(head.offset, 1).await?.first()
        && follows_lost_time(next)
    {
        return Err(LostTime { version: head.offset, from: head.recorded_at, to: next.recorded_at }.into());
    }
    Ok(())
}

/// Returns the offsets of all corrections of the clock. It reads the whole log, so it is for callers without a policy.
///
/// # Errors
/// If the log can't be read.
pub async fn clock_corrections(log: &dyn LogStore, end: &Head) -> Result<Vec<Offset>, StoreError> {
    let mut corrections = Vec::new();
    let mut after = Offset::ZERO;
    while after < end.offset {
        let page = log.read(after, READ_EVENTS_MAX).await?;
        let Some(last) = page.last() else { break };
        after = last.offset;
        let found = page.iter().filter(|event| event.type_name == ClockCorrected::TYPE);
        corrections.extend(found.map(|event| event.offset).filter(|offset| *offset <= end.offset));
    }
    Ok(corrections)
}

/// The last event recorded at a time or before it; 0 if there is none.
async fn last_event_until(
    log: &dyn LogStore,
    end: &Head,
    corrections: &[Offset],
    time: Timestamp,
) -> Result<Offset, StoreError> {
    if end.recorded_at <= time {
        return Ok(end.offset);
    }
    // Invariant: event `low` is not after the time, and the events from `high` on are.
    let mut low = 0;
    let mut high = end.offset.get();
    for correction in corrections.iter().rev() {
        if event_at(log, *correction).await?.recorded_at <= time {
            low = correction.get();
            break;
        }
        high = correction.get();
    }
    while high.saturating_sub(low) > 1 {
        let middle = low.midpoint(high);
        if event_at(log, offset(middle)).await?.recorded_at <= time {
            low = middle;
        } else {
            high = middle;
        }
    }
    Ok(offset(low))
}

/// The head after the last command that was complete at an offset; `None` if there is none.
///
/// # Errors
/// If the log can't be read.
pub async fn last_complete_command(
    log: &dyn LogStore,
    end: &Head,
    at: Offset,
) -> Result<Option<Head>, StoreError> {
    if at == end.offset {
        return Ok((at > Offset::ZERO).then_some(*end));
    }
    let mut at = at;
    while at > Offset::ZERO {
        let event = event_at(log, at).await?;
        if event.ends_command() {
            let hash = event.hash;
            let recorded_at = event.recorded_at;
            return Ok(Some(Head { log_id: end.log_id, offset: at, hash, recorded_at }));
        }
        let begins = at.get().saturating_sub(u64::from(event.command_index));
        at = offset(begins.saturating_sub(1));
    }
    Ok(None)
}

/// Reads the event at an offset that is not beyond the head.
///
/// # Errors
/// If the log can't be read, or lacks the event.
pub async fn event_at(log: &dyn LogStore, at: Offset) -> Result<StoredEvent, StoreError> {
    let before = offset(at.get().saturating_sub(1));
    let page = log.read(before, 1).await?;
    let found = page.into_iter().next().filter(|event| event.offset == at);
    found.ok_or_else(|| Fault::new(at, FaultKind::Missing).into())
}

/// Reads the events at some offsets. Offsets that lie close together take one read.
///
/// # Errors
/// If the log can't be read, or lacks one of the events.
pub async fn events_at(
    log: &dyn LogStore,
    offsets: &BTreeSet<Offset>,
) -> Result<BTreeMap<Offset, StoredEvent>, StoreError> {
    const EVENTS_OF_READ_MAX: u64 = 200;
    let mut found = BTreeMap::new();
    for first in offsets.iter().copied() {
        if found.contains_key(&first) {
            continue;
        }
        let nearby = offsets.range(first..).take_while(|it| it.get() - first.get() < EVENTS_OF_READ_MAX);
        let count = nearby.last().map_or(1, |last| last.get() - first.get() + 1);
        let page = log.read(offset(first.get().saturating_sub(1)), count as usize).await?;
        found.extend(page.into_iter().filter(|it| offsets.contains(&it.offset)).map(|it| (it.offset, it)));
        if !found.contains_key(&first) {
            return Err(Fault::new(first, FaultKind::Missing).into());
        }
    }
    Ok(found)
}

/// Converts a number between two valid offsets.
const fn offset(number: u64) -> Offset {
    match Offset::new(number) {
        Some(offset) => offset,
        None => Offset::MAX,
    }
}

/// Returns the head of the log at the time when this event was the last; `None` if there is no such event or a command
/// does not end there.
///
/// # Errors
/// [`StoreError`].
pub async fn head_at(log: &dyn LogStore, at: Offset) -> Result<Option<Head>, StoreError> {
    let head = log.head().await?;
    if at == Offset::ZERO {
        return Ok(Some(chain::empty(head.log_id)));
    }
    let page = log.read(offset(at.get().saturating_sub(1)), 1).await?;
    let event = page.into_iter().next().filter(|event| event.offset == at && event.ends_command());
    Ok(event.map(|event| Head { offset: at, hash: event.hash, recorded_at: event.recorded_at, ..head }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_number_is_an_offset_and_long_text_is_refused() {
        for size in std::iter::successors(Some(32_usize), |size| Some(size * 2)).take(16) {
            assert_eq!("9".repeat(size).parse(), Ok(AsOf::Offset(Offset::MAX)));
            for unit in ["9.", "2026-03-01T12:00:00Z", "\u{661}"] {
                assert_eq!(unit.repeat(size).parse::<AsOf>(), Err(InvalidAsOf), "{unit} {size} times");
            }
        }
    }
}

//! What the store keeps of an application's last report, and how the next report changes that. It does no I/O.

use charter_events::{ObjectId, Offset, Timestamp, UserId};
use charter_policy::SyncProgress;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The stored state of one application's synchronization.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SyncRecord {
    /// The counter that the application's database has at least.
    pub counter: u64,
    /// While a whole pass is needed: the counter at which that became known. An earlier pass does not count.
    pub pass_needed_from: Option<u64>,
    /// Since when the oldest mark of an excused backlog has waited.
    pub backlog_since: Option<Timestamp>,
    pub progress: SyncProgress,
}

/// A report of the command, with Charter's ids.
#[derive(Debug, Clone)]
pub struct SyncReport {
    pub counter: u64,
    /// Whether the log lacks an event that the command has seen.
    pub has_lost_events: bool,
    /// Only a command that follows the marks knows this.
    pub current: Option<CurrentAt>,
}

/// Up to which time the application's commits are in effect.
#[derive(Debug, Clone)]
pub struct CurrentAt {
    pub time: Timestamp,
    /// The counter at the beginning of the command's last complete pass.
    pub pass_from: Option<u64>,
    pub backlog_since: Option<Timestamp>,
    pub users: Vec<Lag<UserId>>,
    pub containers: Vec<Lag<ObjectId>>,
}

/// A user or container whose commits are in effect only up to an earlier time.
#[derive(Debug, Clone)]
pub struct Lag<Id> {
    pub id: Id,
    pub since: Timestamp,
    /// Whether the command found the mark at its start. The last report may then know that the mark is older.
    pub is_from_earlier_run: bool,
}

impl SyncRecord {
    /// Returns the record after a report. A counter that skips a number shows that one side was restored.
    pub(super) fn after(
        earlier: Option<Self>,
        report: SyncReport,
        version: Offset,
        last_restore: Option<Offset>,
        now: Timestamp,
    ) -> Self {
        let is_continued = |earlier: &Self| {
            report.counter <= earlier.counter.saturating_add(1)
                && !report.has_lost_events
                && last_restore <= Some(earlier.progress.version)
        };
        let fresh = || Self { pass_needed_from: Some(report.counter), ..Self::default() };
        let mut record = earlier.filter(is_continued).unwrap_or_else(fresh);
        record.counter = report.counter;
        record.progress.version = version;
        let Some(current) = report.current.filter(|it| record.pass_needed_from <= it.pass_from) else {
            return record;
        };
        let progress = SyncProgress {
            version,
            current_at: Some(current.time.min(now)),
            users: times_of(current.users, &record.progress.users),
            containers: times_of(current.containers, &record.progress.containers),
        };
        Self {
            counter: record.counter,
            pass_needed_from: None,
            backlog_since: current.backlog_since,
            progress,
        }
    }
}

fn times_of<Id: Ord>(lags: Vec<Lag<Id>>, earlier: &BTreeMap<Id, Timestamp>) -> BTreeMap<Id, Timestamp> {
    let entry = |lag: Lag<Id>| {
        let known = earlier.get(&lag.id).filter(|_| lag.is_from_earlier_run);
        (lag.id, known.map_or(lag.since, |known| lag.since.min(*known)))
    };
    lags.into_iter().map(entry).collect()
}

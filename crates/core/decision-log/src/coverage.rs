//! For which time the decision log is complete. Pure: it follows from the periods of all servers.

use crate::{
    config::FLUSH_SECONDS,
    stored::{
        Periods,
        period::{Period, PeriodState},
    },
};
use charter_events::Timestamp;
use std::collections::BTreeMap;
use uuid::Uuid;

/// A running server whose last write is older has a gap. Until then it is only behind.
pub(crate) const BEHIND_SECONDS_MAX: u32 = 4 * FLUSH_SECONDS;
/// A longer time without a server may also be a database that was set back.
const RESTART_SECONDS_MAX: u32 = 3_600;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Coverage {
    /// Nothing is known before this time; `None` if nothing is recorded.
    pub from: Option<Timestamp>,
    /// Later decisions may not be stored yet.
    pub until: Timestamp,
    /// The newest first.
    pub gaps: Vec<Gap>,
    /// From this time on there is no gap; `None` if one has not ended.
    pub complete_since: Option<Timestamp>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Gap {
    pub from: Timestamp,
    pub until: Timestamp,
    pub cause: GapCause,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GapCause {
    Dropped(u64),
    NotRecording,
    NotStored,
    NoServer,
}

/// What the server that reports knows by itself.
pub(crate) struct Present {
    pub(crate) now: Timestamp,
    /// The running servers, and when each started.
    pub(crate) servers: BTreeMap<Uuid, Timestamp>,
    /// For how long a server decides after it has lost the database.
    pub(crate) stale_seconds: u32,
}

/// The last that is known of a server.
struct Trace {
    stored_until: Timestamp,
    state: PeriodState,
    seen_at: Timestamp,
}

impl Coverage {
    /// Returns the coverage of the time from `since` on.
    pub(crate) fn of(periods: &Periods, present: &Present, since: Timestamp) -> Self {
        let recorded: Vec<&Period> =
            periods.all.iter().filter(|period| period.state != PeriodState::NotRecording).collect();
        let Some(first) = recorded.iter().map(|period| period.from).min() else {
            return Self { from: None, until: present.now, gaps: Vec::new(), complete_since: None };
        };
        let from = first.max(since).max(periods.horizon.unwrap_or(Timestamp::MIN));
        let dropped = recorded.iter().filter_map(|period| period.dropped);
        let mut gaps: Vec<Gap> = dropped
            .map(|it| Gap { from: it.from, until: it.until, cause: GapCause::Dropped(it.count) })
            .collect();
        let mut until = present.now;
        let mut has_open_gap = false;
        for (server, trace) in traces(periods, present) {
            let is_running = present.servers.contains_key(&server);
            let is_recent = trace.stored_until.plus_seconds(BEHIND_SECONDS_MAX) >= present.now;
            let cause = match trace.state {
                PeriodState::Stopped => continue,
                PeriodState::Open | PeriodState::Continued if is_running && is_recent => {
                    until = until.min(trace.stored_until);
                    continue;
                }
                PeriodState::Open | PeriodState::Continued => GapCause::NotStored,
                PeriodState::NotRecording => GapCause::NotRecording,
            };
            let end = if is_running { None } else { gone_by(&recorded, &trace, present) };
            has_open_gap |= end.is_none();
            gaps.push(Gap { from: trace.stored_until, until: end.unwrap_or(present.now), cause });
        }
        for lost in
            periods.lost.iter().map(|it| Gap { from: it.from, until: it.to, cause: GapCause::NotStored })
        {
            if !gaps.iter().any(|gap| gap.from <= lost.from && lost.until <= gap.until) {
                gaps.push(lost);
            }
        }
        gaps.extend(times_without_server(&recorded, &gaps));
        gaps.retain(|gap| gap.until >= from);
        gaps.sort_by_key(|gap| std::cmp::Reverse((gap.until, gap.from)));
        let after_last_gap = gaps.first().map_or(from, |gap| gap.until.saturating_add_micros(1));
        Self { from: Some(from), until, gaps, complete_since: (!has_open_gap).then_some(after_last_gap) }
    }

    /// Whether nothing is missing from this time on.
    pub fn is_complete_since(&self, time: Timestamp) -> bool {
        self.complete_since.is_some_and(|since| since <= time)
    }
}

fn traces(periods: &Periods, present: &Present) -> BTreeMap<Uuid, Trace> {
    let mut traces = BTreeMap::new();
    let mut by_end: Vec<&Period> = periods.all.iter().collect();
    by_end.sort_by_key(|period| (period.state == PeriodState::Stopped, period.until));
    for period in by_end {
        traces.insert(
            period.server,
            Trace { stored_until: period.until, state: period.state, seen_at: period.until },
        );
    }
    let silent = |started_at| Trace {
        stored_until: started_at,
        state: PeriodState::NotRecording,
        seen_at: started_at,
    };
    for (server, sighting) in periods.all.iter().flat_map(|period| &period.peers) {
        let trace = traces.entry(*server).or_insert(silent(sighting.started_at));
        trace.seen_at = trace.seen_at.max(sighting.seen_at);
    }
    for (server, started_at) in &present.servers {
        traces.entry(*server).or_insert(silent(*started_at));
    }
    traces
}

/// Returns when a server had certainly ended: once another one ran that no longer saw it.
fn gone_by(recorded: &[&Period], trace: &Trace, present: &Present) -> Option<Timestamp> {
    let witnesses = recorded.iter().filter(|period| period.until > trace.seen_at);
    let first_witness = witnesses.map(|period| period.from).min()?;
    let unseen_until = trace.seen_at.plus_seconds(FLUSH_SECONDS).plus_seconds(present.stale_seconds);
    Some(first_witness.max(unseen_until).min(present.now))
}

/// Returns the long times of which neither a period nor a gap says anything.
fn times_without_server(recorded: &[&Period], gaps: &[Gap]) -> Vec<Gap> {
    let periods = recorded.iter().map(|period| period.from..period.until);
    let mut known: Vec<_> = periods.chain(gaps.iter().map(|gap| gap.from..gap.until)).collect();
    known.sort_by_key(|time| time.start);
    let mut found = Vec::new();
    let mut known_until: Option<Timestamp> = None;
    for time in known {
        if let Some(from) = known_until.filter(|until| until.plus_seconds(RESTART_SECONDS_MAX) < time.start) {
            found.push(Gap { from, until: time.start, cause: GapCause::NoServer });
        }
        known_until = known_until.max(Some(time.end));
    }
    found
}

#[cfg(test)]
mod tests {
    use super::{
        GapCause::*,
        PeriodState::{Continued, Open, Stopped},
        *,
    };
    use crate::stored::period::Sighting;

    const NOW: u32 = 100_000;

    fn at(seconds: u32) -> Timestamp {
        Timestamp::default().plus_seconds(seconds)
    }

    fn period(server: u128, state: PeriodState, from: u32, until: u32) -> Period {
        Period { state, until: at(until), ..Period::begin(Uuid::from_u128(server), at(from), 90) }
    }

    fn seeing(mut period: Period, server: u128, from: u32, until: u32) -> Period {
        period.peers.insert(Uuid::from_u128(server), Sighting { started_at: at(from), seen_at: at(until) });
        period
    }

    fn coverage(all: &[Period], running: &[u128]) -> Coverage {
        let servers = running.iter().map(|server| (Uuid::from_u128(*server), at(50))).collect();
        let present = Present { now: at(NOW), servers, stale_seconds: 10 };
        Coverage::of(&Periods { all: all.to_vec(), ..Periods::default() }, &present, Timestamp::MIN)
    }

    fn gap(cause: GapCause, from: u32, until: u32) -> Gap {
        Gap { from: at(from), until: at(until), cause }
    }

    #[test]
    fn restart_is_no_gap_but_a_long_stop_is() {
        let restarted = coverage(&[period(1, Stopped, 0, 100), period(2, Open, 700, NOW - 20)], &[2]);
        assert_eq!(restarted.complete_since, Some(at(0)));
        assert_eq!(restarted.until, at(NOW - 20));
        let stopped = coverage(&[period(1, Stopped, 0, 100), period(2, Open, 9_000, NOW)], &[2]);
        assert_eq!(stopped.gaps, [gap(NoServer, 100, 9_000)]);
    }

    #[test]
    fn killed_server_leaves_a_gap_until_another_one_misses_it() {
        for state in [Open, Continued] {
            let alone = coverage(&[period(1, state, 0, 100), period(2, Open, 9_000, NOW)], &[2]);
            assert_eq!(alone.gaps, [gap(NotStored, 100, 9_000)]);
            assert!(alone.is_complete_since(at(9_001)) && !alone.is_complete_since(at(9_000)));
        }
        let seen = coverage(&[period(1, Open, 0, 100), seeing(period(2, Open, 0, NOW), 1, 0, 5_000)], &[2]);
        assert_eq!(seen.gaps, [gap(NotStored, 100, 5_040)]);
    }

    #[test]
    fn server_that_records_nothing_is_a_gap() {
        let off = period(2, PeriodState::NotRecording, 110, 110);
        let between = coverage(&[period(1, Stopped, 0, 100), off, period(3, Open, 500, NOW)], &[3]);
        assert_eq!(between.gaps, [gap(NotRecording, 110, 500)]);
        let earlier = coverage(&[seeing(period(1, Open, 0, NOW), 2, 60, 200)], &[1]);
        assert_eq!(earlier.gaps, [gap(NotRecording, 60, 240)]);
        let beside = coverage(&[period(1, Open, 0, NOW)], &[1, 2]);
        assert_eq!(beside.gaps, [gap(NotRecording, 50, NOW)]);
        assert_eq!(beside.complete_since, None);
    }

    #[test]
    fn running_server_that_cannot_store_has_an_open_gap() {
        let found = coverage(&[period(1, Open, 0, NOW), period(2, Open, 0, 300)], &[1, 2]);
        assert_eq!(found.gaps, [gap(NotStored, 300, NOW)]);
        assert_eq!(found.complete_since, None);
    }
}

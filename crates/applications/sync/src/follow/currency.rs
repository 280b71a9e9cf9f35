//! Works out up to which time the application's commits are in effect. It does no I/O, and reads no clock.

use crate::{part::Part, schedule::Age};
use charter_client::types::SYNC_LAGS_MAX;
use charter_events::Timestamp;
use std::{collections::BTreeMap, time::Duration};

/// For how long a backlog that is being worked off keeps nothing from being current.
const EXCUSED_FOR: Duration = Duration::from_secs(15 * 60);

/// Work that is still to be done.
#[derive(Debug, Clone, Copy)]
pub(super) struct Owed<'a> {
    /// `None` stands for everything.
    pub(super) part: Option<&'a Part>,
    pub(super) age: Age,
    /// When the work has last come nearer to its end: another job has ended, or its own job has begun.
    pub(super) advanced_at: Timestamp,
    pub(super) is_running: bool,
}

pub(super) struct Rules {
    pub(super) max_age: Duration,
    /// A part that has waited since before this time is named, so that it holds back no other part.
    pub(super) named_before: Timestamp,
    /// Whether the marks of an earlier run can be a backlog. After a long stop, they are simply late.
    pub(super) excuses_earlier_run: bool,
}

/// A part that is current only up to an earlier time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Lag {
    pub(super) since: Timestamp,
    pub(super) is_from_earlier_run: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Currency<'a> {
    pub(super) at: Timestamp,
    pub(super) backlog_since: Option<Timestamp>,
    /// Users and containers, the latest first.
    pub(super) lags: Vec<(&'a Part, Lag)>,
}

impl Rules {
    /// `known_until` is the time up to which each commit has left a mark.
    pub(super) fn currency<'a>(
        &self,
        known_until: Timestamp,
        owed: impl Iterator<Item = Owed<'a>>,
    ) -> Currency<'a> {
        let mut at = known_until;
        let mut backlog_since: Option<Timestamp> = None;
        let mut by_part: BTreeMap<&Part, Lag> = BTreeMap::new();
        for work in owed {
            let Age { since: committed_at, is_from_earlier_run, has_failed, .. } = work.age;
            let since = self.counts_from(&work);
            if since > committed_at && committed_at < self.named_before {
                backlog_since = Some(backlog_since.map_or(committed_at, |it| it.min(committed_at)));
            }
            // The server may know such a part as late already, and forgets that unless the part is named again.
            let may_be_known = is_from_earlier_run && (has_failed || work.is_running);
            match work.part.filter(|part| **part != Part::Rest && (since < self.named_before || may_be_known))
            {
                Some(part) => {
                    let lag = by_part.entry(part).or_insert(Lag { since, is_from_earlier_run });
                    lag.since = lag.since.min(since);
                    lag.is_from_earlier_run |= is_from_earlier_run;
                }
                None => at = at.min(since),
            }
        }
        let mut lags: Vec<(&Part, Lag)> = by_part.into_iter().collect();
        lags.sort_by_key(|(_, lag)| lag.since);
        at = lags.get(SYNC_LAGS_MAX).map_or(at, |(_, unnamed)| at.min(unnamed.since));
        lags.truncate(SYNC_LAGS_MAX);
        Currency { at, backlog_since, lags }
    }

    /// Work in a backlog counts from its last advance, until the excuse ends.
    fn counts_from(&self, work: &Owed<'_>) -> Timestamp {
        let Age { since, is_from_earlier_run, has_failed, .. } = work.age;
        if has_failed || (is_from_earlier_run && !self.excuses_earlier_run) {
            return since;
        }
        work.advanced_at.clamp(since, after(since, EXCUSED_FOR.saturating_sub(self.max_age)))
    }
}

pub(super) fn after(time: Timestamp, length: Duration) -> Timestamp {
    time.saturating_add_micros(i64::try_from(length.as_micros()).unwrap_or(i64::MAX))
}

pub(super) fn before(time: Timestamp, length: Duration) -> Timestamp {
    time.saturating_add_micros(-i64::try_from(length.as_micros()).unwrap_or(i64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: u32 = 10_000;

    fn at(seconds: u32) -> Timestamp {
        Timestamp::from_micros(0).unwrap().plus_seconds(seconds)
    }

    fn rules() -> Rules {
        Rules { max_age: Duration::from_secs(60), named_before: at(NOW - 5), excuses_earlier_run: false }
    }

    fn waiting(part: &Part, seconds: u32) -> Owed<'_> {
        Owed {
            part: Some(part),
            age: Age::since(at(NOW - seconds)),
            advanced_at: at(NOW - 1),
            is_running: false,
        }
    }

    fn failing(part: &Part, seconds: u32) -> Owed<'_> {
        let work = waiting(part, seconds);
        Owed { age: Age { has_failed: true, ..work.age }, ..work }
    }

    fn times(owed: &[Owed<'_>]) -> (Timestamp, Vec<Timestamp>) {
        let currency = rules().currency(at(NOW), owed.iter().copied());
        (currency.at, currency.lags.iter().map(|(_, lag)| lag.since).collect())
    }

    #[test]
    fn failing_container_holds_back_only_itself_and_the_rest_holds_back_everything() {
        let team = Part::Container("7".to_owned());
        assert_eq!(times(&[failing(&team, 300)]), (at(NOW), vec![at(NOW - 300)]));
        assert_eq!(times(&[failing(&team, 2)]), (at(NOW - 2), vec![]));
        assert_eq!(times(&[failing(&Part::Rest, 300)]), (at(NOW - 300), vec![]));
    }

    #[test]
    fn backlog_is_excused_while_it_advances_and_is_stale_after_15_minutes() {
        let user = Part::User("1".to_owned());
        assert_eq!(times(&[waiting(&user, 600)]), (at(NOW - 1), vec![]));
        assert_eq!(times(&[waiting(&user, 900)]).1, [at(NOW - 60)]);
        assert_eq!(times(&[Owed { advanced_at: at(NOW - 70), ..waiting(&user, 600) }]).1, [at(NOW - 70)]);
        let currency = rules().currency(at(NOW), [waiting(&user, 600)].into_iter());
        assert_eq!(currency.backlog_since, Some(at(NOW - 600)));
    }

    #[test]
    fn marks_from_a_long_stop_are_late_however_fast_they_are_worked_off() {
        let user = Part::User("1".to_owned());
        let work = waiting(&user, 600);
        assert_eq!(
            times(&[Owed { age: Age { is_from_earlier_run: true, ..work.age }, ..work }]).1,
            [at(NOW - 600)]
        );
    }

    #[test]
    fn parts_that_no_report_can_name_hold_back_everything() {
        let users: Vec<Part> = (0..=SYNC_LAGS_MAX).map(|id| Part::User(id.to_string())).collect();
        let owed: Vec<Owed<'_>> =
            users.iter().zip(100..).map(|(user, seconds)| failing(user, seconds)).collect();
        let (everything, lags) = times(&owed);
        assert_eq!((everything, lags.len()), (at(NOW - 100), SYNC_LAGS_MAX));
    }
}

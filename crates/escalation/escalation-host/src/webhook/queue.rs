//! Which event of a lane is sent next, and when a failed one is repeated. It reads no clock and sends nothing.

use crate::webhook::failure::Failure;
use charter_backoff::Backoff;
use charter_events::Offset;
use std::{
    collections::VecDeque,
    time::{Duration, Instant},
};

const FIRST_PAUSE: Duration = Duration::from_millis(500);
/// With this many events set aside, later ones wait.
const SET_ASIDE_EVENTS_MAX: usize = 10_000;

/// How a lane treats failures.
pub(crate) struct Rules {
    /// How often the receiver may refuse an event before later ones pass it. Without a number, any failure lets them.
    refusals_max: Option<u32>,
    longest_pause: Duration,
    longest_pause_aside: Duration,
    longest_retry_after: Duration,
}

impl Rules {
    pub(crate) const ALARMS: Self = Self {
        refusals_max: None,
        longest_pause: Duration::from_secs(60),
        longest_pause_aside: Duration::from_secs(60),
        longest_retry_after: Duration::from_secs(300),
    };
    pub(crate) const OTHER_EVENTS: Self = Self {
        refusals_max: Some(3),
        longest_pause: Duration::from_secs(60),
        longest_pause_aside: Duration::from_secs(900),
        longest_retry_after: Duration::from_secs(3_600),
    };
}

/// An event that the receiver has not got.
pub(crate) struct Entry<T> {
    pub(crate) offset: Offset,
    pub(crate) event: T,
    pub(crate) failures: u32,
    refusals: u32,
    is_set_aside: bool,
    not_before: Option<Instant>,
}

pub(crate) struct Queue<T> {
    rules: Rules,
    /// The last offset that was read from the log.
    read: Offset,
    in_order: VecDeque<Entry<T>>,
    set_aside: Vec<Entry<T>>,
    paused_until: Option<Instant>,
}

impl<T> Queue<T> {
    pub(crate) fn new(rules: Rules, position: Offset) -> Self {
        Self { rules, read: position, in_order: VecDeque::new(), set_aside: Vec::new(), paused_until: None }
    }

    /// Returns the offset after which to read the log, unless events wait for their turn.
    pub(crate) fn wants_events_after(&self) -> Option<Offset> {
        self.in_order.is_empty().then_some(self.read)
    }

    /// Notes the next offset of the log, with its event if that is for this lane.
    pub(crate) fn push(&mut self, offset: Offset, event: Option<T>) {
        self.read = offset;
        let entry =
            |event| Entry { offset, event, failures: 0, refusals: 0, is_set_aside: false, not_before: None };
        self.in_order.extend(event.map(entry));
    }

    /// Takes the event that is due. New events come before those that were set aside.
    pub(crate) fn take_due(&mut self, now: Instant) -> Option<Entry<T>> {
        let has_come = |time: Option<Instant>| time.is_none_or(|time| time <= now);
        if !has_come(self.paused_until) {
            return None;
        }
        let has_room = self.set_aside.len() < SET_ASIDE_EVENTS_MAX;
        if has_room && self.in_order.front().is_some_and(|entry| has_come(entry.not_before)) {
            return self.in_order.pop_front();
        }
        let (index, earliest) =
            self.set_aside.iter().enumerate().min_by_key(|(_, entry)| entry.not_before)?;
        has_come(earliest.not_before).then(|| self.set_aside.swap_remove(index))
    }

    /// Takes an event back whose request failed. Returns whether it is set aside for the first time.
    pub(crate) fn put_back(&mut self, mut entry: Entry<T>, failure: &Failure, now: Instant) -> bool {
        let was_set_aside = entry.is_set_aside;
        entry.refusals = entry.refusals.saturating_add(failure.is_refusal.into());
        let is_refused_for_long = failure.is_refusal && failure.retry_after.is_some();
        entry.is_set_aside |=
            is_refused_for_long || self.rules.refusals_max.is_none_or(|max| entry.refusals >= max);
        let longest =
            if entry.is_set_aside { self.rules.longest_pause_aside } else { self.rules.longest_pause };
        let backoff = Backoff::new(FIRST_PAUSE, longest).after_failures(entry.failures);
        let requested = failure.retry_after.unwrap_or_default().min(self.rules.longest_retry_after);
        entry.failures = entry.failures.saturating_add(1);
        entry.not_before = Some(now + backoff.max(requested));
        if !failure.is_refusal {
            self.paused_until = Some(now + requested);
        }
        if entry.is_set_aside {
            self.set_aside.push(entry);
            return !was_set_aside;
        }
        self.in_order.push_front(entry);
        false
    }

    /// Returns the offset up to which this lane needs no event any more. No entry may be taken meanwhile.
    pub(crate) fn position(&self) -> Offset {
        let oldest = self.in_order.front().into_iter().chain(&self.set_aside).map(|entry| entry.offset).min();
        oldest.map_or(self.read, |offset| Offset::new(offset.get().saturating_sub(1)).unwrap_or_default())
    }

    /// Whether an event waits whose last request failed.
    pub(crate) fn is_failing(&self) -> bool {
        !self.set_aside.is_empty() || self.in_order.front().is_some_and(|entry| entry.failures > 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use reqwest::StatusCode;

    /// A queue with an event at each offset from 1, and a clock that the test sets.
    struct Fixture {
        queue: Queue<()>,
        now: Instant,
    }

    impl Fixture {
        fn new(rules: Rules, events: u64) -> Self {
            let mut queue = Queue::new(rules, Offset::ZERO);
            (1..=events).for_each(|number| queue.push(Offset::new(number).unwrap(), Some(())));
            Self { queue, now: Instant::now() }
        }

        /// Lets seconds pass, and answers the event that is due then. Returns its offset.
        fn answer(&mut self, seconds: u64, status: u16, retry_after: Option<&str>) -> Option<u64> {
            self.now += Duration::from_secs(seconds);
            let entry = self.queue.take_due(self.now)?;
            let offset = entry.offset.get();
            if status != 200 {
                let failure = Failure::of_response(StatusCode::from_u16(status).unwrap(), retry_after, 0);
                self.queue.put_back(entry, &failure, self.now);
            }
            Some(offset)
        }
    }

    #[test]
    fn later_events_pass_a_refused_one_and_the_position_does_not() {
        let mut it = Fixture::new(Rules::OTHER_EVENTS, 3);
        assert_eq!(it.answer(0, 200, None), Some(1));
        assert_eq!([(); 3].map(|()| it.answer(60, 400, None)), [Some(2); 3]);

        assert_eq!([(); 2].map(|()| it.answer(0, 200, None)), [Some(3), None]);
        assert_eq!((it.queue.position().get(), it.queue.is_failing()), (1, true));
        assert_eq!(it.answer(60, 200, None), Some(2));
        assert_eq!((it.queue.position().get(), it.queue.is_failing()), (3, false));
    }

    #[test]
    fn outage_keeps_the_order_of_events_and_lets_alarms_pass_each_other() {
        let mut events = Fixture::new(Rules::OTHER_EVENTS, 2);
        assert_eq!([(); 20].map(|()| events.answer(60, 500, None)), [Some(1); 20]);

        let mut alarms = Fixture::new(Rules::ALARMS, 2);
        assert_eq!([(); 3].map(|()| alarms.answer(0, 500, None)), [Some(1), Some(2), None]);
    }

    #[test]
    fn retry_after_pauses_a_lane_up_to_its_limit() {
        for (rules, requested, seconds) in [
            (Rules::OTHER_EVENTS, "120", 120),
            (Rules::OTHER_EVENTS, "18446744073709551615", 3_600),
            (Rules::ALARMS, "120", 120),
            (Rules::ALARMS, "86400", 300),
        ] {
            let mut it = Fixture::new(rules, 2);
            it.answer(0, 429, Some(requested));
            assert_eq!(it.answer(seconds - 1, 200, None), None, "{requested}");
            assert!(it.answer(1, 200, None).is_some(), "{requested}");
        }
    }

    #[test]
    fn retry_after_of_a_refusal_delays_only_that_event() {
        let mut it = Fixture::new(Rules::OTHER_EVENTS, 2);
        it.answer(0, 403, Some("120"));
        assert_eq!([0, 119, 1].map(|seconds| it.answer(seconds, 200, None)), [Some(2), None, Some(1)]);
    }

    #[test]
    fn events_that_are_set_aside_are_limited() {
        let mut it = Fixture::new(Rules::ALARMS, SET_ASIDE_EVENTS_MAX as u64 + 1);
        assert_eq!(std::iter::from_fn(|| it.answer(0, 400, None)).count(), SET_ASIDE_EVENTS_MAX);
        assert_eq!(it.answer(1, 200, None), Some(1));
        assert_eq!(it.answer(0, 200, None), Some(SET_ASIDE_EVENTS_MAX as u64 + 1));
    }
}

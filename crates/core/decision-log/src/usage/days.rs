//! When something was used: the last time, and on which days.

use crate::{DAY_MICROS, row::Tally};
use charter_events::Timestamp;
use smallvec::SmallVec;

#[derive(Debug, Clone, Default)]
pub(super) struct UseDays {
    pub(super) last: Option<Timestamp>,
    /// Days of UTC since 1970, in order.
    days: SmallVec<[u16; 8]>,
}

impl UseDays {
    pub(super) fn add(&mut self, tally: &Tally) {
        let day_of = |time: Timestamp| u16::try_from(time.as_micros() / DAY_MICROS).unwrap_or(u16::MAX);
        self.last = self.last.max(Some(tally.last_at));
        (day_of(tally.at)..=day_of(tally.last_at)).for_each(|day| self.add_day(day));
    }

    pub(super) fn merge(&mut self, other: &Self) {
        self.last = self.last.max(other.last);
        other.days.iter().for_each(|day| self.add_day(*day));
    }

    pub(super) fn count(&self) -> usize {
        self.days.len()
    }

    fn add_day(&mut self, day: u16) {
        if let Err(position) = self.days.binary_search(&day) {
            self.days.insert(position, day);
        }
    }
}

//! What a server has recorded and still holds in memory: its open period, and the ended ones that wait for the store.

mod table;

pub(crate) use table::{BlockCopy, Occurrence, RowKey, Table};

use crate::stored::period::{Period, PeriodId, PeriodState};
use charter_events::{Head, Timestamp, UserId};
use std::collections::VecDeque;
use table::USUAL_ROW_BYTES;

const PERIOD_MICROS: i64 = 3_600 * 1_000_000;
const PERIOD_ROWS_MAX: usize = 200_000;
/// Periods are deleted whole, so one must be a small part of the log.
const PERIODS_IN_LOG_MIN: u64 = 4;
/// While so many wait for the store, the open period goes on, and drops what it has no room for.
const ENDED_PERIODS_MAX: usize = 2;

pub(crate) struct Recording {
    pub(crate) open: Table,
    /// The oldest first.
    ended: VecDeque<Table>,
    rows_max: usize,
    /// For metrics, which would cost each decision more than its recording does.
    pub(crate) unreported: Totals,
}

#[derive(Default)]
pub(crate) struct Totals {
    pub(crate) recorded: u64,
    pub(crate) dropped: u64,
}

impl Recording {
    pub(crate) fn new(period: Period, log_bytes_max: u64) -> Self {
        let period_bytes = usize::try_from(log_bytes_max / PERIODS_IN_LOG_MIN).unwrap_or(usize::MAX);
        let rows_max = (period_bytes / USUAL_ROW_BYTES).clamp(1, PERIOD_ROWS_MAX);
        Self {
            open: Table::new(period, rows_max),
            ended: VecDeque::new(),
            rows_max,
            unreported: Totals::default(),
        }
    }

    pub(crate) fn count(&mut self, occurrence: Occurrence, head: impl FnOnce() -> Head) {
        let is_decision = occurrence.key.question.asked.is_decision();
        if self.open.count(occurrence, head) {
            self.unreported.recorded += u64::from(is_decision);
        } else {
            self.unreported.dropped += 1;
        }
    }

    /// Returns when the open period ends, if a user has used up their share of it.
    pub(crate) fn next_share_at(&self, user: UserId) -> Option<Timestamp> {
        self.open.is_share_used_up(user).then(|| self.open.period.from.saturating_add_micros(PERIOD_MICROS))
    }

    /// Begins the next period if the open one is full or over. Returns whether it did.
    pub(crate) fn advance(&mut self, now: Timestamp) -> bool {
        let period = &self.open.period;
        let is_over = now >= period.from.saturating_add_micros(PERIOD_MICROS);
        let can_end = period.state == PeriodState::Open && self.ended.len() < ENDED_PERIODS_MAX;
        if !(can_end && (is_over || self.open.is_full())) {
            return false;
        }
        let next = Period::begin(period.server, now, period.kept_days);
        let mut ended = std::mem::replace(&mut self.open, Table::new(next, self.rows_max));
        ended.period.state = PeriodState::Continued;
        ended.period.until = now;
        self.ended.push_back(ended);
        true
    }

    /// Returns the tables, the oldest first.
    pub(crate) fn tables(&mut self) -> impl Iterator<Item = &mut Table> {
        self.ended.iter_mut().chain([&mut self.open])
    }

    /// Takes out a period that is ended and stored. The caller frees it once no decision waits for that.
    pub(crate) fn take_ended(&mut self, id: PeriodId) -> Option<Table> {
        self.ended.pop_front_if(|table| table.period.id == id)
    }
}

//! The periods that a page holds, and the range of users or places that the page can afford.

use super::{
    answer::{Period, PeriodCause, PeriodGrant, PeriodPage},
    question::{PageLimits, PeriodError},
};
use crate::changes::RowPosition;
use std::{collections::BTreeMap, ops::Range, sync::Arc};

/// The most periods in memory, with each permission counted separately.
const HELD_PERIODS_MAX: usize = 200_000;
/// The most periods of one user, or for a question about one user, of one place.
const PERIODS_OF_ONE_MAX: usize = 10_000;

/// A period that has not ended.
#[derive(Debug, Default)]
pub(super) struct OpenPeriod {
    pub(super) began: Option<Arc<PeriodCause>>,
    /// The number of the step that began the period. Under a wrong clock, times don't give that order.
    pub(super) first_step: u64,
    /// On how many places the user is allowed. It exceeds 1 only for a folder as a whole.
    pub(super) places: i64,
    pub(super) through: Vec<Arc<PeriodGrant>>,
    pub(super) through_more: bool,
    pub(super) memberships: Vec<super::answer::PeriodMembership>,
    pub(super) partial: bool,
    pub(super) is_listed: bool,
}

/// A period of one permission, with what it is sorted by.
#[derive(Debug)]
pub(super) struct ListedPeriod {
    pub(super) position: RowPosition,
    pub(super) first_step: u64,
    pub(super) period: Period,
}

/// What the pages of an answer divide.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PagedBy {
    User,
    Place,
}

impl PagedBy {
    const fn number(self, position: RowPosition) -> u32 {
        match self {
            Self::User => position.user,
            Self::Place => position.place,
        }
    }
}

#[derive(Debug)]
pub(super) struct Window {
    pub(super) open: BTreeMap<RowPosition, OpenPeriod>,
    pub(super) listed: Vec<ListedPeriod>,
    paged_by: PagedBy,
    limits: PageLimits,
    /// The first number that is left to the next page.
    end: u32,
    steps_left: u64,
    /// The window narrows when fewer steps are left.
    narrows_below: u64,
}

impl Window {
    pub(super) const fn new(paged_by: PagedBy, limits: PageLimits) -> Self {
        Self {
            open: BTreeMap::new(),
            listed: Vec::new(),
            paged_by,
            limits,
            end: u32::MAX,
            steps_left: limits.steps_max,
            narrows_below: limits.steps_max / 2,
        }
    }

    /// Returns the numbers of the users, or of the places, that belong to the page.
    pub(super) fn range(&self, of: PagedBy) -> Range<u32> {
        if of == self.paged_by { self.limits.first..self.end } else { 0..u32::MAX }
    }

    /// Counts work. Whenever half of the remaining steps are used, the page keeps only a quarter of its periods. So the
    /// next steps take the page twice as far through the log.
    pub(super) fn spend(&mut self, steps: u64) -> Result<(), PeriodError> {
        self.steps_left = self.steps_left.checked_sub(steps).ok_or(PeriodError::TooLarge)?;
        if self.steps_left < self.narrows_below {
            self.narrows_below = self.steps_left / 2;
            self.narrow(self.held() / 4);
        }
        if self.held() > HELD_PERIODS_MAX {
            self.narrow(HELD_PERIODS_MAX * 3 / 4);
        }
        if self.held() > HELD_PERIODS_MAX { Err(PeriodError::TooLarge) } else { Ok(()) }
    }

    fn held(&self) -> usize {
        self.open.len() + self.listed.len()
    }

    /// Keeps at most so many periods, but always those of the first user or place.
    fn narrow(&mut self, periods: usize) {
        let paged_by = self.paged_by;
        let positions = self.open.keys().copied().chain(self.listed.iter().map(|listed| listed.position));
        let mut numbers: Vec<u32> = positions.map(|position| paged_by.number(position)).collect();
        numbers.sort_unstable();
        let Some((first, cut)) = numbers.first().zip(numbers.get(periods)) else { return };
        let end = (*cut).max(first + 1);
        self.end = end;
        self.open.retain(|position, _| paged_by.number(*position) < end);
        self.listed.retain(|listed| paged_by.number(listed.position) < end);
    }

    pub(super) fn into_page(mut self) -> Result<PeriodPage, PeriodError> {
        let number = |listed: &ListedPeriod| self.paged_by.number(listed.position);
        let order = |listed: &ListedPeriod| (listed.position.user, listed.position.place, listed.first_step);
        self.listed.sort_by_key(|listed| (order(listed), listed.position.permission));
        let mut page = PeriodPage { periods: Vec::new(), next: (self.end < u32::MAX).then_some(self.end) };
        for of_one in self.listed.chunk_by(|one, other| number(one) == number(other)) {
            if page.periods.len() >= self.limits.rows.max(1) {
                page.next = of_one.first().map(number);
                break;
            }
            let earlier = page.periods.len();
            page.periods.extend(of_one.chunk_by(|one, other| order(one) == order(other)).flat_map(joined));
            if page.periods.len() - earlier > PERIODS_OF_ONE_MAX {
                return Err(PeriodError::TooLarge);
            }
        }
        Ok(page)
    }
}

/// Joins the periods that differ only in their permission. All have the same user, place and first step.
fn joined(periods: &[ListedPeriod]) -> Vec<Period> {
    let mut joined: Vec<Period> = Vec::new();
    for ListedPeriod { period, .. } in periods {
        let is_alike = |other: &&mut Period| {
            other.began == period.began
                && other.ended == period.ended
                && other.ended_because == period.ended_because
                && other.through == period.through
                && other.through_more == period.through_more
                && other.memberships == period.memberships
        };
        match joined.iter_mut().find(is_alike) {
            Some(other) => other.permissions.extend_from_slice(&period.permissions),
            None => joined.push(period.clone()),
        }
    }
    joined.iter_mut().for_each(|period| period.permissions.sort_unstable());
    joined
}

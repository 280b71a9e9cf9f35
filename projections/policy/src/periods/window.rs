//! The periods that one reading of the log holds, and the range of users and places that the reading can afford.

use super::{
    answer::{Period, PeriodCause, PeriodGrant, PeriodMembership, PeriodPage},
    question::{PagePosition, PeriodError},
};
use crate::{changes::RowPosition, containers::index::GrantIx};
use std::{collections::BTreeMap, ops::Range, sync::Arc};

/// The most periods in memory, with each permission counted separately.
const HELD_PERIODS_MAX: usize = 200_000;
const END_OF_ANSWER: PagePosition = PagePosition { number: u32::MAX, place: 0 };

/// A period that has not ended.
#[derive(Debug, Default)]
pub(super) struct OpenPeriod {
    pub(super) began: Option<Arc<PeriodCause>>,
    /// The number of the step that began the period. Under a wrong clock, times don't give that order.
    pub(super) first_step: u64,
    /// On how many places the user is allowed. It exceeds 1 only for a folder as a whole.
    pub(super) places: i64,
    /// For a question about two permissions: on how many of those places each grant decides now.
    pub(super) deciding: BTreeMap<GrantIx, i64>,
    pub(super) through: Vec<Arc<PeriodGrant>>,
    pub(super) through_more: bool,
    pub(super) memberships: Vec<PeriodMembership>,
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
    UserAndPlace,
}

impl PagedBy {
    const fn position(self, row: RowPosition) -> PagePosition {
        match self {
            Self::User => PagePosition { number: row.user, place: 0 },
            Self::Place => PagePosition { number: row.place, place: 0 },
            Self::UserAndPlace => PagePosition { number: row.user, place: row.place },
        }
    }

    const fn after(self, position: PagePosition) -> PagePosition {
        match self {
            Self::User | Self::Place => PagePosition { number: position.number + 1, place: 0 },
            Self::UserAndPlace => PagePosition { place: position.place + 1, ..position },
        }
    }
}

#[derive(Debug)]
pub(super) struct Window {
    pub(super) open: BTreeMap<RowPosition, OpenPeriod>,
    listed: Vec<ListedPeriod>,
    paged_by: PagedBy,
    /// The later positions are left to another reading.
    range: Range<PagePosition>,
    steps_max: u64,
    steps_left: u64,
    /// The window narrows when fewer steps are left.
    narrows_below: u64,
}

impl Window {
    pub(super) const fn new(paged_by: PagedBy, first: PagePosition, steps_max: u64) -> Self {
        Self {
            open: BTreeMap::new(),
            listed: Vec::new(),
            paged_by,
            range: first..END_OF_ANSWER,
            steps_max,
            steps_left: steps_max,
            narrows_below: steps_max / 2,
        }
    }

    /// Returns the numbers of the places that may have rows in the window.
    pub(super) const fn places(&self) -> Range<u32> {
        let Range { start, end } = self.range;
        match self.paged_by {
            PagedBy::Place => start.number..end.number,
            PagedBy::UserAndPlace if start.number == end.number => start.place..end.place,
            PagedBy::User | PagedBy::UserAndPlace => 0..u32::MAX,
        }
    }

    /// Returns the numbers of the users whose rows on a place are in the window.
    pub(super) fn users(&self, place: u32) -> Range<u32> {
        let first_user = |bound: PagePosition| bound.number.saturating_add(u32::from(place < bound.place));
        match self.paged_by {
            PagedBy::Place => 0..u32::MAX,
            PagedBy::User | PagedBy::UserAndPlace => first_user(self.range.start)..first_user(self.range.end),
        }
    }

    pub(super) fn add(&mut self, listed: ListedPeriod) {
        if self.range.contains(&self.paged_by.position(listed.position)) {
            self.listed.push(listed);
        }
    }

    /// Whether a quarter of the steps is used. A reading that pauses then has enough steps left for a large command.
    pub(super) const fn needs_pause(&self) -> bool {
        self.steps_max - self.steps_left > self.steps_max / 4
    }

    pub(super) const fn renew_steps(&mut self) {
        self.steps_left = self.steps_max;
        self.narrows_below = self.steps_max / 2;
    }

    /// Counts work. Whenever half of the remaining steps are used, the window keeps only a quarter of its periods. So
    /// the next steps take the reading twice as far.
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

    /// Keeps at most so many periods, but always those of the first position.
    fn narrow(&mut self, periods: usize) {
        let paged_by = self.paged_by;
        let rows = self.open.keys().copied().chain(self.listed.iter().map(|listed| listed.position));
        let mut positions: Vec<PagePosition> = rows.map(|row| paged_by.position(row)).collect();
        positions.sort_unstable();
        let Some((first, cut)) = positions.first().zip(positions.get(periods)) else { return };
        let end = (*cut).max(paged_by.after(*first));
        self.range.end = end;
        self.open.retain(|row, _| paged_by.position(*row) < end);
        self.listed.retain(|listed| paged_by.position(listed.position) < end);
    }

    pub(super) fn into_list(mut self) -> PeriodList {
        let order = |listed: &ListedPeriod| (listed.position.user, listed.position.place, listed.first_step);
        self.listed.sort_by_key(|listed| (order(listed), listed.position.permission));
        let mut periods = Vec::new();
        for alike in self.listed.chunk_by(|one, other| order(one) == order(other)) {
            let Some(first) = alike.first() else { continue };
            let position = self.paged_by.position(first.position);
            periods.extend(joined(alike).into_iter().map(|period| PositionedPeriod { position, period }));
        }
        PeriodList { periods, range: self.range }
    }
}

#[derive(Debug)]
struct PositionedPeriod {
    position: PagePosition,
    period: Period,
}

/// The periods that one reading of the log has found. They may fill several pages.
#[derive(Debug)]
pub struct PeriodList {
    periods: Vec<PositionedPeriod>,
    range: Range<PagePosition>,
}

impl PeriodList {
    /// Returns a list that says that the answer has no periods.
    pub fn empty() -> Self {
        Self { periods: Vec::new(), range: PagePosition::default()..END_OF_ANSWER }
    }

    /// Whether the list has the page that begins at a position. Another page needs another reading.
    pub fn has_page(&self, first: PagePosition) -> bool {
        self.range.contains(&first)
    }

    /// Returns a page. It ends with the user and scope whose periods reach the number `rows`.
    pub fn page(&self, first: PagePosition, rows: usize) -> PeriodPage {
        let next = Some(self.range.end).filter(|end| *end < END_OF_ANSWER);
        let mut page = PeriodPage { periods: Vec::new(), next };
        let (_, rest) = self.periods.split_at(self.periods.partition_point(|it| it.position < first));
        for of_one in rest.chunk_by(|one, other| one.position == other.position) {
            if page.periods.len() >= rows.max(1) {
                page.next = of_one.first().map(|it| it.position);
                break;
            }
            page.periods.extend(of_one.iter().map(|it| it.period.clone()));
        }
        page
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
                && other.partial == period.partial
                && other.eligibility == period.eligibility
        };
        match joined.iter_mut().find(is_alike) {
            Some(other) => other.permissions.extend_from_slice(&period.permissions),
            None => joined.push(period.clone()),
        }
    }
    joined.iter_mut().for_each(|period| period.permissions.sort_unstable());
    joined
}

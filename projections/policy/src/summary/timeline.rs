//! How the decisions on an object and below it differ between the states: where, and from when to when.

use charter_events::Timestamp;
use smallvec::SmallVec;

/// Whether a permission was gained or lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum DiffChange {
    /// The permission was denied and is now allowed.
    Gained,
    /// The permission was allowed and is now denied.
    Lost,
}

impl DiffChange {
    /// Returns the name used in the API.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Gained => "gained",
            Self::Lost => "lost",
        }
    }
}

/// Which places a change covers: an object itself, and the folders and the other objects one and more levels below it.
/// No grant tells any other places apart.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Extent(u8);

/// One of the five places of an extent.
#[derive(Debug, Clone, Copy)]
pub(super) struct Level {
    pub(super) below: usize,
    pub(super) is_container: bool,
}

impl Level {
    pub(super) const OF_FOLDER: [Self; 5] = [
        Self { below: 0, is_container: true },
        Self { below: 1, is_container: true },
        Self { below: 1, is_container: false },
        Self { below: 2, is_container: true },
        Self { below: 2, is_container: false },
    ];

    pub(super) const fn extent(self) -> Extent {
        Extent(match (self.below, self.is_container) {
            (0, _) => 1,
            (1, true) => 1 << 1,
            (1, false) => 1 << 2,
            (_, true) => 1 << 3,
            (_, false) => 1 << 4,
        })
    }
}

impl Extent {
    /// The object and everything in it.
    pub const ALL: Self = Self(0b1_1111);
    /// The object alone.
    pub const ITSELF: Self = Self(1);
    pub(super) const NOTHING: Self = Self(0);

    /// Whether it covers an object that is so many levels below; 0 is the object itself.
    pub const fn covers(self, levels_below: usize, is_container: bool) -> bool {
        self.0 & Level { below: levels_below, is_container }.extent().0 != 0
    }

    pub(super) const fn with(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// Returns the same places, as an object further down has them. One without contents has all of them or none.
    pub(super) fn seen_from(self, object: Level) -> Self {
        if !object.is_container {
            return if self.covers(object.below, false) { Self::ALL } else { Self::NOTHING };
        }
        let is_covered = |level: &Level| self.covers(object.below + level.below, level.is_container);
        Level::OF_FOLDER
            .into_iter()
            .filter(is_covered)
            .fold(Self::NOTHING, |all, level| all.with(level.extent()))
    }
}

/// Where a permission is gained and where it is lost, at one time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub(super) struct Difference {
    pub(super) gained: Extent,
    pub(super) lost: Extent,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
struct Period {
    /// `None` is the time of the comparison.
    from: Option<Timestamp>,
    difference: Difference,
}

/// The differences over time. Each period differs from the one before, so equal timelines are equal values, and one
/// without any difference is empty.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Default)]
pub(super) struct Timeline(SmallVec<[Period; 1]>);

/// A gain or a loss on the same places for an unbroken time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Span {
    pub(super) change: DiffChange,
    pub(super) extent: Extent,
    pub(super) from: Option<Timestamp>,
    pub(super) until: Option<Timestamp>,
}

impl Timeline {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Adds the difference from a time on, which is later than those before.
    pub(super) fn push(&mut self, from: Option<Timestamp>, difference: Difference) {
        let last = self.0.last().map(|period| period.difference).unwrap_or_default();
        if difference != last {
            self.0.push(Period { from, difference });
        }
    }

    /// Returns what a folder with this timeline says about an object below it.
    pub(super) fn seen_from(&self, object: Level) -> Self {
        let mut seen = Self::default();
        for Period { from, difference } in &self.0 {
            let gained = difference.gained.seen_from(object);
            let lost = difference.lost.seen_from(object);
            seen.push(*from, Difference { gained, lost });
        }
        seen
    }

    pub(super) fn spans(&self) -> Vec<Span> {
        let mut spans = Vec::new();
        for change in [DiffChange::Gained, DiffChange::Lost] {
            let mut open: Option<Span> = None;
            for Period { from, difference } in &self.0 {
                let extent = if change == DiffChange::Gained { difference.gained } else { difference.lost };
                if let Some(ended) = open.take_if(|span| span.extent != extent) {
                    spans.push(Span { until: *from, ..ended });
                }
                if open.is_none() && extent != Extent::NOTHING {
                    open = Some(Span { change, extent, from: *from, until: None });
                }
            }
            spans.extend(open);
        }
        spans
    }
}

//! The parts that have marks and no task yet, ordered by their oldest and by their newest mark.

use crate::part::Part;
use charter_events::Timestamp;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Instant,
};

/// For how long a part has waited.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Age {
    pub(crate) seen_at: Instant,
    /// The earliest time at which a mark can have been committed, by the server's clock.
    pub(crate) since: Timestamp,
    /// Whether a mark was there before this copy got the lock.
    pub(crate) is_from_earlier_run: bool,
    /// Whether a comparison has left a mark waiting.
    pub(crate) has_failed: bool,
}

impl Age {
    pub(crate) fn since(since: Timestamp) -> Self {
        Self { seen_at: Instant::now(), since, is_from_earlier_run: false, has_failed: false }
    }

    pub(crate) fn oldest(self, other: Self) -> Self {
        Self {
            seen_at: self.seen_at.min(other.seen_at),
            since: self.since.min(other.since),
            is_from_earlier_run: self.is_from_earlier_run || other.is_from_earlier_run,
            has_failed: self.has_failed || other.has_failed,
        }
    }
}

/// The marks that wait for the comparison of one part.
#[derive(Debug)]
pub(crate) struct Waiting {
    /// The ids of the marks. Ids that several parts share may be deleted when the last of those parts is compared.
    shares: Vec<Arc<Vec<i64>>>,
    first_id: i64,
    last_id: i64,
    /// The oldest mark that names the part itself. A container also waits for the marks of its users.
    first_own_id: Option<i64>,
    pub(crate) age: Age,
}

impl Waiting {
    pub(crate) fn of_mark(id: i64, age: Age) -> Self {
        Self { shares: vec![Arc::new(vec![id])], first_id: id, last_id: id, first_own_id: Some(id), age }
    }

    /// Stands for a difference that a pass has found and could not repair.
    pub(crate) const fn without_mark(age: Age) -> Self {
        Self { shares: Vec::new(), first_id: 0, last_id: 0, first_own_id: None, age }
    }

    pub(crate) fn ids(&self) -> impl Iterator<Item = i64> {
        self.shares.iter().flat_map(|ids| ids.iter().copied())
    }

    /// Lets several parts wait for the same ids.
    pub(crate) fn shared(ids: Vec<i64>, age: Age) -> impl Iterator<Item = Self> {
        let first_id = ids.iter().copied().min().unwrap_or_default();
        let ids = Arc::new(ids);
        std::iter::repeat_with(move || Self {
            shares: vec![Arc::clone(&ids)],
            first_id,
            last_id: first_id,
            first_own_id: None,
            age,
        })
    }

    pub(crate) fn add(&mut self, other: Self) {
        self.shares.extend(other.shares);
        self.first_id = self.first_id.min(other.first_id);
        self.last_id = self.last_id.max(other.last_id);
        self.first_own_id = self.first_own_id.into_iter().chain(other.first_own_id).min();
        self.age = self.age.oldest(other.age);
    }

    /// Returns the ids for which no other part waits.
    pub(crate) fn release(self) -> impl Iterator<Item = i64> {
        self.shares.into_iter().filter_map(Arc::into_inner).flatten()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum End {
    Oldest,
    Newest,
}

#[derive(Debug, Default)]
pub(super) struct Backlog {
    waiting: BTreeMap<Part, Waiting>,
    by_first: BTreeSet<(i64, Part)>,
    by_last: BTreeSet<(i64, Part)>,
    by_first_own: BTreeSet<(i64, Part)>,
}

impl Backlog {
    pub(super) fn add(&mut self, part: Part, mut waiting: Waiting) {
        if let Some(mut earlier) = self.remove(&part) {
            earlier.add(waiting);
            waiting = earlier;
        }
        self.by_first.insert((waiting.first_id, part.clone()));
        self.by_last.insert((waiting.last_id, part.clone()));
        self.by_first_own.extend(waiting.first_own_id.map(|id| (id, part.clone())));
        self.waiting.insert(part, waiting);
    }

    pub(super) fn all(&self) -> &BTreeMap<Part, Waiting> {
        &self.waiting
    }

    pub(super) fn has(&self, part: &Part) -> bool {
        self.waiting.contains_key(part)
    }

    /// Returns the parts from one end, each with the id of its mark that is nearest to that end.
    pub(super) fn in_order(&self, end: End) -> Box<dyn Iterator<Item = &(i64, Part)> + '_> {
        match end {
            End::Oldest => Box::new(self.by_first.iter()),
            End::Newest => Box::new(self.by_last.iter().rev()),
        }
    }

    /// Returns the parts that a mark names, oldest first.
    pub(super) fn named_by_marks(&self) -> impl Iterator<Item = &(i64, Part)> {
        self.by_first_own.iter()
    }

    pub(super) fn remove(&mut self, part: &Part) -> Option<Waiting> {
        let waiting = self.waiting.remove(part)?;
        self.by_first.remove(&(waiting.first_id, part.clone()));
        self.by_last.remove(&(waiting.last_id, part.clone()));
        if let Some(id) = waiting.first_own_id {
            self.by_first_own.remove(&(id, part.clone()));
        }
        Some(waiting)
    }
}

//! Reads each mark once, and deletes it when its work is done. No statement takes longer because many marks wait.

use crate::{
    error::Error,
    marks::{Mark, Marks},
    part::Part,
    schedule::Age,
};
use charter_events::Timestamp;
use std::{
    collections::{BTreeMap, BTreeSet, btree_map::Entry},
    time::{Duration, Instant},
};

/// How many of the newest marks each look reads. If the table has more, a look also reads a page of older marks.
const NEWEST_MARKS: usize = 500;
const OLDER_MARKS: usize = 2_000;
/// While this many marks wait in memory, only the newest marks are read.
const SEEN_MAX: usize = 1_000_000;
const WRITTEN_AT_ONCE_MAX: usize = 1_000;
/// No application waits longer for a mark. After that time, one failed mark for each part is enough.
const FAILED_KEPT_FOR: Duration = Duration::from_secs(60);

pub(super) struct SeenMarks {
    /// The marks that are still in the table, with the time at which each was first seen.
    seen_at: BTreeMap<i64, Instant>,
    /// A mark that was not seen yet is at most this old.
    unseen: Age,
    /// The id after which the next page of older marks begins, and when the first page was read. The pages begin again
    /// at the start of the table, because a transaction with a lower id can commit later.
    next_page: Option<(i64, Timestamp)>,
    /// The marks that say in the table that they have failed, or are about to.
    failed: BTreeMap<i64, (Part, Instant)>,
    to_flag: Vec<i64>,
    to_delete: Vec<i64>,
}

impl SeenMarks {
    /// `since` is the earliest time at which a mark in the table can have been committed.
    pub(super) fn new(since: Timestamp) -> Self {
        Self {
            seen_at: BTreeMap::new(),
            unseen: Age { is_from_earlier_run: true, ..Age::since(since) },
            next_page: None,
            failed: BTreeMap::new(),
            to_flag: Vec::new(),
            to_delete: Vec::new(),
        }
    }

    /// Returns the marks that were not seen before. A job that begins afterwards sees the transactions of these marks.
    pub(super) async fn look(
        &mut self,
        table: &Marks<'_>,
        now: Timestamp,
    ) -> Result<Vec<(Mark, Age)>, Error> {
        let unseen = self.unseen;
        let mut marks = table.newest(NEWEST_MARKS).await?;
        if marks.len() < NEWEST_MARKS {
            self.next_page = None;
            self.unseen = Age::since(now);
        } else if self.seen_at.len() < SEEN_MAX {
            let (last_id, began_at) = self.next_page.unwrap_or((-i64::MAX, now));
            let page = table.after(last_id, OLDER_MARKS).await?;
            self.next_page =
                page.last().filter(|_| page.len() == OLDER_MARKS).map(|mark| (mark.id, began_at));
            if self.next_page.is_none() {
                self.unseen = Age::since(began_at);
            }
            marks.extend(page);
        }
        let seen_at = Instant::now();
        marks.retain(|mark| match self.seen_at.entry(mark.id) {
            Entry::Vacant(entry) => {
                entry.insert(seen_at);
                true
            }
            Entry::Occupied(_) => false,
        });
        let with_age = |mark: Mark| {
            let has_failed = mark.has_failed();
            (mark, Age { seen_at, has_failed, ..unseen })
        };
        Ok(marks.into_iter().map(with_age).collect())
    }

    /// Returns how old a mark can be that no look has returned yet.
    pub(super) const fn unseen(&self) -> Age {
        self.unseen
    }

    /// Notes marks whose repairs every server has.
    pub(super) fn note_done(&mut self, ids: Vec<i64>) {
        ids.iter().for_each(|id| _ = self.failed.remove(id));
        self.to_delete.extend(ids);
    }

    pub(super) fn note_failed(&mut self, part: &Part, ids: impl Iterator<Item = i64>) {
        for id in ids.filter(|id| self.seen_at.contains_key(id)) {
            if let Entry::Vacant(entry) = self.failed.entry(id) {
                entry.insert((part.clone(), Instant::now()));
                self.to_flag.push(id);
            }
        }
    }

    /// Keeps the table small while a busy part fails for a long time.
    pub(super) fn drop_repeated_failures(&mut self) {
        let mut kept = BTreeSet::new();
        let old = self.failed.iter().filter(|(_, (_, at))| at.elapsed() > FAILED_KEPT_FOR);
        let repeated = old.filter(|(_, (part, _))| !kept.insert(part)).map(|(id, _)| *id).collect();
        self.note_done(repeated);
    }

    /// Deletes some of the marks whose work is done, and flags some that have failed, beginning with the last.
    pub(super) async fn write(&mut self, table: &Marks<'_>) -> Result<(), Error> {
        let ids = last_of(&mut self.to_delete);
        table.delete(&ids).await?;
        ids.iter().for_each(|id| _ = self.seen_at.remove(id));
        let with_part = |id| Some((id, self.failed.get(&id)?.0.clone()));
        table
            .flag_as_failed(&last_of(&mut self.to_flag).into_iter().filter_map(with_part).collect::<Vec<_>>())
            .await
    }

    /// Whether so many marks wait that a look may have missed a committed mark.
    pub(super) fn has_backlog(&self) -> bool {
        self.seen_at.len() >= NEWEST_MARKS
    }

    /// Returns how long the mark with the lowest id has waited.
    pub(super) fn oldest_age(&self) -> Duration {
        self.seen_at.values().next().map(Instant::elapsed).unwrap_or_default()
    }
}

fn last_of(ids: &mut Vec<i64>) -> Vec<i64> {
    ids.split_off(ids.len().saturating_sub(WRITTEN_AT_ONCE_MAX))
}

//! Reads each mark once, and deletes it when its work is done. No statement takes longer because many marks wait.

use crate::{
    error::Error,
    marks::{Mark, Marks},
};
use std::{
    collections::{BTreeMap, btree_map::Entry},
    time::{Duration, Instant},
};

/// How many of the newest marks each look reads. If the table has more, a look also reads a page of older marks.
const NEWEST_MARKS: usize = 500;
const OLDER_MARKS: usize = 2_000;
/// While this many marks wait in memory, only the newest marks are read.
const SEEN_MAX: usize = 1_000_000;
const DELETED_AT_ONCE_MAX: usize = 1_000;

#[derive(Default)]
pub(super) struct SeenMarks {
    /// The marks that are still in the table, with the time at which each was first seen.
    seen_at: BTreeMap<i64, Instant>,
    /// The id after which the next page of older marks begins. The pages begin again at the start of the table,
    /// because a transaction with a lower id can commit later.
    page_after: Option<i64>,
    done: Vec<i64>,
}

impl SeenMarks {
    /// Returns the marks that were not seen before. A job that begins afterwards sees the transactions of these marks.
    pub(super) async fn look(&mut self, table: &Marks<'_>) -> Result<Vec<Mark>, Error> {
        let mut marks = table.newest(NEWEST_MARKS).await?;
        if marks.len() == NEWEST_MARKS && self.seen_at.len() < SEEN_MAX {
            let page = table.after(self.page_after.unwrap_or(-i64::MAX), OLDER_MARKS).await?;
            self.page_after = page.last().filter(|_| page.len() == OLDER_MARKS).map(|mark| mark.id);
            marks.extend(page);
        }
        let now = Instant::now();
        marks.retain(|mark| match self.seen_at.entry(mark.id) {
            Entry::Vacant(entry) => {
                entry.insert(now);
                true
            }
            Entry::Occupied(_) => false,
        });
        Ok(marks)
    }

    pub(super) fn note_done(&mut self, ids: impl IntoIterator<Item = i64>) {
        self.done.extend(ids);
    }

    /// Deletes some of the marks whose work is done, beginning with the last.
    pub(super) async fn delete_done(&mut self, table: &Marks<'_>) -> Result<(), Error> {
        let ids = self.done.split_off(self.done.len().saturating_sub(DELETED_AT_ONCE_MAX));
        table.delete(&ids).await?;
        for id in &ids {
            self.seen_at.remove(id);
        }
        Ok(())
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

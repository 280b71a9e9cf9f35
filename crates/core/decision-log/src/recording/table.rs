//! The rows of one period in memory, and which of their blocks have changed since they were written.

use crate::{
    question::Question,
    row::{Answer, Tally},
    stored::{
        block::{BLOCK_BYTES_MAX, row_bytes_max},
        period::{Dropped, Period},
    },
};
use charter_events::{Hash, Head, Offset, Timestamp, UserId};
use foldhash::fast::RandomState;
use indexmap::{IndexMap, map::Entry};
use std::{collections::HashMap, ops::Range};

/// Asking about oneself needs no permission, so it must not push the decisions of others out of the log. The requests
/// that are under way when a user reaches this number are still recorded.
const OWN_ROWS_MAX: usize = 10_000;
/// The size of a usual row by `row_bytes_max`. Larger rows fill a table sooner.
pub(super) const USUAL_ROW_BYTES: usize = 256;

/// What is equal in the decisions that are counted together.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct RowKey {
    pub(crate) question: Question,
    pub(crate) answer: Answer,
}

/// One decision, or one use that is not seen row by row.
pub(crate) struct Occurrence {
    pub(crate) key: RowKey,
    pub(crate) version: Offset,
    pub(crate) at: Timestamp,
    /// Whether a user asked about themselves, and no gateway, module or actor node acted on the answer.
    pub(crate) is_own: bool,
}

struct Counter {
    tally: Tally,
    written_count: u64,
    block: usize,
}

impl Counter {
    /// Returns the block of the row.
    fn count_again(&mut self, at: Timestamp) -> usize {
        self.tally.count += 1;
        self.tally.last_at = self.tally.last_at.max(at);
        self.block
    }
}

#[derive(Default)]
struct Block {
    rows: Range<usize>,
    bytes_max: usize,
    revision: u64,
    written_revision: u64,
    written_bytes: usize,
}

/// A block as it was at one moment.
pub(crate) struct BlockCopy {
    number: usize,
    revision: u64,
    pub(crate) first_row: usize,
    pub(crate) rows: Vec<RowCopy>,
}

pub(crate) struct RowCopy {
    pub(crate) key: RowKey,
    pub(crate) tally: Tally,
    /// Absent if the log had grown by the time of the recording.
    pub(crate) hash: Option<Hash>,
    pub(crate) is_changed: bool,
}

pub(crate) struct Table {
    pub(crate) period: Period,
    /// Whether the store has the period. Without that, nothing would ever delete its blocks.
    pub(crate) is_stored: bool,
    rows: IndexMap<RowKey, Counter, RandomState>,
    /// The row after the last row that was counted again. A page of an application asks the same questions in the same
    /// order each time, so this row is tried before the hash table, which is too large for the processor's caches.
    likely_row: usize,
    rows_max: usize,
    bytes_left: usize,
    blocks: Vec<Block>,
    hashes: HashMap<Offset, Hash, RandomState>,
    own_rows: HashMap<UserId, usize, RandomState>,
}

impl Table {
    /// Reserves all its room at once, so that no decision waits while the table grows.
    pub(super) fn new(period: Period, rows_max: usize) -> Self {
        Self {
            period,
            is_stored: false,
            rows: IndexMap::with_capacity_and_hasher(rows_max, RandomState::default()),
            likely_row: 0,
            rows_max,
            bytes_left: rows_max * USUAL_ROW_BYTES,
            blocks: Vec::new(),
            hashes: HashMap::default(),
            own_rows: HashMap::default(),
        }
    }

    pub(super) fn is_full(&self) -> bool {
        self.rows.len() >= self.rows_max || self.bytes_left == 0
    }

    pub(super) fn is_share_used_up(&self, user: UserId) -> bool {
        self.own_rows.get(&user).is_some_and(|rows| *rows >= OWN_ROWS_MAX)
    }

    /// Returns whether it was counted in a row. Otherwise it is counted as dropped.
    pub(super) fn count(&mut self, occurrence: Occurrence, head: impl FnOnce() -> Head) -> bool {
        let at = occurrence.at;
        let block = self.count_in_row(occurrence, head);
        if let Some(block) = block.and_then(|number| self.blocks.get_mut(number)) {
            block.revision += 1;
            return true;
        }
        let dropped = self.period.dropped.get_or_insert(Dropped { from: at, until: at, count: 0 });
        dropped.until = dropped.until.max(at);
        dropped.count += 1;
        false
    }

    /// Returns the block of the row, unless there is no room for it.
    fn count_in_row(&mut self, occurrence: Occurrence, head: impl FnOnce() -> Head) -> Option<usize> {
        let Occurrence { key, version, at, is_own } = occurrence;
        if let Some((_, counter)) =
            self.rows.get_index_mut(self.likely_row).filter(|(likely, _)| **likely == key)
        {
            self.likely_row += 1;
            return Some(counter.count_again(at));
        }
        let is_full = self.is_full();
        let vacant = match self.rows.entry(key) {
            Entry::Occupied(known) => {
                self.likely_row = known.index() + 1;
                return Some(known.into_mut().count_again(at));
            }
            Entry::Vacant(vacant) => vacant,
        };
        let RowKey { question, answer } = vacant.key();
        let bytes = row_bytes_max(question, answer);
        if is_full || bytes > BLOCK_BYTES_MAX {
            return None;
        }
        if is_own {
            let own_rows = self.own_rows.entry(question.user).or_default();
            *own_rows += 1;
            if *own_rows == OWN_ROWS_MAX {
                tracing::warn!(user = %question.user, "this user has used up their share of the decision log");
            }
        }
        if self.blocks.last().is_none_or(|block| block.bytes_max + bytes > BLOCK_BYTES_MAX) {
            self.blocks.push(Block { rows: vacant.index()..vacant.index(), ..Block::default() });
        }
        let number = self.blocks.len() - 1;
        let block = self.blocks.last_mut()?;
        block.rows.end += 1;
        block.bytes_max += bytes;
        self.bytes_left = self.bytes_left.saturating_sub(bytes);
        vacant.insert(Counter {
            tally: Tally { version, at, last_at: at, count: 1 },
            written_count: 0,
            block: number,
        });
        if !self.hashes.contains_key(&version) {
            let head = head();
            self.hashes.insert(head.offset, head.hash);
        }
        Some(number)
    }

    pub(crate) fn remember_hash(&mut self, version: Offset, hash: Hash) {
        self.hashes.insert(version, hash);
    }

    /// Has all blocks written again if a user was erased since they were.
    pub(crate) fn note_erasures(&mut self, erasures: usize) {
        if self.period.erasures != erasures {
            self.period.erasures = erasures;
            self.blocks.iter_mut().for_each(|block| block.revision += 1);
        }
    }

    pub(crate) fn changed_blocks(&self) -> impl Iterator<Item = usize> {
        let changed =
            self.blocks.iter().enumerate().filter(|(_, block)| block.revision > block.written_revision);
        changed.map(|(number, _)| number)
    }

    pub(crate) fn copy(&self, number: usize) -> Option<BlockCopy> {
        let block = self.blocks.get(number)?;
        let rows = self.rows.get_range(block.rows.clone())?.iter().map(|(key, counter)| RowCopy {
            key: key.clone(),
            tally: counter.tally,
            hash: self.hashes.get(&counter.tally.version).copied(),
            is_changed: counter.tally.count > counter.written_count,
        });
        Some(BlockCopy {
            number,
            revision: block.revision,
            first_row: block.rows.start,
            rows: rows.collect(),
        })
    }

    pub(crate) fn mark_written(&mut self, copy: &BlockCopy, bytes: usize) {
        let Some(block) = self.blocks.get_mut(copy.number) else { return };
        block.written_revision = copy.revision;
        block.written_bytes = bytes;
        let counters =
            self.rows.get_range_mut(block.rows.clone()).into_iter().flat_map(|rows| rows.values_mut());
        for (counter, row) in counters.zip(&copy.rows) {
            counter.written_count = row.tally.count;
        }
    }

    pub(crate) fn written_bytes(&self) -> u64 {
        self.blocks.iter().map(|block| block.written_bytes as u64).sum()
    }
}

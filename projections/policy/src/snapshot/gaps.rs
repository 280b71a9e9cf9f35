//! What a snapshot keeps of deleted objects and ended grants: the gaps among the indexes, and the objects' ids.

use super::{
    DUPLICATE_ID,
    blocks::{BlockReader, BlockWriter, decode, take_bytes},
};
use crate::{
    SnapshotError,
    containers::{index::ITEMS_MAX, intern::Interner, persistent_set::PersistentSet, sparse_vec::Builder},
};
use serde::{Deserialize, Serialize};
use std::ops::Range;

const ID_BYTES: usize = size_of::<u128>();

/// The indexes of the existing items of one kind.
#[derive(Serialize, Deserialize)]
pub(super) struct Indexes {
    runs: Vec<Range<u32>>,
    /// The index of the next item.
    end: u32,
}

impl Indexes {
    pub(super) fn of(ids: &Interner) -> Self {
        let mut runs = Vec::<Range<u32>>::new();
        for index in ids.indexes_from(0) {
            match runs.last_mut() {
                Some(run) if run.end == index => run.end += 1,
                Some(_) | None => runs.push(index..index + 1),
            }
        }
        Self { runs, end: ids.len() as u32 }
    }

    pub(super) fn read(blocks: &mut BlockReader<'_>) -> Result<Self, SnapshotError> {
        let indexes: Self = decode(&blocks.bytes()?)?;
        let bounds = indexes.runs.iter().flat_map(|run| [run.start, run.end]);
        if !bounds.chain([indexes.end, ITEMS_MAX as u32]).is_sorted() {
            return Err(SnapshotError::Contradiction("the indexes are not in order"));
        }
        Ok(indexes)
    }

    /// Returns a builder that puts records at these indexes.
    pub(super) fn builder<T: Clone + Default, const N: usize>(
        &self,
    ) -> Builder<T, impl Iterator<Item = u32>, N> {
        Builder::new(self.runs.iter().cloned().flatten(), self.end as usize)
    }
}

/// Writes each id as its distance from the previous id: a length, and that many bytes. Ids begin with their time, so
/// the distance is shorter than the id.
pub(super) fn write_deleted_ids(
    blocks: &mut BlockWriter<'_>,
    ids: &PersistentSet<u128>,
) -> Result<(), SnapshotError> {
    let previous_ids = std::iter::once(0).chain(ids.iter());
    let distances = ids.iter().zip(previous_ids).map(|(id, previous)| id - previous);
    blocks.list_with(distances, |distance: &u128, bytes| {
        let length = ID_BYTES - distance.leading_zeros() as usize / 8;
        bytes.push(length as u8);
        bytes.extend(distance.to_le_bytes().into_iter().take(length));
    })
}

pub(super) fn read_deleted_ids(blocks: &mut BlockReader<'_>) -> Result<PersistentSet<u128>, SnapshotError> {
    let mut ids = PersistentSet::default();
    let mut id = 0_u128;
    let mut are_distinct = true;
    blocks.list_with(take_distance, |distances| {
        for distance in distances {
            id = id.wrapping_add(*distance);
            are_distinct &= ids.insert(id);
        }
    })?;
    if are_distinct { Ok(ids) } else { Err(DUPLICATE_ID) }
}

fn take_distance(bytes: &mut &[u8]) -> Option<u128> {
    let [length] = take_bytes::<1>(bytes)?;
    let (stored, rest) = bytes.split_at_checked(usize::from(length))?;
    *bytes = rest;
    let mut distance = [0; ID_BYTES];
    distance.get_mut(..stored.len())?.copy_from_slice(stored);
    Some(u128::from_le_bytes(distance))
}

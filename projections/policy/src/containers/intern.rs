//! Maps ids to dense indexes and back.
//!
//! The map is a hash table that grows one bucket at a time (linear hashing) over a paged vector. So neither a clone nor
//! growth at a million ids causes a pause. Ids are UUIDs that the server generates: no client can make them collide, so
//! a fast fixed hash is enough. Names that users choose are kept in ordered maps instead.

use super::{index::ITEMS_MAX, persistent_vec::PersistentVec, sparse_vec::SparseVec};
use std::{
    hint::{black_box, select_unpredictable},
    sync::Arc,
};
use uuid::Uuid;

/// The average number of entries a bucket may hold before another bucket is added.
const IDS_PER_BUCKET_MAX: usize = 3;
/// A table with more buckets than this for each id is built again, which frees its memory after many removals.
const BUCKETS_PER_ID_MAX: usize = 4;
const SLOTS: usize = 7;
/// The hash in a free slot. No id has it.
const FREE: u32 = 0;

/// Ids in order of their indexes.
pub(crate) type Ids = SparseVec<Uuid, 255>;

/// The ids of one kind.
#[derive(Debug, Clone, Default)]
pub(crate) struct Interner {
    ids: Ids,
    buckets: PersistentVec<Bucket, 62>,
    layout: Layout,
}

/// The hashes and indexes of some ids, in one cache line.
#[derive(Debug, Clone, Default)]
#[repr(align(64))]
struct Bucket {
    hashes: [u32; SLOTS],
    indexes: [u32; SLOTS],
    /// The hashes and indexes for which there was no free slot.
    overflow: Option<Arc<Vec<(u32, u32)>>>,
}

impl Bucket {
    /// Returns the index in a slot with this hash, or any number if there is none. It takes no branch, so the processor
    /// goes on with other work while the bucket is loaded.
    #[inline]
    fn likely_index(&self, hash: u32) -> u32 {
        let slots = self.hashes.iter().zip(&self.indexes);
        slots.fold(0, |found, (other, index)| select_unpredictable(*other == hash, *index, found))
    }

    /// Returns the hash and the index of every slot, also of free ones, and of the overflow.
    #[inline]
    fn slots(&self) -> impl Iterator<Item = (u32, u32)> {
        let overflow = self.overflow.as_deref().map_or(&[][..], Vec::as_slice);
        self.hashes.iter().copied().zip(self.indexes.iter().copied()).chain(overflow.iter().copied())
    }

    #[inline]
    fn find(&self, id: Uuid, ids: &Ids) -> Option<u32> {
        let hash = hash(id);
        if !self.hashes.contains(&hash) && self.overflow.is_none() {
            return None;
        }
        let found =
            self.slots().find(|(other, index)| *other == hash && ids.get(*index as usize) == Some(&id));
        found.map(|(_, index)| index)
    }

    #[inline]
    fn push(&mut self, hash: u32, index: u32) {
        let used = self.hashes.iter().filter(|other| **other != FREE).count();
        match self.hashes.get_mut(used).zip(self.indexes.get_mut(used)) {
            Some((free_hash, free_index)) => (*free_hash, *free_index) = (hash, index),
            None => Arc::make_mut(self.overflow.get_or_insert_default()).push((hash, index)),
        }
    }

    fn remove(&mut self, removed: u32) {
        let old = std::mem::take(self);
        for (hash, index) in old.slots().filter(|(hash, index)| *hash != FREE && *index != removed) {
            self.push(hash, index);
        }
    }
}

#[inline]
fn hash(id: Uuid) -> u32 {
    let (high, low) = id.as_u64_pair();
    // XOR both halves of the 128-bit product. With only one half, sequential ids would cluster in a few buckets.
    let product = u128::from(high.rotate_left(26) ^ low) * 0x9E37_79B9_7F4A_7C15;
    ((product >> 64) as u32 ^ product as u32).max(FREE + 1)
}

/// How hashes are spread over a number of buckets.
#[derive(Debug, Clone, Copy, Default)]
struct Layout {
    count: usize,
    mask: usize,
}

impl Layout {
    const fn of(count: usize) -> Self {
        Self { count, mask: count.next_power_of_two() - 1 }
    }

    #[inline]
    fn bucket_of(self, hash: u32) -> usize {
        let slot = hash as usize & self.mask;
        select_unpredictable(slot < self.count, slot, slot & (self.mask >> 1))
    }
}

/// A look-up that has asked for the id's bucket. In a large table that takes as long as hundreds of instructions, so
/// what the caller does before it finishes the look-up costs nearly nothing.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Lookup<'a> {
    interner: &'a Interner,
    id: Uuid,
    likely_index: u32,
}

impl Lookup<'_> {
    /// Returns the index of the id.
    #[inline(always)]
    pub(crate) fn finish(self) -> Option<u32> {
        let Self { interner, id, likely_index } = self;
        // A removed id may read as the nil id, so only a search can find the nil id.
        if interner.ids.get(likely_index as usize) == Some(&id) && !id.is_nil() {
            Some(likely_index)
        } else {
            interner.search(id)
        }
    }
}

impl Interner {
    /// Returns how many ids were ever interned.
    pub(crate) const fn len(&self) -> usize {
        self.ids.end()
    }

    /// Returns how many ids have not been removed.
    pub(crate) const fn count(&self) -> usize {
        self.ids.count()
    }

    /// Returns the indexes of the remaining ids from `first` on, in order.
    pub(crate) fn indexes_from(&self, first: u32) -> impl Iterator<Item = u32> {
        self.ids.indexes_from(first as usize).map(|index| index as u32)
    }

    /// Returns the id at an index; the nil id if there is none, or if the id was removed.
    #[inline]
    pub(crate) fn id(&self, index: u32) -> Uuid {
        self.ids.get(index as usize).copied().unwrap_or_default()
    }

    /// Returns the remaining ids, in the order of their indexes.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Uuid> {
        self.ids.iter()
    }

    /// Returns the index of an id.
    #[inline]
    pub(crate) fn get(&self, id: Uuid) -> Option<u32> {
        self.look_up(id).finish()
    }

    /// Begins to look for the index of an id.
    #[inline(always)]
    pub(crate) fn look_up(&self, id: Uuid) -> Lookup<'_> {
        let hash = hash(id);
        let bucket = self.buckets.get(self.layout.bucket_of(hash));
        Lookup { interner: self, id, likely_index: bucket.map_or(0, |bucket| bucket.likely_index(hash)) }
    }

    /// Looks for an id that is unknown, is in the overflow, or shares its hash with another.
    #[cold]
    fn search(&self, id: Uuid) -> Option<u32> {
        self.buckets.get(self.layout.bucket_of(hash(id)))?.find(id, &self.ids)
    }

    /// Starts to load what finding or interning an id needs, without waiting for it.
    #[inline]
    pub(crate) fn preload(&self, id: Uuid) {
        let bucket = self.layout.bucket_of(hash(id));
        self.buckets.preload_count(bucket);
        black_box(self.buckets.get(bucket).map(|bucket| bucket.hashes.first().copied()));
    }

    /// Interns an id. Returns `None` if it is interned already or the table is full.
    pub(crate) fn insert(&mut self, id: Uuid) -> Option<u32> {
        if self.len() >= ITEMS_MAX {
            return None;
        }
        if self.count() >= self.buckets.len() * IDS_PER_BUCKET_MAX {
            self.add_bucket();
        }
        let hash = hash(id);
        let bucket = self.buckets.get_mut(self.layout.bucket_of(hash))?;
        if bucket.find(id, &self.ids).is_some() {
            return None;
        }
        let index = self.ids.push(id) as u32;
        bucket.push(hash, index);
        Some(index)
    }

    /// Forgets the id at an index. The index is never used again.
    pub(crate) fn remove(&mut self, index: u32) {
        let hash = hash(self.id(index));
        if let Some(bucket) = self.buckets.get_mut(self.layout.bucket_of(hash)) {
            bucket.remove(index);
        }
        self.ids.remove(index as usize);
        if self.buckets.len() > (self.count() + 1) * BUCKETS_PER_ID_MAX
            && let Some(smaller) = Self::from_ids(self.ids.clone())
        {
            *self = smaller;
        }
    }

    /// Interns a list of ids at once. Returns `None` if an id occurs twice or there are too many.
    pub(crate) fn from_ids(ids: Ids) -> Option<Self> {
        if ids.end() > ITEMS_MAX {
            return None;
        }
        let count = ids.count().div_ceil(IDS_PER_BUCKET_MAX);
        let mut buckets: PersistentVec<Bucket, _> = (0..count).map(|_| Bucket::default()).collect();
        let layout = Layout::of(count);
        let mut unshared = buckets.unshare();
        for (index, id) in ids.entries() {
            let hash = hash(*id);
            let bucket = unshared.get_mut(layout.bucket_of(hash))?;
            if bucket.find(*id, &ids).is_some() {
                return None;
            }
            bucket.push(hash, index);
        }
        Some(Self { ids, buckets, layout })
    }

    /// Adds a bucket and moves the ids that belong there from the one bucket that may hold them.
    fn add_bucket(&mut self) {
        let new = self.buckets.len();
        self.layout = Layout::of(new + 1);
        let mut moved = Bucket::default();
        if let Some(kept) = new.checked_ilog2().and_then(|bit| self.buckets.get_mut(new ^ (1 << bit))) {
            let old = std::mem::take(kept);
            for (hash, index) in old.slots().filter(|(hash, _)| *hash != FREE) {
                let bucket = if self.layout.bucket_of(hash) == new { &mut moved } else { &mut *kept };
                bucket.push(hash, index);
            }
        }
        self.buckets.push(moved);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    impl FromIterator<Uuid> for Ids {
        fn from_iter<I: IntoIterator<Item = Uuid>>(values: I) -> Self {
            let mut ids = Self::default();
            for id in values {
                ids.push(id);
            }
            ids
        }
    }

    #[test]
    fn removed_ids_are_unknown_and_free_their_buckets() {
        let id = |index: u32| Uuid::from_u128(u128::from(index) + 1);
        let mut interner = Interner::from_ids((0..10_000).map(id).collect()).unwrap();
        interner.remove(0);
        assert_eq!(interner.get(Uuid::nil()), None);
        (1..10_000).filter(|index| index % 100 != 7).for_each(|index| interner.remove(index));
        for index in 0..10_000 {
            assert_eq!(interner.get(id(index)), (index % 100 == 7).then_some(index));
        }
        assert!(interner.buckets.len() <= 101 * BUCKETS_PER_ID_MAX);
        assert_eq!(interner.insert(id(10_000)), Some(10_000));
    }

    #[test]
    fn ids_with_the_same_hash_are_told_apart() {
        let colliding = |number: u64| Uuid::from_u64_pair(number, number.rotate_left(26));
        let mut interner = Interner::default();
        for number in 0..20 {
            assert_eq!(hash(colliding(number)), hash(colliding(0)));
            assert_eq!(interner.insert(colliding(number)), Some(number as u32));
        }
        let at_once = Interner::from_ids((0..20).map(colliding).collect()).unwrap();
        for mut interner in [interner, at_once] {
            for number in 0..20 {
                assert_eq!(interner.get(colliding(number)), Some(number as u32));
                assert_eq!(interner.insert(colliding(number)), None);
            }
            assert_eq!(interner.get(colliding(20)), None);
        }
    }

    #[test]
    fn consecutive_ids_rarely_overflow_their_buckets() {
        let first = 0x019b_7600_0000_7004_8000_0000_0000_0000;
        let interner = Interner::from_ids((first..first + 100_000).map(Uuid::from_u128).collect()).unwrap();
        let overflowing: usize = interner.buckets.iter().map(|bucket| bucket.slots().count() - SLOTS).sum();
        assert!(overflowing < 2_000, "{overflowing} ids");
    }

    #[test]
    fn interned_ids_are_found_and_others_are_not() {
        // Test three patterns of ids: consecutive, consecutive in the UUID's upper half, and scattered.
        let kinds: [fn(u128) -> u128; 3] =
            [|n| n, |n| n << 64, |n| n.wrapping_mul(0x2545_F491_4F6C_DD1D_9E37_79B9_7F4A_7C15)];
        for kind in kinds {
            let mut interner = Interner::default();
            let mut at_once =
                Interner::from_ids((1..=5_000).map(|number| Uuid::from_u128(kind(number))).collect())
                    .unwrap();
            for number in 1..=5_000 {
                assert_eq!(at_once.get(Uuid::from_u128(kind(number))), Some(number as u32 - 1));
            }
            assert_eq!(at_once.insert(Uuid::from_u128(kind(5_001))), Some(5_000));
            assert_eq!(at_once.get(Uuid::from_u128(kind(4_999))), Some(4_998));
            assert!(Interner::from_ids([Uuid::from_u128(kind(1)); 2].into_iter().collect()).is_none());
            for number in 1..=20_000 {
                let id = Uuid::from_u128(kind(number));
                assert_eq!(interner.get(id), None);
                assert_eq!(interner.insert(id), Some(number as u32 - 1));
                assert_eq!(interner.insert(id), None);
            }
            for number in 1..=20_000 {
                let id = Uuid::from_u128(kind(number));
                assert_eq!(interner.get(id).map(|index| interner.id(index)), Some(id));
            }
            let longest = interner.buckets.iter().map(|bucket| bucket.slots().count()).max().unwrap();
            assert!(longest <= 24, "a bucket of {longest}");
        }
    }
}

//! Tells which objects may have a text in their name or external id, by the text's trigrams: its runs of three bytes.
//!
//! The objects are indexed in blocks, each when it is first searched. So a policy that is never searched pays next to
//! nothing, and any other 32 to 64 bytes for each existing object. Versions of a policy share the blocks in which no
//! name differs.

use crate::containers::{index::ObjectIx, persistent_vec::PersistentVec};
use charter_events::unicode::search_key;
use std::sync::{Arc, OnceLock};

/// The index knows nothing about a shorter text.
pub const INDEXED_TEXT_BYTES_MIN: usize = 3;
pub(crate) const BLOCK_OBJECTS: usize = 512;
const WORD_BITS: usize = 64;
/// One for each value of [`bucket_of`].
const BUCKETS: usize = 256;

/// A set of the places in one block.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Places([u64; BLOCK_OBJECTS / WORD_BITS]);

impl Places {
    pub(crate) const ALL: Self = Self([u64::MAX; BLOCK_OBJECTS / WORD_BITS]);

    pub(crate) fn of(places: impl Iterator<Item = usize>) -> Self {
        let mut set = Self::default();
        places.for_each(|place| set.insert(place));
        set
    }

    pub(crate) fn intersection(mut self, other: Self) -> Self {
        self.0.iter_mut().zip(other.0).for_each(|(word, other)| *word &= other);
        self
    }

    pub(crate) fn union(mut self, other: Self) -> Self {
        self.0.iter_mut().zip(other.0).for_each(|(word, other)| *word |= other);
        self
    }

    pub(crate) fn in_order(self) -> impl Iterator<Item = usize> {
        let words = self.0.into_iter().enumerate().filter(|(_, word)| *word != 0);
        words.flat_map(|(index, word)| {
            (0..WORD_BITS).filter(move |bit| (word >> bit) & 1 == 1).map(move |bit| index * WORD_BITS + bit)
        })
    }

    fn insert(&mut self, place: usize) {
        if let Some(word) = self.0.get_mut(place / WORD_BITS) {
            *word |= 1 << (place % WORD_BITS);
        }
    }
}

/// The buckets of the trigrams of some texts.
#[derive(Debug, Clone, Copy, Default)]
struct Buckets([u64; BUCKETS / WORD_BITS]);

impl Buckets {
    fn of(buckets: impl Iterator<Item = usize>) -> Self {
        let mut set = Self::default();
        set.extend(buckets);
        set
    }

    fn extend(&mut self, buckets: impl Iterator<Item = usize>) {
        for bucket in buckets {
            if let Some(word) = self.0.get_mut(bucket / WORD_BITS) {
                *word |= 1 << (bucket % WORD_BITS);
            }
        }
    }

    fn includes(self, other: Self) -> bool {
        self.0.into_iter().zip(other.0).all(|(word, other)| word & other == other)
    }
}

#[derive(Debug)]
enum Trigrams {
    /// For each bucket, the objects with a trigram in it. Its size does not depend on the number of objects.
    ByBucket(Vec<Places>),
    /// The place and the buckets of each object, for a block in which most objects were deleted.
    ByObject(Vec<(usize, Buckets)>),
}

/// The index of consecutive objects.
#[derive(Debug)]
pub(crate) struct Block {
    trigrams: Trigrams,
    pub(crate) existing: Places,
    pub(crate) folders: Places,
}

impl Block {
    /// Returns a block without texts, for the objects on these places.
    pub(crate) fn new(existing: Places) -> Self {
        let objects = existing.in_order().count();
        let trigrams = if objects < BLOCK_OBJECTS / 2 {
            Trigrams::ByObject(Vec::with_capacity(objects))
        } else {
            Trigrams::ByBucket(vec![Places::default(); BUCKETS])
        };
        Self { trigrams, existing, folders: Places::default() }
    }

    pub(crate) fn add_folder(&mut self, place: usize) {
        self.folders.insert(place);
    }

    /// Adds a text in both forms that the tables search. The texts of one object must follow each other.
    pub(crate) fn add_text(&mut self, place: usize, text: &str) {
        let with_accents = if text.is_ascii() { String::new() } else { text.to_lowercase() };
        let key = search_key(text);
        let buckets = buckets_of(&key).chain(buckets_of(&with_accents));
        match &mut self.trigrams {
            Trigrams::ByBucket(all) => {
                for bucket in buckets {
                    if let Some(places) = all.get_mut(bucket) {
                        places.insert(place);
                    }
                }
            }
            Trigrams::ByObject(objects) => match objects.last_mut() {
                Some((last, known)) if *last == place => known.extend(buckets),
                Some(_) | None => objects.push((place, Buckets::of(buckets))),
            },
        }
    }

    /// Returns all objects that contain a search key, and a few others.
    pub(crate) fn candidates(&self, key: &str) -> Places {
        match &self.trigrams {
            Trigrams::ByBucket(all) => {
                let of_trigrams = buckets_of(key).filter_map(|bucket| all.get(bucket));
                of_trigrams.copied().fold(Places::ALL, Places::intersection)
            }
            Trigrams::ByObject(objects) => {
                let wanted = Buckets::of(buckets_of(key));
                let fitting = objects.iter().filter(|(_, buckets)| buckets.includes(wanted));
                Places::of(fitting.map(|(place, _)| *place))
            }
        }
    }
}

fn buckets_of(text: &str) -> impl Iterator<Item = usize> {
    text.as_bytes().windows(INDEXED_TEXT_BYTES_MIN).map(bucket_of)
}

fn bucket_of(trigram: &[u8]) -> usize {
    let packed = trigram.iter().fold(0_u32, |packed, byte| (packed << 8) | u32::from(*byte));
    (packed.wrapping_mul(0x9E37_79B9) >> 24) as usize
}

/// The full blocks. The objects after them are few, and change with every new one.
#[derive(Debug, Clone, Default)]
pub(crate) struct NameIndex {
    blocks: PersistentVec<Arc<OnceLock<Box<Block>>>, 30>,
}

impl NameIndex {
    pub(crate) fn grow_to(&mut self, objects: usize) {
        while self.blocks.len() < objects / BLOCK_OBJECTS {
            self.blocks.push(Arc::default());
        }
    }

    /// Has to follow every change of an object's name or external id, and its deletion: a block that is built without
    /// the object must not serve the versions that have it.
    pub(crate) fn forget(&mut self, object: ObjectIx) {
        if let Some(block) = self.blocks.get_mut(object.as_usize() / BLOCK_OBJECTS) {
            *block = Arc::default();
        }
    }

    /// Returns a block, unless it is not full yet.
    pub(crate) fn block(&self, number: usize, build: impl FnOnce() -> Block) -> Option<&Block> {
        Some(self.blocks.get(number)?.get_or_init(|| Box::new(build())).as_ref())
    }
}

//! The places of one page that hold an entry.

const WORD_BITS: usize = 64;
pub(super) const PLACES_MAX: usize = 256;

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Places([u64; PLACES_MAX / WORD_BITS]);

impl Places {
    #[inline]
    pub(super) fn contains(&self, place: usize) -> bool {
        self.0.get(place / WORD_BITS).is_some_and(|word| (word >> (place % WORD_BITS)) & 1 == 1)
    }

    #[inline]
    pub(super) fn insert(&mut self, place: usize) {
        if let Some(word) = self.0.get_mut(place / WORD_BITS) {
            *word |= 1 << (place % WORD_BITS);
        }
    }

    pub(super) fn remove(&mut self, place: usize) {
        if let Some(word) = self.0.get_mut(place / WORD_BITS) {
            *word &= !(1 << (place % WORD_BITS));
        }
    }

    pub(super) fn len(&self) -> usize {
        count_bits(&self.0)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.iter().all(|word| *word == 0)
    }

    /// Returns how many places of the set precede a place; `None` if the set lacks the place.
    #[inline]
    pub(super) fn rank(&self, place: usize) -> Option<usize> {
        let (word, earlier_words) = self.0.get(..=place / WORD_BITS)?.split_last()?;
        let bit = 1_u64 << (place % WORD_BITS);
        (word & bit != 0).then(|| count_bits(earlier_words) + (word & (bit - 1)).count_ones() as usize)
    }

    pub(super) fn union(mut self, other: Self) -> Self {
        self.0.iter_mut().zip(other.0).for_each(|(word, other)| *word |= other);
        self
    }

    pub(super) fn in_order(mut self) -> impl Iterator<Item = usize> {
        std::iter::from_fn(move || {
            let (number, word) = self.0.iter_mut().enumerate().find(|(_, word)| **word != 0)?;
            let lowest = word.trailing_zeros() as usize;
            *word &= *word - 1;
            Some(number * WORD_BITS + lowest)
        })
    }
}

#[inline]
fn count_bits(words: &[u64]) -> usize {
    words.iter().map(|word| word.count_ones() as usize).sum()
}

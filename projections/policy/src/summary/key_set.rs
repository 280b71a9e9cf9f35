//! A set of permission keys, one bit for each.

use crate::containers::index::KeyIx;
use smallvec::SmallVec;

/// The last word is never zero, so equal sets are equal values.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct KeySet(SmallVec<[u64; 4]>);

impl KeySet {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn contains(&self, key: KeyIx) -> bool {
        self.0.get(key.as_usize() / 64).is_some_and(|word| word >> (key.0 % 64) & 1 == 1)
    }

    pub(super) fn overlaps(&self, other: &Self) -> bool {
        self.0.iter().zip(&other.0).any(|(own, others)| own & others != 0)
    }

    pub(super) fn add(&mut self, other: &Self) {
        if self.0.len() < other.0.len() {
            self.0.resize(other.0.len(), 0);
        }
        for (own, others) in self.0.iter_mut().zip(&other.0) {
            *own |= others;
        }
    }

    pub(super) fn intersection(&self, other: &Self) -> Self {
        Self(self.0.iter().zip(&other.0).map(|(own, others)| own & others).collect()).trimmed()
    }

    pub(super) fn without(&self, other: &Self) -> Self {
        let others = other.0.iter().copied().chain(std::iter::repeat(0));
        Self(self.0.iter().zip(others).map(|(own, others)| own & !others).collect()).trimmed()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = KeyIx> {
        (0_u32..).zip(&self.0).flat_map(|(index, word)| {
            let remaining = std::iter::successors(Some(*word), |bits| Some(bits & bits.wrapping_sub(1)));
            remaining.take_while(|bits| *bits != 0).map(move |bits| KeyIx(index * 64 + bits.trailing_zeros()))
        })
    }

    fn trimmed(mut self) -> Self {
        while self.0.last() == Some(&0) {
            self.0.pop();
        }
        self
    }
}

impl FromIterator<KeyIx> for KeySet {
    fn from_iter<I: IntoIterator<Item = KeyIx>>(keys: I) -> Self {
        let mut set = Self::default();
        for key in keys {
            let index = key.as_usize() / 64;
            if set.0.len() <= index {
                set.0.resize(index + 1, 0);
            }
            if let Some(word) = set.0.get_mut(index) {
                *word |= 1 << (key.0 % 64);
            }
        }
        set
    }
}

/// Splits each part into the keys that are in a set and those that are not.
pub(super) fn split(parts: &mut Vec<KeySet>, by: &KeySet) {
    let mut outside = Vec::new();
    for part in parts.iter_mut().filter(|part| part.overlaps(by)) {
        let rest = part.without(by);
        if !rest.is_empty() {
            *part = part.intersection(by);
            outside.push(rest);
        }
    }
    parts.append(&mut outside);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(keys: &[u32]) -> KeySet {
        keys.iter().copied().map(KeyIx).collect()
    }

    #[test]
    fn sets_of_different_lengths_compare_by_their_keys() {
        let long = set(&[0, 63, 64, 700]);
        assert_eq!(long.iter().map(|key| key.0).collect::<Vec<_>>(), [0, 63, 64, 700]);
        assert_eq!(long.without(&set(&[64, 700])), set(&[0, 63]));
        assert_eq!(long.intersection(&set(&[63, 699])), set(&[63]));
        assert!(long.without(&long).is_empty() && !long.overlaps(&set(&[1, 701])));
        let mut parts = vec![long];
        split(&mut parts, &set(&[0, 700]));
        assert_eq!(parts, [set(&[0, 700]), set(&[63, 64])]);
    }
}

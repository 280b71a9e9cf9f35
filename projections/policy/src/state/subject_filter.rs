//! A Bloom filter of a user and their groups. Most entries on a chain are addressed to others, and it dismisses nearly
//! all of them without a search through the groups.

use crate::containers::index::{GroupIx, SubjectIx, UserIx};

/// Two words, in each of which every subject has set one bit.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct SubjectFilter(u64, u64);

/// Returns the bit of a subject in each word.
#[inline]
const fn bits(subject: SubjectIx) -> (u32, u32) {
    let mixed = subject.0.wrapping_mul(0x9E37_79B9);
    (mixed >> 26, subject.0 % 64)
}

impl SubjectFilter {
    pub(crate) fn of(user: UserIx, groups: &[GroupIx]) -> Self {
        let mut filter = Self::default();
        filter.insert(SubjectIx::user(user));
        groups.iter().for_each(|group| filter.insert(SubjectIx::group(*group)));
        filter
    }

    pub(crate) const fn insert(&mut self, subject: SubjectIx) {
        let (first, second) = bits(subject);
        self.0 |= 1 << first;
        self.1 |= 1 << second;
    }

    /// Returns `true` for every subject that was inserted, and for a few others.
    #[inline]
    pub(crate) const fn may_contain(self, subject: SubjectIx) -> bool {
        let (first, second) = bits(subject);
        (self.0 >> first) & (self.1 >> second) & 1 == 1
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filter_passes_its_subjects_and_few_others() {
        let groups = [3, 64, 700, 701, 9_000].map(GroupIx);
        let filter = SubjectFilter::of(UserIx(42), &groups);
        assert!(filter.may_contain(SubjectIx::user(UserIx(42))));
        assert!(groups.iter().all(|group| filter.may_contain(SubjectIx::group(*group))));
        let all = (0..10_000).flat_map(|ix| [SubjectIx::user(UserIx(ix)), SubjectIx::group(GroupIx(ix))]);
        assert!(all.filter(|subject| filter.may_contain(*subject)).count() < 400);
    }
}

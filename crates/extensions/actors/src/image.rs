//! A database as a snapshot and the pages that differ from it, so that a small change is a small upload. It is pure.

use bytes::Bytes;
use std::collections::BTreeMap;

pub(crate) const PAGE_BYTES: usize = 4_096;
pub(crate) const DATABASE_BYTES_MAX: usize = 32 << 20;
/// Below this, a second object costs more than the bytes that it saves.
const CHANGED_BYTES_MIN: usize = 64 * 1024;

#[derive(Clone, Default)]
pub(crate) struct Image {
    pub(crate) snapshot: Bytes,
    /// Whether the bucket does not have this snapshot yet.
    pub(crate) is_snapshot_new: bool,
    pub(crate) page_count: usize,
    /// The pages that differ from the snapshot, by their index.
    pub(crate) pages: BTreeMap<usize, Bytes>,
}

impl Image {
    fn page(&self, index: usize) -> Option<&[u8]> {
        self.pages.get(&index).map(AsRef::as_ref).or_else(|| self.snapshot.chunks(PAGE_BYTES).nth(index))
    }

    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        (0..self.page_count).filter_map(|index| self.page(index)).collect::<Vec<_>>().concat()
    }

    /// Returns the image of a later state of the database, unless that is the same.
    pub(crate) fn updated_to(&self, database: &[u8]) -> Option<Self> {
        let page_count = database.len() / PAGE_BYTES;
        let differs =
            |(index, page): &(usize, &[u8])| self.snapshot.chunks(PAGE_BYTES).nth(*index) != Some(page);
        let changed: Vec<_> = database.chunks(PAGE_BYTES).enumerate().filter(differs).collect();
        let known = self.pages.iter().map(|(index, page)| (*index, page.as_ref()));
        if page_count == self.page_count && changed.iter().copied().eq(known) {
            return None;
        }
        // Every write uploads all changed pages. If each adds one, this bound makes the uploads smallest on average.
        let changed_bytes_max =
            (2 * database.len() as u64 * PAGE_BYTES as u64).isqrt().max(CHANGED_BYTES_MIN as u64);
        if (changed.len() * PAGE_BYTES) as u64 > changed_bytes_max {
            let snapshot = Bytes::copy_from_slice(database);
            return Some(Self { snapshot, is_snapshot_new: true, page_count, pages: BTreeMap::new() });
        }
        let pages = changed.into_iter().map(|(index, page)| (index, Bytes::copy_from_slice(page))).collect();
        Some(Self { snapshot: self.snapshot.clone(), is_snapshot_new: false, page_count, pages })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #![proptest_config(ProptestConfig {
            cases: 64,
            rng_seed: proptest::test_runner::RngSeed::Fixed(20),
            failure_persistence: None,
            ..ProptestConfig::default()
        })]

        /// Each state is a list of pages, and each page is filled with one byte.
        #[test]
        fn image_gives_back_every_state(states in prop::collection::vec(prop::collection::vec(0..2_u8, 0..40), 1..8)) {
            let mut image = Image::default();
            let mut before = Vec::new();
            for state in states {
                let database = state.iter().map(|byte| [*byte; PAGE_BYTES]).collect::<Vec<_>>().concat();
                let updated = image.updated_to(&database);
                prop_assert_eq!(updated.is_none(), database == before);
                image = updated.unwrap_or(image);
                prop_assert!(image.to_bytes() == database);
                prop_assert!(image.pages.len() * PAGE_BYTES <= CHANGED_BYTES_MIN);
                before = database;
            }
        }
    }
}

//! A persistent vector for frequently read arrays: root → middle → page, each behind an `Arc` and copied on write.
//!
//! A read takes three loads. The first write after a clone copies a page, a middle and the root: a few microseconds at
//! a million entries. While no clone shares them, writes are in place. Must not know what it holds.

use super::index::ITEMS_MAX;
use std::{hint::black_box, sync::Arc};

/// The number of pages in one middle. Copying it changes the reference count of each, and few of those are in a cache.
const MIDDLE: usize = 64;

type Page<T, const N: usize> = Arc<[T; N]>;
type Middle<T, const N: usize> = Arc<[Page<T, N>; MIDDLE]>;

/// A vector that is cheap to clone and cheap to change after a clone, in pages of `N` entries.
///
/// A page is allocated together with its reference counts, and allocators round sizes up. So a long vector has an `N`
/// that leaves room for the counts below a round size: 255 entries of 16 bytes take 4 KiB, but 256 take 5 KiB.
#[derive(Debug)]
pub(crate) struct PersistentVec<T, const N: usize> {
    root: Arc<[Middle<T, N>]>,
    len: usize,
}

impl<T, const N: usize> Clone for PersistentVec<T, N> {
    fn clone(&self) -> Self {
        Self { root: Arc::clone(&self.root), len: self.len }
    }
}

impl<T, const N: usize> Default for PersistentVec<T, N> {
    fn default() -> Self {
        Self { root: Arc::from(Vec::new()), len: 0 }
    }
}

impl<T, const N: usize> PersistentVec<T, N> {
    /// Returns the number of entries.
    pub(crate) const fn len(&self) -> usize {
        self.len
    }

    /// Returns the entry at an index.
    #[inline]
    #[expect(clippy::indexing_slicing, reason = "both remainders are below the arrays' constant lengths")]
    pub(crate) fn get(&self, index: usize) -> Option<&T> {
        if index >= self.len {
            return None;
        }
        // This modulo never changes the index, because no vector is longer than `ITEMS_MAX`. It tells the compiler that
        // the index is small, which halves the instructions for the divisions below.
        let index = index % ITEMS_MAX;
        let page = index / N;
        Some(&self.root.get(page / MIDDLE)?[page % MIDDLE][index % N])
    }

    /// Starts to load the reference count that a change of an entry checks, without waiting for it.
    #[inline]
    pub(crate) fn preload_count(&self, index: usize) {
        black_box(self.page(index).map(Arc::strong_count));
    }

    /// Returns the indexes at which the two vectors may differ: those on pages they do not share. A clone shares all
    /// pages with its origin except those written since.
    pub(crate) fn unshared_indexes<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = usize> + 'a {
        let len = self.len.max(other.len);
        let touched = (0..len.div_ceil(N)).filter(move |page| !self.shares(other, page * N));
        touched.flat_map(move |page| page * N..len.min((page + 1) * N))
    }

    /// Whether the entry at an index is on a page that both share.
    fn shares(&self, other: &Self, index: usize) -> bool {
        self.page(index).zip(other.page(index)).is_some_and(|(one, two)| Arc::ptr_eq(one, two))
    }

    fn page(&self, index: usize) -> Option<&Page<T, N>> {
        self.root.get(index / (N * MIDDLE))?.get(index / N % MIDDLE)
    }

    /// Returns all entries in order.
    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = &T> {
        (0..self.len.div_ceil(N)).flat_map(|page| {
            let first = page * N;
            self.page(first).and_then(|entries| entries.get(..N.min(self.len - first))).unwrap_or_default()
        })
    }
}

impl<T: Clone + Default, const N: usize> PersistentVec<T, N> {
    /// Returns a mutable entry, after copying what is shared on the way to it.
    #[inline]
    pub(crate) fn get_mut(&mut self, index: usize) -> Option<&mut T> {
        if index >= self.len {
            return None;
        }
        self.page_mut(index)?.get_mut(index % N)
    }

    #[inline]
    fn page_mut(&mut self, index: usize) -> Option<&mut [T; N]> {
        let middle = Arc::make_mut(&mut self.root).get_mut(index / (N * MIDDLE))?;
        if Arc::strong_count(middle) > 1 {
            preload_counts(middle);
        }
        Arc::make_mut(middle).get_mut(index / N % MIDDLE).map(Arc::make_mut)
    }

    /// Copies every page that is shared, for changes all over the vector.
    pub(crate) fn unshare(&mut self) -> UnsharedEntries<'_, T, N> {
        let len = self.len;
        let middles = Arc::make_mut(&mut self.root).iter_mut();
        let pages = middles.flat_map(|middle| Arc::make_mut(middle).iter_mut()).take(len.div_ceil(N));
        UnsharedEntries { pages: pages.map(Arc::make_mut).collect(), len }
    }

    /// Appends an entry and returns its index.
    pub(crate) fn push(&mut self, value: T) -> usize {
        let index = self.len;
        if index == self.root.len() * N * MIDDLE {
            let empty: Page<T, N> = Arc::new(std::array::from_fn(|_| T::default()));
            let middle: Middle<T, N> = Arc::new(std::array::from_fn(|_| Arc::clone(&empty)));
            self.root = self.root.iter().cloned().chain(std::iter::once(middle)).collect();
        }
        self.len += 1;
        if let Some(entry) = self.get_mut(index) {
            *entry = value;
        }
        index
    }
}

/// Loads the reference counts of all pages at once. The atomic operations of a copy would wait for one after the other.
#[cold]
fn preload_counts<T, const N: usize>(middle: &Middle<T, N>) {
    black_box(middle.iter().map(Arc::strong_count).max());
}

impl<T: Clone + Default, const N: usize> Extend<T> for PersistentVec<T, N> {
    fn extend<I: IntoIterator<Item = T>>(&mut self, values: I) {
        let mut values = values.into_iter().fuse();
        while let Some(first) = values.next() {
            let index = self.push(first);
            let mut added = 0;
            let rest_of_page = self.page_mut(index).and_then(|page| page.get_mut(index % N + 1..));
            for (entry, value) in rest_of_page.unwrap_or_default().iter_mut().zip(&mut values) {
                *entry = value;
                added += 1;
            }
            self.len += added;
        }
    }
}

impl<T: Clone + Default, const N: usize> FromIterator<T> for PersistentVec<T, N> {
    fn from_iter<I: IntoIterator<Item = T>>(values: I) -> Self {
        let mut all = Self::default();
        all.extend(values);
        all
    }
}

/// The entries of a vector that shares no page. Changing them takes no atomic operation, so the processor can wait for
/// the memory of many changes at once.
#[derive(Debug)]
pub(crate) struct UnsharedEntries<'a, T, const N: usize> {
    pages: Vec<&'a mut [T; N]>,
    len: usize,
}

impl<T, const N: usize> UnsharedEntries<'_, T, N> {
    /// Returns a mutable entry.
    #[inline]
    pub(crate) fn get_mut(&mut self, index: usize) -> Option<&mut T> {
        if index >= self.len {
            return None;
        }
        self.pages.get_mut(index / N)?.get_mut(index % N)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_are_returned_in_order_across_pages() {
        let mut paged = PersistentVec::<u32, 4>::default();
        let count = 4 * 128 * 3 + 5;
        for number in 0..count {
            assert_eq!(paged.push(number), number as usize);
        }
        assert_eq!(paged.len(), count as usize);
        let at_once = (0..count).collect::<PersistentVec<u32, 4>>();
        for mut paged in [paged, at_once] {
            assert!(paged.iter().copied().eq(0..count));
            assert!(paged.iter().rev().copied().eq((0..count).rev()));
            assert_eq!(paged.get(count as usize), None);
            assert_eq!(paged.push(count), count as usize);
            assert_eq!(paged.get(count as usize), Some(&count));
        }
        assert_eq!((0..0).collect::<PersistentVec<u32, 4>>().len(), 0);
    }

    #[test]
    fn unshared_indexes_are_those_of_changed_pages() {
        let mut paged = (0..1000).collect::<PersistentVec<u32, 4>>();
        let before = paged.clone();
        assert_eq!(paged.unshared_indexes(&before).count(), 0);
        *paged.get_mut(777).unwrap() = 0;
        paged.push(1000);
        let touched: Vec<usize> = before.unshared_indexes(&paged).collect();
        assert_eq!(touched, [776, 777, 778, 779, 1000]);
        assert!(paged.unshared_indexes(&before).eq(touched));
        let apart = (0..1000).collect::<PersistentVec<u32, 4>>();
        assert!(apart.unshared_indexes(&before).eq(0..1000));
    }

    #[test]
    fn clone_never_sees_changes_made_in_bulk() {
        let mut paged = (0..1001).collect::<PersistentVec<u32, 4>>();
        let before = paged.clone();
        paged.extend(1001..1010);
        let mut entries = paged.unshare();
        *entries.get_mut(777).unwrap() = 0;
        assert_eq!(entries.get_mut(1010), None);
        assert!(before.iter().copied().eq(0..1001));
        assert!(paged.iter().copied().eq((0..777).chain([0]).chain(778..1010)));
    }

    #[test]
    fn clone_never_sees_later_changes() {
        let mut paged = PersistentVec::<u32, 4>::default();
        (0..1000).for_each(|number| {
            paged.push(number);
        });
        let before = paged.clone();
        *paged.get_mut(777).unwrap() = 0;
        paged.push(1000);
        assert_eq!((before.get(777), before.get(1000)), (Some(&777), None));
        assert_eq!((paged.get(777), paged.get(1000)), (Some(&0), Some(&1000)));
    }
}

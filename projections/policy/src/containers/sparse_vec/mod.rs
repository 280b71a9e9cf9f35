//! A persistent vector that frees removed entries, while every other entry keeps its index.
//!
//! Its layout is that of a `PersistentVec`: root → middle → page. A page that has lost half of its entries is packed,
//! and a page or a middle without entries is freed. So memory and walks follow the remaining entries, however those are
//! scattered. Must not know what it holds.

mod middle;
mod places;
#[cfg(test)]
mod tests;

use super::index::ITEMS_MAX;
use middle::{Middle, PAGES, UnsharedPage};
use places::Places;
use std::sync::Arc;

/// A vector in pages of `N` indexes. Reading a removed entry gives `None` or the default value, so the default value
/// must stand for "absent". That saves each read a look at the page's places.
#[derive(Debug, Clone, Default)]
pub(crate) struct SparseVec<T, const N: usize> {
    root: Arc<[Option<Arc<Middle<T, N>>>]>,
    /// The index of the next entry. Its page is never packed.
    end: usize,
    count: usize,
}

impl<T: Clone + Default, const N: usize> SparseVec<T, N> {
    /// Returns how many entries were ever appended.
    pub(crate) const fn end(&self) -> usize {
        self.end
    }

    /// Returns how many entries remain.
    pub(crate) const fn count(&self) -> usize {
        self.count
    }

    #[inline]
    pub(crate) fn get(&self, index: usize) -> Option<&T> {
        if index >= self.end {
            return None;
        }
        // This modulo never changes the index. It tells the compiler that the index is small, which halves the
        // instructions for the divisions below.
        let index = index % ITEMS_MAX;
        let page = index / N;
        self.middle(page / PAGES)?.get(page % PAGES, index % N)
    }

    /// Returns a remaining entry, after copying what is shared on the way to it.
    #[inline]
    pub(crate) fn get_mut(&mut self, index: usize) -> Option<&mut T> {
        let page = index / N;
        if !self.places(page).contains(index % N) {
            return None;
        }
        self.middle_mut(page / PAGES).get_mut(page % PAGES, index % N)
    }

    /// Appends an entry and returns its index.
    pub(crate) fn push(&mut self, value: T) -> usize {
        let index = self.end;
        let page = index / N;
        self.middle_mut(page / PAGES).insert(page % PAGES, index % N, value);
        self.end += 1;
        self.count += 1;
        self.shrink(page);
        index
    }

    pub(crate) fn remove(&mut self, index: usize) {
        let page = index / N;
        if self.places(page).contains(index % N) {
            self.middle_mut(page / PAGES).remove(page % PAGES, index % N);
            self.count -= 1;
            self.shrink(page);
        }
    }

    /// Returns the indexes of the remaining entries from `first` on, in order.
    pub(crate) fn indexes_from(&self, first: usize) -> impl Iterator<Item = usize> {
        let middles =
            (first / N / PAGES..self.root.len()).filter(move |number| self.middle(*number).is_some());
        let pages = middles.flat_map(pages_of).filter(move |page| *page >= first / N);
        let indexes = pages.flat_map(move |page| Self::indexes_on(page, self.places(page)));
        indexes.skip_while(move |index| *index < first)
    }

    /// Returns the remaining entries with their indexes, in order.
    pub(crate) fn entries(&self) -> impl Iterator<Item = (u32, &T)> {
        self.indexes_from(0).filter_map(move |index| Some((index as u32, self.get(index)?)))
    }

    /// Returns the remaining entries in order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &T> {
        self.entries().map(|(_, value)| value)
    }

    /// Returns the indexes at which two vectors may differ: those of either vector's entries on the pages that the
    /// vectors do not share.
    pub(crate) fn unshared_indexes<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = usize> + 'a {
        let middles = (0..self.root.len().max(other.root.len())).filter(move |number| {
            self.middle(*number).map(std::ptr::from_ref) != other.middle(*number).map(std::ptr::from_ref)
        });
        let pages = middles.flat_map(pages_of).filter(move |page| {
            let both = self.middle(page / PAGES).zip(other.middle(page / PAGES));
            both.is_none_or(|(one, two)| !one.shares_page(two, page % PAGES))
        });
        pages.flat_map(move |page| Self::indexes_on(page, self.places(page).union(other.places(page))))
    }

    /// Copies every page that is shared, for changes all over the vector.
    pub(crate) fn unshare(&mut self) -> UnsharedEntries<'_, T, N> {
        let middles = Arc::make_mut(&mut self.root).iter_mut().map(|middle| match middle {
            Some(middle) => Arc::make_mut(middle).unshare(),
            None => Vec::new(),
        });
        UnsharedEntries { middles: middles.collect() }
    }

    fn indexes_on(page: usize, places: Places) -> impl Iterator<Item = usize> {
        places.in_order().map(move |place| page * N + place)
    }

    #[inline]
    fn places(&self, page: usize) -> Places {
        self.middle(page / PAGES).map_or_else(Places::default, |middle| middle.places(page % PAGES))
    }

    #[inline]
    fn middle(&self, number: usize) -> Option<&Middle<T, N>> {
        self.root.get(number)?.as_deref()
    }

    /// Returns a middle that no clone shares, and creates the middle if it is absent.
    #[inline]
    #[expect(clippy::indexing_slicing, reason = "the root has just been extended to this number")]
    fn middle_mut(&mut self, number: usize) -> &mut Middle<T, N> {
        if number >= self.root.len() {
            self.root = (0..=number).map(|other| self.root.get(other).cloned().flatten()).collect();
        }
        let middle = Arc::make_mut(&mut self.root)[number].get_or_insert_default();
        if Arc::strong_count(middle) > 1 {
            middle.preload_counts();
        }
        Arc::make_mut(middle)
    }

    /// Frees what a page and its middle no longer need, unless entries are still appended to the page.
    fn shrink(&mut self, page: usize) {
        if page == self.end / N {
            return;
        }
        let middle = self.middle_mut(page / PAGES);
        middle.shrink(page % PAGES);
        if middle.places(page % PAGES).is_empty()
            && middle.is_empty()
            && let Some(middle) = Arc::make_mut(&mut self.root).get_mut(page / PAGES)
        {
            *middle = None;
        }
    }
}

const fn pages_of(middle: usize) -> std::ops::Range<usize> {
    middle * PAGES..(middle + 1) * PAGES
}

/// Builds a vector page by page. It is given the indexes first, and then their entries.
pub(crate) struct Builder<T, I, const N: usize> {
    vector: SparseVec<T, N>,
    indexes: I,
    has_surplus: bool,
    /// The page that is being collected, with its places and entries.
    page: usize,
    places: Places,
    entries: Vec<T>,
}

impl<T: Clone + Default, I: Iterator<Item = u32>, const N: usize> Builder<T, I, N> {
    /// The indexes must ascend, and be below `end`.
    pub(crate) fn new(indexes: I, end: usize) -> Self {
        Self {
            vector: SparseVec { root: vec![None; end.div_ceil(N * PAGES)].into(), end, count: 0 },
            indexes,
            has_surplus: false,
            page: 0,
            places: Places::default(),
            entries: Vec::with_capacity(N),
        }
    }

    #[inline]
    pub(crate) fn push(&mut self, value: T) {
        let Some(index) = self.indexes.next() else {
            self.has_surplus = true;
            return;
        };
        let page = index as usize / N;
        if page != self.page {
            self.store_page();
            self.page = page;
        }
        self.places.insert(index as usize % N);
        self.entries.push(value);
    }

    /// Returns `None` unless there were as many entries as indexes.
    pub(crate) fn finish(mut self) -> Option<SparseVec<T, N>> {
        self.store_page();
        let is_complete = !self.has_surplus && self.indexes.next().is_none();
        is_complete.then_some(self.vector)
    }

    fn store_page(&mut self) {
        if self.entries.is_empty() {
            return;
        }
        self.vector.count += self.entries.len();
        let places = std::mem::take(&mut self.places);
        self.vector.middle_mut(self.page / PAGES).fill(self.page % PAGES, places, &mut self.entries);
        self.vector.shrink(self.page);
    }
}

/// The entries of a vector that shares no page. Changing them takes no atomic operation, so the processor can wait for
/// the memory of many changes at once.
pub(crate) struct UnsharedEntries<'a, T, const N: usize> {
    middles: Vec<Vec<UnsharedPage<'a, T, N>>>,
}

impl<T, const N: usize> UnsharedEntries<'_, T, N> {
    /// For an index without an entry, this may return a default value, which the caller must not change.
    #[inline]
    pub(crate) fn get_mut(&mut self, index: usize) -> Option<&mut T> {
        let page = index / N;
        self.middles.get_mut(page / PAGES)?.get_mut(page % PAGES)?.get_mut(index % N)
    }
}

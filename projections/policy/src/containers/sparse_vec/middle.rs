//! The pages of a range of indexes, each in the form that suits its number of entries.

use super::places::{PLACES_MAX, Places};
use std::{hint::black_box, mem::take, sync::Arc};

/// The number of pages in one middle. Copying the middle changes the reference count of each page.
pub(super) const PAGES: usize = 64;

/// A page is whole, packed, or absent. Its parts lie in separate arrays, so that reading a whole page loads only a
/// pointer. Every `page` argument must be below [`PAGES`], and every `place` below `N`.
#[derive(Debug, Clone)]
pub(super) struct Middle<T, const N: usize> {
    /// Pages with a slot for each place. A place without an entry holds the default value.
    whole: [Option<Arc<[T; N]>>; PAGES],
    /// Pages with only their entries, in order.
    packed: [Option<Arc<[T]>>; PAGES],
    places: [Places; PAGES],
}

impl<T, const N: usize> Default for Middle<T, N> {
    fn default() -> Self {
        const { assert!(N <= PLACES_MAX) };
        Self {
            whole: std::array::from_fn(|_| None),
            packed: std::array::from_fn(|_| None),
            places: [Places::default(); PAGES],
        }
    }
}

#[expect(
    clippy::indexing_slicing,
    reason = "pages and places are remainders of the arrays' constant lengths"
)]
impl<T: Clone + Default, const N: usize> Middle<T, N> {
    /// A page with at most this many entries is packed.
    const PACKED_ENTRIES_MAX: usize = N / 2;

    #[inline]
    pub(super) fn get(&self, page: usize, place: usize) -> Option<&T> {
        match &self.whole[page] {
            Some(slots) => Some(&slots[place]),
            None => self.get_packed(page, place),
        }
    }

    /// This function is never inlined, so that the evaluator's loops stay short.
    #[inline(never)]
    fn get_packed(&self, page: usize, place: usize) -> Option<&T> {
        self.packed[page].as_ref()?.get(self.places[page].rank(place)?)
    }

    #[inline]
    pub(super) fn get_mut(&mut self, page: usize, place: usize) -> Option<&mut T> {
        match &mut self.whole[page] {
            Some(slots) => Some(&mut Arc::make_mut(slots)[place]),
            None => Arc::make_mut(self.packed[page].as_mut()?).get_mut(self.places[page].rank(place)?),
        }
    }

    #[inline]
    pub(super) const fn places(&self, page: usize) -> Places {
        self.places[page]
    }

    pub(super) fn is_empty(&self) -> bool {
        self.places.iter().all(Places::is_empty)
    }

    pub(super) fn shares_page(&self, other: &Self, page: usize) -> bool {
        std::ptr::eq(self.slots(page), other.slots(page))
    }

    pub(super) fn slots(&self, page: usize) -> &[T] {
        match &self.whole[page] {
            Some(slots) => slots.as_slice(),
            None => self.packed[page].as_deref().unwrap_or_default(),
        }
    }

    /// Adds an entry to a page that is not packed.
    #[inline]
    pub(super) fn insert(&mut self, page: usize, place: usize, value: T) {
        let slots = self.whole[page].get_or_insert_with(|| Arc::new(std::array::from_fn(|_| T::default())));
        Arc::make_mut(slots)[place] = value;
        self.places[page].insert(place);
    }

    /// Moves entries into an absent page, which is then whole.
    pub(super) fn fill(&mut self, page: usize, places: Places, entries: &mut Vec<T>) {
        let mut entries = entries.drain(..);
        let slot =
            |place| if places.contains(place) { entries.next().unwrap_or_default() } else { T::default() };
        self.whole[page] = Some(Arc::new(std::array::from_fn(slot)));
        self.places[page] = places;
    }

    pub(super) fn remove(&mut self, page: usize, place: usize) {
        let Some(rank) = self.places[page].rank(place) else { return };
        self.places[page].remove(place);
        if let Some(slots) = &mut self.whole[page] {
            Arc::make_mut(slots)[place] = T::default();
        } else if let Some(mut entries) = self.packed[page].take().filter(|entries| entries.len() > 1) {
            let (earlier, rest) = Arc::make_mut(&mut entries).split_at_mut(rank);
            self.packed[page] = Some(earlier.iter_mut().chain(&mut rest[1..]).map(take).collect());
        }
    }

    /// Packs a whole page that has few entries, and frees a page that has none.
    pub(super) fn shrink(&mut self, page: usize) {
        let places = self.places[page];
        if places.len() <= Self::PACKED_ENTRIES_MAX
            && let Some(mut slots) = self.whole[page].take()
            && !places.is_empty()
        {
            let slots = Arc::make_mut(&mut slots);
            self.packed[page] = Some(places.in_order().map(|place| take(&mut slots[place])).collect());
        }
    }

    /// Loads the reference counts of all pages at once. The atomic operations of a copy would wait for each in turn.
    #[cold]
    pub(super) fn preload_counts(&self) {
        black_box(self.whole.iter().flatten().map(Arc::strong_count).max());
        black_box(self.packed.iter().flatten().map(Arc::strong_count).max());
    }

    /// Copies every page that is shared, and returns all pages.
    pub(super) fn unshare(&mut self) -> Vec<UnsharedPage<'_, T, N>> {
        let pages = self.whole.iter_mut().zip(&mut self.packed).zip(&self.places);
        pages
            .map(|((whole, packed), places)| match (whole, packed) {
                (Some(slots), _) => UnsharedPage::Whole(Arc::make_mut(slots)),
                (None, Some(entries)) => UnsharedPage::Packed { entries: Arc::make_mut(entries), places },
                (None, None) => UnsharedPage::Absent,
            })
            .collect()
    }
}

pub(super) enum UnsharedPage<'a, T, const N: usize> {
    Whole(&'a mut [T; N]),
    Packed { entries: &'a mut [T], places: &'a Places },
    Absent,
}

impl<T, const N: usize> UnsharedPage<'_, T, N> {
    #[inline]
    pub(super) fn get_mut(&mut self, place: usize) -> Option<&mut T> {
        match self {
            Self::Whole(slots) => slots.get_mut(place),
            Self::Packed { entries, places } => entries.get_mut(places.rank(place)?),
            Self::Absent => None,
        }
    }
}

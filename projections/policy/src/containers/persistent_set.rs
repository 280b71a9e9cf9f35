//! A persistent sorted set for reverse indexes and entry lists. It keeps a few values inline and many in a tree of
//! fixed height.
//!
//! Most sets are small, so they need no pointer. A large one (a hundred thousand grants of a role) is copied leaf by
//! leaf on the first write after a clone. Values usually arrive in ascending order, so the greatest ones are kept in a
//! tail that is reached without descending the tree.

use std::{hint::black_box, sync::Arc};

/// As many entries as fit into one cache line together with their object's node.
const INLINE: usize = 3;
const LIST_MAX: usize = 64;
const LEAF_MAX: usize = 256;
const LEAVES_MAX: usize = 64;
/// A leaf grows by this many values, because doubling would leave half of a large set's memory unused.
const LEAF_GROWTH: usize = 16;

type Leaf<T> = (T, Arc<Vec<T>>);
type Branch<T> = (T, Arc<Vec<Leaf<T>>>);

/// Distinct values in order.
#[derive(Debug, Clone)]
pub(crate) enum PersistentSet<T> {
    Inline { len: u8, values: [T; INLINE] },
    List(Vec<T>),
    Tree(Arc<Tree<T>>),
}

/// A tree of branches and leaves, each stored with its first value.
#[derive(Debug, Clone)]
pub(crate) struct Tree<T> {
    len: usize,
    branches: Vec<Branch<T>>,
    /// The values after those of the branches; at least one.
    tail: Vec<T>,
}

impl<T: Copy + Default> Default for PersistentSet<T> {
    fn default() -> Self {
        Self::Inline { len: 0, values: [T::default(); INLINE] }
    }
}

/// Returns the index of the part where a value belongs: the last part that begins at or before it, or the first.
fn part_index<T: Ord, P>(parts: &[(T, P)], value: &T) -> usize {
    parts.partition_point(|(first, _)| first <= value).saturating_sub(1)
}

/// Splits off the upper half of the values if there are more than the maximum.
fn split<V>(values: &mut Vec<V>, max: usize) -> Option<Vec<V>> {
    let upper = (values.len() > max).then(|| values.split_off(max / 2))?;
    fit(values);
    Some(upper)
}

/// Moves values into an allocation of their size. `shrink_to_fit` would let the allocator keep a half-empty block.
fn fit<V>(values: &mut Vec<V>) {
    let mut fitting = Vec::with_capacity(values.len());
    fitting.append(values);
    *values = fitting;
}

/// Returns where a value has to be inserted; `None` if it is there already.
fn free_position<T: Ord>(values: &[T], value: &T) -> Option<usize> {
    if values.last().is_none_or(|last| last < value) {
        return Some(values.len());
    }
    values.binary_search(value).err()
}

fn insert_sorted<T: Ord>(values: &mut Vec<T>, value: T) -> bool {
    free_position(values, &value).map(|position| values.insert(position, value)).is_some()
}

fn remove_sorted<T: Ord>(values: &mut Vec<T>, value: &T) -> bool {
    values.binary_search(value).map(|position| values.remove(position)).is_ok()
}

fn belongs_in_tail<T: Ord>(branches: &[Branch<T>], tail: &[T], value: &T) -> bool {
    branches.is_empty() || tail.first().is_some_and(|first| first <= value)
}

fn values_from<'a, T: Ord>(values: &'a [T], from: &T) -> &'a [T] {
    values.get(values.partition_point(|value| value < from)..).unwrap_or_default()
}

impl<T: Copy + Ord + Default> PersistentSet<T> {
    /// Builds a set from distinct values in order.
    pub(crate) fn from_sorted(sorted: Vec<T>) -> Self {
        if sorted.len() <= INLINE {
            let values = std::array::from_fn(|position| sorted.get(position).copied().unwrap_or_default());
            Self::Inline { len: sorted.len() as u8, values }
        } else if sorted.len() <= LIST_MAX {
            Self::List(sorted)
        } else {
            let mut tree = Tree { len: sorted.len(), branches: Vec::new(), tail: sorted };
            tree.shorten_tail();
            Self::Tree(Arc::new(tree))
        }
    }

    /// Returns all values if they are few enough to be read one by one rather than searched.
    #[inline]
    pub(crate) fn as_short_list(&self) -> Option<&[T]> {
        match self {
            Self::Inline { len, values } => values.get(..usize::from(*len)),
            Self::List(values) => Some(values),
            Self::Tree(_) => None,
        }
    }

    /// Returns the branches and the tail. A short list is only a tail.
    fn parts(&self) -> (&[Branch<T>], &[T]) {
        match self {
            Self::Tree(tree) => (&tree.branches, &tree.tail),
            Self::Inline { .. } | Self::List(_) => (&[], self.as_short_list().unwrap_or_default()),
        }
    }

    pub(crate) fn len(&self) -> usize {
        match self {
            Self::Inline { len, .. } => usize::from(*len),
            Self::List(values) => values.len(),
            Self::Tree(tree) => tree.len,
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Starts to load what inserting a greatest value needs, without waiting for it.
    #[inline]
    pub(crate) fn preload_end(&self) {
        black_box(self.parts().1.last().copied());
    }

    /// Inserts a value. Returns `false` if it was there already.
    pub(crate) fn insert(&mut self, value: T) -> bool {
        match self {
            Self::Inline { len, values } => {
                let used = usize::from(*len);
                let Some(position) = values.get(..used).and_then(|used| free_position(used, &value)) else {
                    return false;
                };
                if let Some(moved) = values.get_mut(position..=used) {
                    moved.iter_mut().fold(value, |carried, slot| std::mem::replace(slot, carried));
                    *len += 1;
                } else {
                    let mut list = Vec::with_capacity(2 * (INLINE + 1));
                    list.extend_from_slice(values);
                    list.insert(position, value);
                    *self = Self::List(list);
                }
                true
            }
            Self::List(values) => {
                let inserted = insert_sorted(values, value);
                if values.len() > LIST_MAX {
                    *self = Self::from_sorted(std::mem::take(values));
                }
                inserted
            }
            Self::Tree(tree) => Arc::make_mut(tree).insert(value),
        }
    }

    /// Removes a value. Returns `false` if it was not there.
    pub(crate) fn remove(&mut self, value: &T) -> bool {
        if !self.contains(value) {
            return false;
        }
        match self {
            Self::Tree(tree) if tree.len > 1 => Arc::make_mut(tree).remove(value),
            Self::Inline { .. } | Self::List(_) | Self::Tree(_) => {
                *self = Self::from_sorted(self.iter().filter(|other| other != value).collect());
                true
            }
        }
    }

    pub(crate) fn contains(&self, value: &T) -> bool {
        self.range_from(value).next().as_ref() == Some(value)
    }

    /// Returns all values in order.
    pub(crate) fn iter(&self) -> Values<'_, T> {
        let (branches, tail) = self.parts();
        Values { leaf: [].iter(), leaves: [].iter(), branches: branches.iter(), tail }
    }

    /// Returns the values from this one on, including itself, in order.
    pub(crate) fn range_from(&self, value: &T) -> Values<'_, T> {
        let (branches, tail) = self.parts();
        if belongs_in_tail(branches, tail, value) {
            let leaf = values_from(tail, value).iter();
            return Values { leaf, leaves: [].iter(), branches: [].iter(), tail: &[] };
        }
        let mut branches = branches.get(part_index(branches, value)..).unwrap_or_default().iter();
        let leaves = branches.next().map_or(&[][..], |(_, leaves)| leaves.as_slice());
        let mut leaves = leaves.get(part_index(leaves, value)..).unwrap_or_default().iter();
        let leaf = leaves.next().map_or(&[][..], |(_, values)| values_from(values, value)).iter();
        Values { leaf, leaves, branches, tail }
    }
}

impl<T: Copy + Ord> Tree<T> {
    fn refresh_first(&mut self, branch: usize, leaf: usize) {
        let Some((first, leaves)) = self.branches.get_mut(branch) else { return };
        let leaves = Arc::make_mut(leaves);
        if let Some((leaf_first, values)) = leaves.get_mut(leaf)
            && let Some(value) = values.first()
        {
            *leaf_first = *value;
        }
        if let Some((leaf_first, _)) = leaves.first() {
            *first = *leaf_first;
        }
    }

    /// Moves full leaves from a tail that is longer than a leaf to the branches.
    fn shorten_tail(&mut self) {
        if self.tail.len() <= LEAF_MAX {
            return;
        }
        let all = std::mem::take(&mut self.tail);
        let mut leaves = all.chunks(LEAF_MAX);
        self.tail = leaves.next_back().unwrap_or_default().to_vec();
        for values in leaves {
            let Some(first) = values.first().copied() else { continue };
            let leaf = (first, Arc::new(values.to_vec()));
            match self.branches.last_mut() {
                Some((_, leaves)) if leaves.len() < LEAVES_MAX => Arc::make_mut(leaves).push(leaf),
                Some(_) | None => self.branches.push((first, Arc::new(vec![leaf]))),
            }
        }
    }

    /// Makes the last leaf the tail if the tail is empty.
    fn refill_tail(&mut self) {
        let Some((_, leaves)) = self.branches.last_mut().filter(|_| self.tail.is_empty()) else { return };
        if let Some((_, values)) = Arc::make_mut(leaves).pop() {
            self.tail = Arc::unwrap_or_clone(values);
        }
        if leaves.is_empty() {
            self.branches.pop();
        }
    }

    fn insert(&mut self, value: T) -> bool {
        let inserted = if belongs_in_tail(&self.branches, &self.tail, &value) {
            insert_sorted(&mut self.tail, value)
        } else {
            self.insert_into_branches(value)
        };
        self.len += usize::from(inserted);
        self.shorten_tail();
        inserted
    }

    fn insert_into_branches(&mut self, value: T) -> bool {
        let branch = part_index(&self.branches, &value);
        let Some((_, leaves)) = self.branches.get_mut(branch) else { return false };
        let leaves = Arc::make_mut(leaves);
        let leaf = part_index(leaves, &value);
        let Some((_, values)) = leaves.get_mut(leaf) else { return false };
        let values = Arc::make_mut(values);
        if values.len() == values.capacity() {
            values.reserve_exact(LEAF_GROWTH);
        }
        if !insert_sorted(values, value) {
            return false;
        }
        if let Some(rest) = split(values, LEAF_MAX)
            && let Some(first) = rest.first().copied()
        {
            leaves.insert(leaf + 1, (first, Arc::new(rest)));
        }
        if let Some(rest) = split(leaves, LEAVES_MAX)
            && let Some((first, _)) = rest.first()
        {
            let first = *first;
            self.branches.insert(branch + 1, (first, Arc::new(rest)));
        }
        self.refresh_first(branch, leaf);
        true
    }

    fn remove(&mut self, value: &T) -> bool {
        let removed = if belongs_in_tail(&self.branches, &self.tail, value) {
            remove_sorted(&mut self.tail, value)
        } else {
            self.remove_from_branches(value)
        };
        self.len -= usize::from(removed);
        self.refill_tail();
        removed
    }

    fn remove_from_branches(&mut self, value: &T) -> bool {
        let branch = part_index(&self.branches, value);
        let Some((_, leaves)) = self.branches.get_mut(branch) else { return false };
        let leaves = Arc::make_mut(leaves);
        let leaf = part_index(leaves, value);
        let Some((_, values)) = leaves.get_mut(leaf) else { return false };
        let values = Arc::make_mut(values);
        if !remove_sorted(values, value) {
            return false;
        }
        if values.len() < values.capacity() / 2 {
            fit(values);
        }
        if values.is_empty() {
            leaves.remove(leaf);
        }
        if leaves.is_empty() {
            self.branches.remove(branch);
        } else {
            self.refresh_first(branch, leaf);
        }
        true
    }
}

/// An iterator over values in order.
#[derive(Debug, Clone)]
pub(crate) struct Values<'a, T> {
    leaf: std::slice::Iter<'a, T>,
    leaves: std::slice::Iter<'a, Leaf<T>>,
    branches: std::slice::Iter<'a, Branch<T>>,
    tail: &'a [T],
}

impl<T: Copy> Iterator for Values<'_, T> {
    type Item = T;

    #[inline]
    fn next(&mut self) -> Option<T> {
        loop {
            if let Some(value) = self.leaf.next() {
                return Some(*value);
            }
            if let Some((_, values)) = self.leaves.next() {
                self.leaf = values.iter();
            } else if let Some((_, leaves)) = self.branches.next() {
                self.leaves = leaves.iter();
            } else {
                self.leaf = std::mem::take(&mut self.tail).iter();
                return self.leaf.next().copied();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    fn agree(sorted: &PersistentSet<u32>, model: &BTreeSet<u32>) {
        assert!(sorted.iter().eq(model.iter().copied()));
        assert_eq!(sorted.len(), model.len());
        for probe in [0, 1, 500, 5_000, 49_999, 60_000] {
            assert_eq!(sorted.contains(&probe), model.contains(&probe), "{probe}");
            assert!(sorted.range_from(&probe).eq(model.range(probe..).copied()), "{probe}");
        }
    }

    #[test]
    fn set_built_at_once_changes_like_one_built_value_by_value() {
        for len in
            [0, 1, INLINE, INLINE + 1, LIST_MAX, LIST_MAX + 1, LEAF_MAX, LEAF_MAX + 1, 2 * LEAF_MAX, 20_000]
        {
            let values: Vec<u32> = (0..len as u32).map(|number| 2 * number + 1).collect();
            let mut model: BTreeSet<u32> = values.iter().copied().collect();
            let mut sorted = PersistentSet::from_sorted(values);
            agree(&sorted, &model);
            for value in [0, 1, 2, 500, 60_000, 60_000] {
                assert_eq!(sorted.insert(value), model.insert(value), "{value} into {len}");
                agree(&sorted, &model);
            }
            while let Some(last) = model.pop_last() {
                assert!(sorted.remove(&last) && !sorted.contains(&last), "{last} from {len}");
                if model.len() < 10 {
                    agree(&sorted, &model);
                }
            }
        }
    }

    #[test]
    fn set_matches_btreeset_for_any_order_of_changes() {
        // Insert in ascending, descending and scattered order. 7,919 is coprime to 50,000, so each value occurs once.
        let orders: [Box<dyn Fn(u32) -> u32>; 3] =
            [Box::new(|n| n), Box::new(|n| 49_999 - n), Box::new(|n| (n * 7_919) % 50_000)];
        for order in orders {
            let mut sorted = PersistentSet::default();
            let mut model = BTreeSet::new();
            for number in 0..50_000 {
                assert!(sorted.insert(order(number)));
                model.insert(order(number));
            }
            assert!(!sorted.insert(order(7)));
            agree(&sorted, &model);
            let before = sorted.clone();
            for number in (0..50_000).filter(|n| n % 3 != 0) {
                assert!(sorted.remove(&order(number)));
                model.remove(&order(number));
            }
            assert!(!sorted.remove(&order(1)));
            agree(&sorted, &model);
            assert_eq!(before.len(), 50_000);
            for number in (0..50_000).filter(|n| n % 3 == 0) {
                assert!(sorted.remove(&order(number)));
            }
            assert!(sorted.is_empty());
        }
    }
}

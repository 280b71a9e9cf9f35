//! Compares the vector with a map, and counts the slots that the vector keeps.

use super::{Builder, PAGES, SparseVec};
use charter_testkit::Rng;
use std::collections::BTreeMap;

type Numbers<const N: usize> = SparseVec<Option<usize>, N>;

fn slots<const N: usize>(vector: &Numbers<N>) -> usize {
    let middles = vector.root.iter().flatten();
    middles.flat_map(|middle| (0..PAGES).map(move |page| middle.slots(page).len())).sum()
}

fn rebuilt<const N: usize>(vector: &Numbers<N>) -> Numbers<N> {
    let mut builder = Builder::new(vector.entries().map(|(index, _)| index), vector.end());
    vector.iter().for_each(|value| builder.push(*value));
    builder.finish().unwrap()
}

fn assert_holds<const N: usize>(vector: &Numbers<N>, expected: &BTreeMap<usize, usize>) {
    assert_eq!(vector.count(), expected.len());
    let mut copy = vector.clone();
    let mut unshared = copy.unshare();
    for index in 0..=vector.end() {
        assert_eq!(vector.get(index).copied().flatten(), expected.get(&index).copied());
        assert_eq!(unshared.get_mut(index).and_then(|value| *value), expected.get(&index).copied());
    }
    for first in [0, vector.end() / 3, vector.end(), u32::MAX as usize] {
        assert!(vector.indexes_from(first).eq(expected.range(first..).map(|(index, _)| *index)));
    }
    assert!(slots(vector) <= 2 * expected.len() + N);
}

fn compare_with_a_map<const N: usize>() {
    let mut rng = Rng::new(1);
    let mut vector = Numbers::<N>::default();
    let mut expected = BTreeMap::new();
    for round in 0..200 {
        let earlier = vector.clone();
        let expected_earlier = expected.clone();
        for _ in 0..rng.below(150) {
            expected.insert(vector.push(Some(round)), round);
        }
        let removed_percent = *rng.pick(&[0, 1, 10, 60, 100]);
        for index in 0..vector.end() {
            if rng.percent(removed_percent) {
                vector.remove(index);
                expected.remove(&index);
            } else if rng.percent(1)
                && let Some(value) = vector.get_mut(index)
            {
                *value = Some(round);
                expected.insert(index, round).unwrap();
            }
        }
        assert_holds(&vector, &expected);
        assert_holds(&earlier, &expected_earlier);
        let differs = |index: &usize| expected.get(index) != expected_earlier.get(index);
        assert!(vector.unshared_indexes(&earlier).filter(differs).eq((0..vector.end()).filter(differs)));
        if rng.percent(20) {
            vector = rebuilt(&vector);
        }
    }
}

#[test]
fn vector_and_its_clones_hold_what_a_map_holds() {
    compare_with_a_map::<4>();
    compare_with_a_map::<255>();
}

#[test]
fn scattered_entries_keep_only_their_own_slots_and_middles() {
    let mut vector = Numbers::<4>::default();
    for index in 0..100_000 {
        vector.push(Some(index));
        if index % 1_000 != 0 {
            vector.remove(index);
        }
    }
    assert_eq!(slots(&vector), 100);
    assert_eq!(vector.root.iter().flatten().count(), 100);
    let earlier = vector.clone();
    vector.remove(7_000);
    assert!(vector.unshared_indexes(&earlier).eq([7_000]));
}

#[test]
fn builder_needs_one_entry_for_each_index() {
    for entries in 0..4 {
        let mut builder = Builder::<u8, _, 4>::new([1, 9].into_iter(), 10);
        (0..entries).for_each(|value| builder.push(value));
        assert_eq!(builder.finish().is_some(), entries == 2);
    }
}

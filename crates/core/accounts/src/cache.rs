//! A bounded cache of two generations: when the newer one is full, the older one is dropped.
//!
//! Entries that are used stay; others are dropped after the newer generation was full twice. The cache may only hold
//! what can be read again from elsewhere.

use std::{
    collections::HashMap,
    hash::Hash,
    mem,
    sync::{Mutex, PoisonError},
};

pub(crate) struct Cache<K, V> {
    generation_entries_max: usize,
    generations: Mutex<Generations<K, V>>,
}

struct Generations<K, V> {
    young: HashMap<K, V>,
    old: HashMap<K, V>,
}

impl<K: Eq + Hash + Clone, V: Clone> Cache<K, V> {
    /// Creates a cache that never holds more entries than this.
    pub(crate) fn new(entries_max: usize) -> Self {
        Self {
            generation_entries_max: (entries_max / 2).max(1),
            generations: Mutex::new(Generations { young: HashMap::new(), old: HashMap::new() }),
        }
    }

    pub(crate) fn get(&self, key: &K) -> Option<V> {
        self.read(key, V::clone)
    }

    /// Returns what a function takes from an entry. The function runs under the cache's lock.
    pub(crate) fn read<T>(&self, key: &K, take: impl FnOnce(&V) -> T) -> Option<T> {
        let mut generations = self.generations.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(value) = generations.young.get(key) {
            return Some(take(value));
        }
        let value = generations.old.remove(key)?;
        let taken = take(&value);
        self.insert_young(&mut generations, key.clone(), value);
        Some(taken)
    }

    pub(crate) fn insert(&self, key: K, value: V) {
        let mut generations = self.generations.lock().unwrap_or_else(PoisonError::into_inner);
        generations.old.remove(&key);
        self.insert_young(&mut generations, key, value);
    }

    pub(crate) fn remove(&self, key: &K) {
        let mut generations = self.generations.lock().unwrap_or_else(PoisonError::into_inner);
        generations.young.remove(key);
        generations.old.remove(key);
    }

    fn insert_young(&self, generations: &mut Generations<K, V>, key: K, value: V) {
        if generations.young.len() >= self.generation_entries_max && !generations.young.contains_key(&key) {
            generations.old = mem::take(&mut generations.young);
        }
        generations.young.insert(key, value);
    }

    #[cfg(test)]
    fn len(&self) -> usize {
        let generations = self.generations.lock().unwrap_or_else(PoisonError::into_inner);
        generations.young.len() + generations.old.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cache_stays_bounded_and_keeps_used_entries() {
        let cache = Cache::new(10);
        cache.insert(0, "used");
        for key in 1..100 {
            cache.insert(key, "other");
            assert_eq!(cache.get(&0), Some("used"));
            assert!(cache.len() <= 10);
        }
        assert_eq!(cache.get(&1), None);
        cache.remove(&0);
        assert_eq!(cache.get(&0), None);
    }
}

//! A pool of permits that are acquired or refused at once.

use super::{ClientKey, Usage};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// A bounded number of permits. Clones are the same pool.
#[derive(Debug, Clone)]
pub struct PermitPool {
    capacity: usize,
    usage: Arc<Mutex<Usage>>,
}

/// Permits of a pool, which are released when this is dropped.
#[derive(Debug)]
#[must_use = "the permits are released when this is dropped"]
pub struct Permits {
    pool: PermitPool,
    client: ClientKey,
    count: usize,
}

impl PermitPool {
    /// Creates a pool with this many permits.
    pub fn new(capacity: usize) -> Self {
        Self { capacity, usage: Arc::default() }
    }

    /// Acquires permits. None when there are too few, or other clients need the rest.
    pub fn try_acquire(&self, client: ClientKey, count: usize) -> Option<Permits> {
        let mut usage = self.usage();
        usage.has_capacity(self.capacity, client, count).then(|| {
            usage.add(client, count);
            Permits { pool: self.clone(), client, count }
        })
    }

    fn usage(&self) -> MutexGuard<'_, Usage> {
        self.usage.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Permits {
    /// Acquires more permits of the same pool. When there are too few, returns `false` and changes nothing.
    #[must_use]
    pub fn try_acquire_more(&mut self, count: usize) -> bool {
        let mut usage = self.pool.usage();
        let has_capacity = usage.has_capacity(self.pool.capacity, self.client, count);
        if has_capacity {
            usage.add(self.client, count);
            self.count += count;
        }
        has_capacity
    }
}

impl Drop for Permits {
    fn drop(&mut self) {
        self.pool.usage().remove(self.client, self.count);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn client(number: u8) -> ClientKey {
        ClientKey::address(Some([192, 0, 2, number].into()))
    }

    /// Acquires permits one by one until there are no more for this client.
    fn fill(pool: &PermitPool, number: u8) -> Vec<Permits> {
        std::iter::from_fn(|| pool.try_acquire(client(number), 1)).collect()
    }

    #[test]
    fn greedy_clients_leave_permits_to_others() {
        let pool = PermitPool::new(1_000);
        let mut taken = vec![fill(&pool, 0)];
        assert_eq!(taken[0].len(), 501);
        for number in 1..=8 {
            taken.push(fill(&pool, number));
            assert!(!taken[usize::from(number)].is_empty(), "{number}");
        }
        // Let each client repeatedly release one permit and take as many as it can. The shares must even out.
        for _ in 0..600 {
            for (number, usage) in taken.iter_mut().enumerate() {
                usage.pop();
                usage.extend(fill(&pool, u8::try_from(number).unwrap()));
            }
        }
        let counts: Vec<usize> = taken.iter().map(Vec::len).collect();
        assert!(counts.iter().all(|count| (90..=110).contains(count)), "{counts:?}");
        assert!(fill(&pool, 99).len() >= 40);
    }

    #[test]
    fn dropped_permits_are_released() {
        let pool = PermitPool::new(10);
        let mut permits = pool.try_acquire(client(1), 2).unwrap();
        assert!(permits.try_acquire_more(7) && !permits.try_acquire_more(2));
        assert!(pool.try_acquire(client(2), 2).is_none() && pool.try_acquire(client(1), 1).is_none());
        assert!(pool.try_acquire(client(2), 1).is_some());
        drop(permits);
        let usage = pool.usage();
        assert_eq!((usage.total, usage.by_client.len()), (0, 0));
    }

    #[test]
    fn smallest_pools_have_one_permit_or_none() {
        assert!(PermitPool::new(0).try_acquire(client(1), 1).is_none());
        let pool = PermitPool::new(1);
        let taken = pool.try_acquire(client(1), 1);
        assert!(taken.is_some() && pool.try_acquire(client(2), 1).is_none());
    }
}

//! Limits how many connections one address may have open, so that no client takes all of them. Owns the count; must not
//! know what is sent on them.

use ipnet::IpNet;
use smallvec::{SmallVec, smallvec};
use std::{
    collections::{HashMap, hash_map::Entry},
    net::IpAddr,
    num::NonZeroUsize,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

/// How many times the limit of one IPv6 network a customer may have. Providers assign more than one network to a
/// customer, often 256.
const NETWORKS_PER_CUSTOMER: usize = 4;

/// What connections are counted by: an address, or an IPv6 network by its first address and the length of its prefix.
type CountKey = (IpAddr, u8);
/// The number of open connections by key. There are never more than two keys for each connection.
type OpenConnections = Mutex<HashMap<CountKey, usize>>;

pub(crate) struct ConnectionLimiter {
    per_address_max: Option<NonZeroUsize>,
    /// Connections from these proxies are not counted, because many clients share them.
    trusted: Vec<IpNet>,
    open: Arc<OpenConnections>,
}

/// A counted connection. It stops counting when this is dropped.
pub(crate) struct ConnectionPermit {
    from: SmallVec<[CountKey; 2]>,
    open: Arc<OpenConnections>,
}

impl ConnectionLimiter {
    pub(crate) fn new(per_address_max: Option<NonZeroUsize>, trusted: Vec<IpNet>) -> Self {
        Self { per_address_max, trusted, open: Arc::default() }
    }

    /// Counts a connection. Returns `None` if its address has as many as it may.
    pub(crate) fn acquire(&self, from: IpAddr) -> Option<ConnectionPermit> {
        let from = from.to_canonical();
        let permit = |from| Some(ConnectionPermit { from, open: Arc::clone(&self.open) });
        let Some(per_address_max) = self.per_address_max else { return permit(SmallVec::new()) };
        if self.trusted.iter().any(|proxies| proxies.contains(&from)) {
            return permit(SmallVec::new());
        }
        let from = count_keys(from);
        let mut open = lock(&self.open);
        let has_room = |(key, factor): &(CountKey, usize)| {
            open.get(key).is_none_or(|count| *count < per_address_max.get().saturating_mul(*factor))
        };
        if !from.iter().all(has_room) {
            return None;
        }
        let from: SmallVec<_> = from.into_iter().map(|(key, _)| key).collect();
        from.iter().for_each(|key| *open.entry(*key).or_default() += 1);
        drop(open);
        permit(from)
    }
}

/// Returns the keys that a connection is counted by, each with how many times the limit of one address it may have.
fn count_keys(from: IpAddr) -> SmallVec<[(CountKey, usize); 2]> {
    match from {
        IpAddr::V4(_) => smallvec![((from, 32), 1)],
        IpAddr::V6(address) => {
            let network =
                |bits: u8| (IpAddr::V6((u128::from(address) >> (128 - bits) << (128 - bits)).into()), bits);
            smallvec![(network(64), 1), (network(48), NETWORKS_PER_CUSTOMER)]
        }
    }
}

impl Drop for ConnectionPermit {
    fn drop(&mut self) {
        if self.from.is_empty() {
            return;
        }
        let mut open = lock(&self.open);
        for key in &self.from {
            if let Entry::Occupied(mut count) = open.entry(*key) {
                *count.get_mut() -= 1;
                if *count.get() == 0 {
                    count.remove();
                }
            }
        }
    }
}

fn lock(open: &OpenConnections) -> MutexGuard<'_, HashMap<CountKey, usize>> {
    open.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limiter(per_address_max: usize, trusted: &[&str]) -> ConnectionLimiter {
        let trusted = trusted.iter().map(|text| text.parse().unwrap()).collect();
        ConnectionLimiter::new(NonZeroUsize::new(per_address_max), trusted)
    }

    fn acquires(limiter: &ConnectionLimiter, from: &str, permits: &mut Vec<ConnectionPermit>) -> bool {
        let permit = limiter.acquire(from.parse().unwrap());
        let accepted = permit.is_some();
        permits.extend(permit);
        accepted
    }

    #[test]
    fn limit_applies_per_address_or_ipv6_network() {
        let limiter = limiter(2, &[]);
        let mut permits = Vec::new();
        for (from, accepted) in [
            ("192.0.2.1", true),
            ("192.0.2.1", true),
            ("192.0.2.1", false),
            ("::ffff:192.0.2.1", false),
            ("192.0.2.2", true),
            ("2001:db8::1", true),
            ("2001:db8::2", true),
            ("2001:db8::3", false),
            ("2001:db8:0:1::3", true),
        ] {
            assert_eq!(acquires(&limiter, from, &mut permits), accepted, "{from}");
        }
    }

    #[test]
    fn customer_with_many_ipv6_networks_is_limited() {
        let limiter = limiter(2, &[]);
        let mut permits = Vec::new();
        let from = |network: usize| format!("2001:db8:1:{network:x}::1");
        let attempts = (0..16).flat_map(|network| [from(network), from(network)]);
        let accepted: Vec<bool> = attempts.map(|from| acquires(&limiter, &from, &mut permits)).collect();
        assert_eq!(accepted.iter().filter(|accepted| **accepted).count(), 2 * NETWORKS_PER_CUSTOMER);
        assert!(acquires(&limiter, "2001:db8:2::1", &mut permits), "another customer");
        permits.clear();
        assert!(lock(&limiter.open).is_empty());
        assert!(acquires(&limiter, &from(9), &mut permits));
    }

    #[test]
    fn closed_connection_leaves_no_count() {
        let limiter = limiter(1, &[]);
        let mut permits = Vec::new();
        for _ in 0..3 {
            assert!(acquires(&limiter, "192.0.2.1", &mut permits));
            assert!(!acquires(&limiter, "192.0.2.1", &mut permits));
            permits.clear();
            assert!(lock(&limiter.open).is_empty());
        }
    }

    #[test]
    fn trusted_proxy_and_missing_limit_are_not_counted() {
        let mut permits = Vec::new();
        let proxied = limiter(1, &["10.0.0.0/8"]);
        let unbounded = limiter(0, &[]);
        for _ in 0..10 {
            assert!(acquires(&proxied, "10.1.2.3", &mut permits));
            assert!(acquires(&proxied, "::ffff:10.1.2.3", &mut permits));
            assert!(acquires(&unbounded, "192.0.2.1", &mut permits));
        }
    }
}

//! Shares bounded resources fairly among clients. Owns the rule; must not know what is shared.
//!
//! The rule is the same for every pool. Until more than half of it is in use, every client gets a permit. Beyond that,
//! a client gets one only while it holds fewer than are free. So one busy client can hold half of a pool, and each of
//! several holds as much as they leave free together: there is a permit for the next client, however many there are.

mod blocking_pool;
mod permit_pool;

pub use blocking_pool::{BlockingError, BlockingPermit, BlockingPool, QueueFull};
pub use permit_pool::{PermitPool, Permits};

use charter_events::UserId;
use charter_policy::Caller;
use std::{
    collections::{BTreeMap, btree_map::Entry},
    net::IpAddr,
};

/// The client for which the use of a shared resource is counted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ClientKey {
    /// A user, with all their sessions, tokens and addresses. Other users at the same address are counted separately.
    User(UserId),
    /// The changes of the application with this service. They have a share of their own, so that the application can
    /// take access away however many questions it asks.
    ChangesOf(UserId),
    /// All anonymous clients at one address, or in one /64 of IPv6.
    Address(IpAddr),
    /// The server itself, and anonymous clients without an address.
    #[default]
    Unidentified,
}

impl ClientKey {
    /// The key of anonymous clients at an address.
    pub fn address(from: Option<IpAddr>) -> Self {
        from.map_or(Self::Unidentified, |from| Self::Address(client_network(from)))
    }

    /// The key of the caller of a command or a check.
    pub fn caller(caller: &Caller) -> Self {
        caller.user().map_or(Self::Unidentified, Self::User)
    }
}

/// What counts as one address: of IPv6 a whole /64, the smallest network that a customer gets.
pub fn client_network(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(address) => IpAddr::V6((u128::from(address) & !u128::from(u64::MAX)).into()),
        address @ IpAddr::V4(_) => address,
    }
}

/// How much of a resource is in use, overall and by each client.
#[derive(Debug, Default)]
struct Usage {
    total: usize,
    /// Mostly few requests are in a pool at once. The first client is kept beside the lock, and then no other memory
    /// moves between the processors.
    first_client: ClientKey,
    of_first_client: usize,
    /// All other clients. Comparing a few keys costs less than hashing one.
    by_client: BTreeMap<ClientKey, usize>,
}

impl Usage {
    fn used_by(&self, client: ClientKey) -> usize {
        if client == self.first_client {
            return self.of_first_client;
        }
        self.by_client.get(&client).copied().unwrap_or_default()
    }

    /// Whether a client may take `count` more of a capacity.
    fn has_capacity(&self, capacity: usize, client: ClientKey, count: usize) -> bool {
        let free = capacity.saturating_sub(self.total);
        count <= free && (self.total <= capacity / 2 || self.used_by(client) < free)
    }

    fn add(&mut self, client: ClientKey, count: usize) {
        if self.of_first_client == 0 && self.by_client.is_empty() {
            self.first_client = client;
        }
        self.total += count;
        if client == self.first_client {
            self.of_first_client += count;
        } else {
            *self.by_client.entry(client).or_default() += count;
        }
    }

    /// Removes the entry of a client that holds nothing any more.
    fn remove(&mut self, client: ClientKey, count: usize) {
        self.total = self.total.saturating_sub(count);
        if client == self.first_client {
            self.of_first_client = self.of_first_client.saturating_sub(count);
            return;
        }
        let Entry::Occupied(mut used) = self.by_client.entry(client) else { return };
        if *used.get() <= count {
            used.remove();
        } else {
            *used.get_mut() -= count;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usage_is_the_sum_for_each_client_after_any_steps() {
        let address = |last| ClientKey::address(Some([192, 0, 2, last].into()));
        let clients = [ClientKey::Unidentified, address(1), address(2)];
        // Try every sequence of six operations, encoded as a base-6 number. The digits 0 to 2 add to the usage of one
        // of the three clients, and the digits 3 to 5 subtract from it.
        for digits in 0..6_usize.pow(6) {
            let mut usage = Usage::default();
            let mut sums = [0; 3];
            for step in (0..6).map(|place| digits / 6_usize.pow(place) % 6) {
                let client = step % 3;
                if step < 3 {
                    usage.add(clients[client], 1);
                    sums[client] += 1;
                } else if sums[client] > 0 {
                    usage.remove(clients[client], 1);
                    sums[client] -= 1;
                }
                assert_eq!(clients.map(|client| usage.used_by(client)), sums, "{digits}");
            }
        }
    }

    #[test]
    fn ipv6_clients_are_counted_by_network() {
        let client = |text: &str| ClientKey::address(Some(text.parse().unwrap()));
        assert_eq!(client("2001:db8::1"), client("2001:db8::ffff:2"));
        assert_ne!(client("2001:db8::1"), client("2001:db8:0:1::1"));
        assert_eq!(client("192.0.2.1"), client("::ffff:192.0.2.1"));
        assert_ne!(client("192.0.2.1"), client("192.0.2.2"));
    }
}

//! Rate limits on guessing passwords: leaky buckets, bounded in number.
//!
//! An attempt by an anonymous client takes from three buckets: that of its address, that of the user name, and the
//! overall one. A refused attempt takes from none, and a successful one gives back what it took, so only failures
//! count.
//!
//! A name has a separate bucket for each address that it recently signed in from, which clients at other addresses
//! can't empty. These addresses are held in memory only: after a restart, the first sign-in from an address counts like
//! any other.

use crate::{cache::Cache, config::SignInLimits};
use charter_engine::ClientKey;
use charter_events::Timestamp;
use std::{
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

/// How many names have a bucket. The overall bucket is empty long before a client could try this many.
const NAMES_MAX: usize = 20_000;
/// How many addresses have a bucket.
const ADDRESSES_MAX: usize = 20_000;
/// For how many names the addresses they signed in from are remembered. Only names of accounts are.
const FAMILIAR_NAMES_MAX: usize = 20_000;
/// How many addresses are remembered for each name.
const FAMILIAR_ADDRESSES_MAX: usize = 4;
/// How long an address is remembered after a sign-in: thirty days, in microseconds.
const FAMILIAR_MICROS: i64 = 30 * 24 * 3_600 * 1_000_000;

/// When a bucket is full again, in microseconds since 1970. This is the whole state of a leaky bucket.
type FullAt = i64;

pub(crate) struct AttemptLimiter {
    names: Cache<[u8; 32], FullAt>,
    addresses: Cache<ClientKey, FullAt>,
    familiar: Cache<[u8; 32], FamiliarAddresses>,
    /// Locked while an attempt is counted, so that all buckets are checked before any is changed.
    overall: Mutex<FullAt>,
    per_name: Bucket,
    per_address: Bucket,
    overall_bucket: Bucket,
}

/// The addresses that a name recently signed in from.
type FamiliarAddresses = [Option<FamiliarAddress>; FAMILIAR_ADDRESSES_MAX];

#[derive(Clone, Copy)]
struct FamiliarAddress {
    address: ClientKey,
    signed_in_at: i64,
    full_at: FullAt,
}

/// An attempt that was counted.
pub(crate) struct Attempt {
    name: [u8; 32],
    address: ClientKey,
    /// Whether it was counted only in the bucket that the name has for this address.
    is_familiar: bool,
}

#[derive(Clone, Copy)]
struct Bucket {
    burst: i64,
    refill_micros: i64,
}

impl Bucket {
    fn new(burst: u32, refill: Duration) -> Self {
        let refill_micros = i64::try_from(refill.as_micros()).unwrap_or(i64::MAX).max(1);
        Self { burst: i64::from(burst.max(1)), refill_micros }
    }

    const fn capacity_micros(self) -> i64 {
        self.refill_micros.saturating_mul(self.burst)
    }

    /// The state of the bucket after one more attempt. The error is the number of seconds until an attempt is
    /// available.
    fn take_one(self, full_at: FullAt, now: i64) -> Result<FullAt, u64> {
        // After the clock was set back, no client waits longer than for an empty bucket.
        let before = full_at.clamp(now, now.saturating_add(self.capacity_micros()));
        let after = before.saturating_add(self.refill_micros);
        let excess = after.saturating_sub(now).saturating_sub(self.capacity_micros());
        if excess > 0 { Err(seconds(excess)) } else { Ok(after) }
    }

    /// How many attempts were taken and not refilled yet.
    fn taken(self, full_at: FullAt, now: i64) -> i64 {
        let missing = full_at.saturating_sub(now).clamp(0, self.capacity_micros());
        missing.saturating_add(self.refill_micros - 1) / self.refill_micros
    }

    const fn give_back(self, full_at: &mut FullAt) {
        *full_at = full_at.saturating_sub(self.refill_micros);
    }
}

fn seconds(micros: i64) -> u64 {
    u64::try_from(micros).unwrap_or(0).div_ceil(1_000_000)
}

impl AttemptLimiter {
    pub(crate) fn new(limits: &SignInLimits) -> Self {
        Self {
            names: Cache::new(NAMES_MAX),
            addresses: Cache::new(ADDRESSES_MAX),
            familiar: Cache::new(FAMILIAR_NAMES_MAX),
            overall: Mutex::new(0),
            per_name: Bucket::new(limits.per_name_burst, limits.per_name_refill),
            per_address: Bucket::new(limits.per_address_burst, limits.per_address_refill),
            overall_bucket: Bucket::new(limits.overall_burst, limits.overall_refill),
        }
    }

    /// Counts an attempt by an anonymous client at a name, given by its tag. The error is the number of seconds until
    /// the next attempt is allowed.
    pub(crate) fn attempt(&self, name: &[u8; 32], from: ClientKey, now: Timestamp) -> Result<Attempt, u64> {
        let now = now.as_micros();
        let mut overall = self.overall();
        let attempt = |is_familiar| Attempt { name: *name, address: from, is_familiar };
        if let Some(taken) = self.attempt_at_familiar_address(name, from, now) {
            return taken.map(|()| attempt(true));
        }
        // The address is checked first: a client that tries too often learns nothing about names and takes nothing from
        // their buckets.
        let address_after = match from {
            ClientKey::Unidentified => None,
            ClientKey::Address(_) | ClientKey::User(_) | ClientKey::ChangesOf(_) => {
                Some(self.take_from_address(from, *overall, now)?)
            }
        };
        let name_after = self.per_name.take_one(self.names.get(name).unwrap_or_default(), now)?;
        let overall_after = self.overall_bucket.take_one(*overall, now)?;
        self.names.insert(*name, name_after);
        address_after.into_iter().for_each(|full_at| self.addresses.insert(from, full_at));
        *overall = overall_after;
        Ok(attempt(false))
    }

    /// Counts an attempt by a caller who is already identified by their account or by a valid link. No other client can
    /// make it, so it takes from no bucket that others need.
    pub(crate) fn attempt_by_identified(&self, key: &[u8; 32], now: Timestamp) -> Result<(), u64> {
        let _counting = self.overall();
        let full_at = self.names.get(key).unwrap_or_default();
        self.names.insert(*key, self.per_name.take_one(full_at, now.as_micros())?);
        Ok(())
    }

    /// Undoes the count of an attempt that failed through no fault of the caller.
    pub(crate) fn give_back(&self, attempt: &Attempt) {
        let mut overall = self.overall();
        if attempt.is_familiar {
            if let Some(mut entries) = self.familiar.get(&attempt.name) {
                let entry = entries.iter_mut().flatten().find(|entry| entry.address == attempt.address);
                entry.into_iter().for_each(|entry| self.per_name.give_back(&mut entry.full_at));
                self.familiar.insert(attempt.name, entries);
            }
            return;
        }
        self.overall_bucket.give_back(&mut overall);
        if let Some(mut full_at) = self.names.get(&attempt.name) {
            self.per_name.give_back(&mut full_at);
            self.names.insert(attempt.name, full_at);
        }
        if let Some(mut full_at) = self.addresses.get(&attempt.address) {
            self.per_address.give_back(&mut full_at);
            self.addresses.insert(attempt.address, full_at);
        }
    }

    /// Undoes the count of a successful attempt, resets the bucket of its name, and remembers its address for the name.
    pub(crate) fn succeeded(&self, attempt: &Attempt, now: Timestamp) {
        self.give_back(attempt);
        let _counting = self.overall();
        self.names.remove(&attempt.name);
        if attempt.address == ClientKey::Unidentified {
            return;
        }
        let now = now.as_micros();
        let mut entries = self.familiar.get(&attempt.name).unwrap_or_default();
        let known_index =
            entries.iter().position(|entry| entry.is_some_and(|entry| entry.address == attempt.address));
        // Otherwise a free entry, or the least recently used one.
        let oldest = || {
            (0..entries.len()).min_by_key(|at| entries.get(*at).copied().flatten().map(|p| p.signed_in_at))
        };
        if let Some(entry) = known_index.or_else(oldest).and_then(|at| entries.get_mut(at)) {
            *entry = Some(FamiliarAddress { address: attempt.address, signed_in_at: now, full_at: now });
            self.familiar.insert(attempt.name, entries);
        }
    }

    /// Resets the bucket of an identified caller who gave the right password.
    pub(crate) fn identified_succeeded(&self, key: &[u8; 32]) {
        self.names.remove(key);
    }

    /// Counts an attempt at an address that the name recently signed in from. None when the address is no such one.
    fn attempt_at_familiar_address(
        &self,
        name: &[u8; 32],
        from: ClientKey,
        now: i64,
    ) -> Option<Result<(), u64>> {
        let mut entries = self.familiar.get(name)?;
        let is_recent = |entry: &&mut FamiliarAddress| {
            entry.address == from && now.saturating_sub(entry.signed_in_at) < FAMILIAR_MICROS
        };
        let entry = entries.iter_mut().flatten().find(is_recent)?;
        let taken = self.per_name.take_one(entry.full_at, now).map(|after| entry.full_at = after);
        self.familiar.insert(*name, entries);
        Some(taken)
    }

    /// The state of an address's bucket after one more attempt. Once more than half of the overall bucket is used, an
    /// address must have failed less often than there are attempts left overall. So several addresses that try as often
    /// as they can still leave attempts to others.
    fn take_from_address(&self, from: ClientKey, overall: FullAt, now: i64) -> Result<FullAt, u64> {
        let full_at = self.addresses.get(&from).unwrap_or_default();
        let taken_overall = self.overall_bucket.taken(overall, now);
        let taken = self.per_address.taken(full_at, now);
        let left = self.overall_bucket.burst - taken_overall;
        if taken_overall > self.overall_bucket.burst / 2 && taken >= left {
            return Err(seconds(self.per_address.refill_micros));
        }
        self.per_address.take_one(full_at, now)
    }

    fn overall(&self) -> MutexGuard<'_, FullAt> {
        self.overall.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limiter() -> AttemptLimiter {
        AttemptLimiter::new(&SignInLimits {
            per_name_burst: 3,
            per_name_refill: Duration::from_secs(10),
            per_address_burst: 4,
            per_address_refill: Duration::from_secs(5),
            overall_burst: 12,
            overall_refill: Duration::from_secs(1),
            ..SignInLimits::default()
        })
    }

    fn second(second: i64) -> Timestamp {
        Timestamp::from_micros(second * 1_000_000).unwrap()
    }

    fn from(number: u8) -> ClientKey {
        ClientKey::address(Some([192, 0, 2, number].into()))
    }

    fn attempt_at(limiter: &AttemptLimiter, name: u8, from: ClientKey, at: i64) -> Result<(), u64> {
        limiter.attempt(&[name; 32], from, second(at)).map(drop)
    }

    #[test]
    fn name_gets_burst_then_one_attempt_per_refill() {
        let limiter = limiter();
        for _ in 0..3 {
            assert_eq!(attempt_at(&limiter, 1, ClientKey::Unidentified, 1_000), Ok(()));
        }
        assert_eq!(attempt_at(&limiter, 1, ClientKey::Unidentified, 1_000), Err(10));
        assert_eq!(attempt_at(&limiter, 1, ClientKey::Unidentified, 1_009), Err(1));
        assert_eq!(attempt_at(&limiter, 1, ClientKey::Unidentified, 1_010), Ok(()));
        assert_eq!(attempt_at(&limiter, 1, ClientKey::Unidentified, 1_010), Err(10));
    }

    #[test]
    fn overall_limit_is_not_used_up_by_refused_attempts() {
        let limiter = limiter();
        for name in 0..12 {
            assert_eq!(attempt_at(&limiter, name, ClientKey::Unidentified, 1_000), Ok(()));
        }
        for _ in 0..10 {
            assert_eq!(attempt_at(&limiter, 99, ClientKey::Unidentified, 1_000), Err(1));
        }
        for at in [1_001, 1_002, 1_003] {
            assert_eq!(attempt_at(&limiter, 99, ClientKey::Unidentified, at), Ok(()));
        }
    }

    #[test]
    fn greedy_addresses_leave_attempts_to_others() {
        let limiter = limiter();
        let tries = |address| {
            (0..20).filter(|name| attempt_at(&limiter, *name, from(address), 1_000).is_ok()).count()
        };
        assert_eq!((tries(1), tries(2), tries(3), tries(4)), (4, 4, 2, 1));
        assert_eq!(attempt_at(&limiter, 99, from(5), 1_000), Ok(()));
    }

    #[test]
    fn successful_attempts_are_not_counted() {
        let limiter = limiter();
        for name in 0..100 {
            let attempt = limiter.attempt(&[name; 32], from(1), second(1_000)).unwrap();
            limiter.succeeded(&attempt, second(1_000));
        }
        assert_eq!(*limiter.overall(), 1_000 * 1_000_000);
        for name in 100..104 {
            assert_eq!(attempt_at(&limiter, name, from(1), 1_000), Ok(()));
        }
        assert!(attempt_at(&limiter, 104, from(1), 1_000).is_err());
    }

    #[test]
    fn familiar_address_is_not_locked_out_by_others() {
        let limiter = limiter();
        let attempt = limiter.attempt(&[1; 32], from(1), second(0)).unwrap();
        limiter.succeeded(&attempt, second(0));
        // Other clients use up the name's bucket and the overall one.
        while attempt_at(&limiter, 1, from(2), 1_000).is_ok() {}
        for name in 10..50 {
            let _ = attempt_at(&limiter, name, ClientKey::Unidentified, 1_000);
        }
        for _ in 0..3 {
            assert_eq!(attempt_at(&limiter, 1, from(1), 1_000), Ok(()));
        }
        assert_eq!(
            attempt_at(&limiter, 1, from(1), 1_000),
            Err(10),
            "guessing is limited at a familiar address too"
        );
        assert!(attempt_at(&limiter, 1, from(3), 1_000).is_err());
        // After thirty days the address is no longer remembered.
        let later = 31 * 24 * 3_600;
        while attempt_at(&limiter, 1, from(2), later).is_ok() {}
        assert!(attempt_at(&limiter, 1, from(1), later).is_err());
    }

    #[test]
    fn most_recent_familiar_addresses_are_kept() {
        let limiter = limiter();
        for address in 1..=5 {
            let at = second(1_000 * i64::from(address));
            let attempt = limiter.attempt(&[1; 32], from(address), at).unwrap();
            limiter.succeeded(&attempt, at);
        }
        while attempt_at(&limiter, 1, ClientKey::Unidentified, 6_000).is_ok() {}
        let is_known = |address| attempt_at(&limiter, 1, from(address), 6_000).is_ok();
        assert_eq!([1, 2, 3, 4, 5].map(is_known), [false, true, true, true, true]);
    }

    #[test]
    fn identified_callers_use_no_shared_bucket() {
        let limiter = limiter();
        for key in 0..100 {
            for _ in 0..3 {
                assert_eq!(limiter.attempt_by_identified(&[key; 32], second(1_000)), Ok(()));
            }
            assert_eq!(limiter.attempt_by_identified(&[key; 32], second(1_000)), Err(10));
        }
        assert_eq!(attempt_at(&limiter, 200, from(1), 1_000), Ok(()));
    }

    #[test]
    fn clock_set_back_does_not_extend_lockout() {
        let limiter = limiter();
        assert_eq!(attempt_at(&limiter, 1, ClientKey::Unidentified, 100_000), Ok(()));
        assert_eq!(attempt_at(&limiter, 1, ClientKey::Unidentified, 1_000), Err(10));
        assert_eq!(attempt_at(&limiter, 1, ClientKey::Unidentified, 1_010), Err(10));
    }
}

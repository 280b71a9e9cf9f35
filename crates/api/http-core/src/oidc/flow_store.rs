//! What one server remembers of sign-in flows until they expire: which ones have returned, and when the provider may be
//! polled about a device again. Each server remembers its own flows. Even so, the provider accepts a code only once.

use charter_events::Timestamp;
use std::{
    collections::HashMap,
    sync::{Mutex, PoisonError},
};

/// How many flows of a kind are remembered. Above that, the flow that expires first is removed. A client that causes
/// this for its own returned flow gains nothing: the provider accepts a code only once.
const FLOWS_MAX: usize = 20_000;
/// How much longer the interval gets when the provider requests that (RFC 8628, 3.5), in seconds.
const SLOWER_SECONDS: u64 = 5;
const MICROS: i64 = 1_000_000;

/// A bounded record of the flows that this server has seen.
#[derive(Default)]
pub struct FlowStore(Mutex<HashMap<[u8; 32], Flow>>);

struct Flow {
    /// When the provider may be polled about it again; `None` after the flow has ended.
    next_at: Option<i64>,
    interval: u64,
    until: i64,
}

/// Whether the provider may be polled about a device flow now.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PollPermission {
    /// It may be polled.
    Now,
    /// It may be polled after this many seconds.
    Later(u64),
    /// The flow has ended.
    Ended,
}

impl FlowStore {
    /// Marks a flow as returned. Returns whether this is the first time.
    pub fn mark_returned(&self, id: [u8; 32], until: i64, now: Timestamp) -> bool {
        let flow = Flow { next_at: None, interval: 0, until };
        self.with(id, now, || flow, |_, new| new)
    }

    /// Returns whether the provider may be polled about a flow now. If so, it may not be polled again for one interval.
    pub fn request_poll(&self, id: [u8; 32], interval: u64, until: i64, now: Timestamp) -> PollPermission {
        let begin = || Flow { next_at: Some(now.as_micros()), interval, until };
        self.with(id, now, begin, |flow, _| match flow.next_at {
            None => PollPermission::Ended,
            Some(at) if now.as_micros() < at => PollPermission::Later(seconds_until(at, now)),
            Some(_) => {
                flow.next_at = Some(after(now, flow.interval));
                PollPermission::Now
            }
        })
    }

    /// Makes the interval longer because the provider requests it, and returns the new one in seconds.
    pub fn slow_down(&self, id: [u8; 32], now: Timestamp) -> u64 {
        let mut flows = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(flow) = flows.get_mut(&id) else { return SLOWER_SECONDS };
        flow.interval = flow.interval.saturating_add(SLOWER_SECONDS);
        flow.next_at = Some(after(now, flow.interval));
        flow.interval
    }

    /// Marks a flow as ended.
    pub fn end(&self, id: [u8; 32]) {
        let mut flows = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(flow) = flows.get_mut(&id) {
            flow.next_at = None;
        }
    }

    fn with<T>(
        &self,
        id: [u8; 32],
        now: Timestamp,
        begin: impl FnOnce() -> Flow,
        then: impl FnOnce(&mut Flow, bool) -> T,
    ) -> T {
        let mut flows = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let is_new = !flows.contains_key(&id);
        if is_new && flows.len() >= FLOWS_MAX {
            flows.retain(|_, flow| now.as_micros() < flow.until);
            if flows.len() >= FLOWS_MAX {
                let first = flows.iter().min_by_key(|(_, flow)| flow.until).map(|(id, _)| *id);
                first.and_then(|id| flows.remove(&id));
            }
        }
        then(flows.entry(id).or_insert_with(begin), is_new)
    }
}

const fn after(now: Timestamp, seconds: u64) -> i64 {
    now.as_micros().saturating_add((seconds as i64).saturating_mul(MICROS))
}

fn seconds_until(at: i64, now: Timestamp) -> u64 {
    u64::try_from(at.saturating_sub(now.as_micros())).unwrap_or(0).div_ceil(MICROS.unsigned_abs()).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_micros(second * MICROS).unwrap()
    }

    #[test]
    fn flow_returns_once() {
        let store = FlowStore::default();
        assert!(store.mark_returned([1; 32], 600 * MICROS, at(0)));
        assert!(!store.mark_returned([1; 32], 600 * MICROS, at(1)));
        assert!(store.mark_returned([2; 32], 600 * MICROS, at(1)));
    }

    #[test]
    fn provider_is_polled_once_per_interval() {
        let store = FlowStore::default();
        let poll = |second| store.request_poll([1; 32], 5, 600 * MICROS, at(second));
        assert_eq!(poll(0), PollPermission::Now);
        assert_eq!(
            (poll(0), poll(1), poll(4)),
            (PollPermission::Later(5), PollPermission::Later(4), PollPermission::Later(1))
        );
        assert_eq!(poll(5), PollPermission::Now);
        assert_eq!(store.slow_down([1; 32], at(6)), 10);
        assert_eq!(
            (poll(15), poll(16), poll(25), poll(26)),
            (PollPermission::Later(1), PollPermission::Now, PollPermission::Later(1), PollPermission::Now)
        );
        store.end([1; 32]);
        assert_eq!(poll(60), PollPermission::Ended);
        assert_eq!(store.request_poll([2; 32], 5, 600 * MICROS, at(0)), PollPermission::Now, "another flow");
    }

    #[test]
    fn full_store_removes_flow_that_expires_first() {
        let store = FlowStore::default();
        let id = |number: u64| {
            let mut id = [0; 32];
            id[..8].copy_from_slice(&number.to_be_bytes());
            id
        };
        for number in 0..FLOWS_MAX as u64 {
            let until = 600 + i64::try_from(number).unwrap();
            assert!(store.mark_returned(id(number), until * MICROS, at(0)));
        }
        assert!(store.mark_returned([9; 32], 9_000 * MICROS, at(1)));
        assert_eq!(store.request_poll([8; 32], 5, 9_000 * MICROS, at(1)), PollPermission::Now);
        assert!(!store.mark_returned([9; 32], 9_000 * MICROS, at(1)));
        assert!(!store.mark_returned(id(2), 602 * MICROS, at(1)), "the two that expire first were removed");
        assert!(store.mark_returned(id(0), 600 * MICROS, at(1)));
    }
}

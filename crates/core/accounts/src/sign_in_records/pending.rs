//! The sign-ins that wait to be written, and the limits on them. Any client can cause failures, so those have their own
//! limits: they neither fill the disk nor displace accepted sign-ins.

use super::entry::{DAY_MICROS, Dropped, SignInEntry, SignInOutcome};
use charter_engine::ClientKey;
use charter_events::{Timestamp, UserId};
use std::collections::HashMap;
use uuid::Uuid;

const HOUR_MICROS: i64 = 3_600 * 1_000_000;
/// The most entries that wait. One call of the store takes them all.
const WAITING_MAX: usize = 5_000;

/// Sign-ins that are limited together.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Share {
    Accepted,
    AcceptedOf(UserId),
    FailuresOfAccounts,
    FailuresOf(UserId),
    FailuresWithoutAccount,
    FailuresFrom(ClientKey),
}

impl Share {
    fn all_of(entry: &SignInEntry) -> Vec<Self> {
        let from = Self::FailuresFrom(ClientKey::address(entry.address));
        match entry.user {
            Some(user) if entry.outcome == SignInOutcome::Accepted => {
                vec![Self::Accepted, Self::AcceptedOf(user)]
            }
            Some(user) => vec![Self::FailuresOfAccounts, Self::FailuresOf(user), from],
            None => vec![Self::FailuresWithoutAccount, from],
        }
    }

    const fn per_hour_max(self) -> u32 {
        match self {
            Self::Accepted => 50_000,
            Self::AcceptedOf(_) => 120,
            Self::FailuresOfAccounts => 500,
            Self::FailuresOf(_) => 30,
            Self::FailuresWithoutAccount => 200,
            Self::FailuresFrom(_) => 100,
        }
    }
}

#[derive(Default)]
pub(crate) struct Pending {
    /// The hour that `taken` counts, since 1970.
    hour: i64,
    /// Only entries that are kept add to it, so the limits bound its size too.
    taken: HashMap<Share, u32>,
    entries: Vec<SignInEntry>,
    /// The count of the present day, as far as it has come.
    dropped_today: Option<Dropped>,
    /// The counts that have changed since they were written.
    dropped: Vec<Dropped>,
}

/// A copy of what waits.
pub(crate) struct Unwritten {
    pub(crate) entries: Vec<SignInEntry>,
    pub(crate) dropped: Vec<Dropped>,
}

impl Pending {
    /// Adds an entry, or counts it as dropped. Returns whether it was added.
    pub(crate) fn add(&mut self, entry: SignInEntry) -> bool {
        let hour = entry.at.as_micros().div_euclid(HOUR_MICROS);
        if hour != self.hour {
            self.hour = hour;
            self.taken.clear();
        }
        let shares = Share::all_of(&entry);
        let is_used_up = |share: &Share| self.taken.get(share).is_some_and(|it| *it >= share.per_hour_max());
        if self.entries.len() >= WAITING_MAX || shares.iter().any(is_used_up) {
            self.count_dropped(entry.at);
            return false;
        }
        for share in shares {
            *self.taken.entry(share).or_default() += 1;
        }
        self.entries.push(entry);
        true
    }

    fn count_dropped(&mut self, at: Timestamp) {
        let of_today = self.dropped_today.filter(|day| at < day.since.saturating_add_micros(DAY_MICROS));
        let before = of_today.unwrap_or_else(|| Dropped { id: Uuid::now_v7(), since: at, count: 0 });
        let today = Dropped { count: before.count.saturating_add(1), ..before };
        self.dropped_today = Some(today);
        self.dropped.retain(|day| day.id != today.id);
        self.dropped.push(today);
    }

    pub(crate) fn unwritten(&self) -> Unwritten {
        Unwritten { entries: self.entries.clone(), dropped: self.dropped.clone() }
    }

    /// Forgets what [`Self::unwritten`] returned last, and keeps what was added since.
    pub(crate) fn mark_written(&mut self, written: &Unwritten) {
        self.entries.drain(..written.entries.len().min(self.entries.len()));
        self.dropped.retain(|day| !written.dropped.contains(day));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_store::SignInMethod;

    fn entry(user: Option<u128>, address: u16, outcome: SignInOutcome) -> SignInEntry {
        let [high, low] = address.to_be_bytes();
        SignInEntry {
            proof: None,
            id: Uuid::now_v7(),
            at: Timestamp::from_micros(1_000 * HOUR_MICROS).unwrap(),
            user: user.map(UserId::from_u128),
            method: SignInMethod::Password,
            outcome,
            reason: None,
            address: Some([10, 0, high, low].into()),
            user_agent: None,
        }
    }

    fn kept(pending: &mut Pending, make: impl Fn(u16) -> SignInEntry) -> usize {
        (0..1_000).map(|number| usize::from(pending.add(make(number)))).sum()
    }

    #[test]
    fn failures_are_limited_and_leave_room_for_accepted_sign_ins() {
        let mut pending = Pending::default();
        let refused = |user, address| entry(user, address, SignInOutcome::Refused);
        assert_eq!(kept(&mut pending, |_| refused(None, 0)), 100, "from one address");
        assert_eq!(kept(&mut pending, |number| refused(None, number)), 100, "the rest of 200");
        assert_eq!(kept(&mut pending, |number| refused(Some(1), number)), 30, "of one user");
        assert_eq!(kept(&mut pending, |number| refused(Some(number.into()), number)), 470, "the rest of 500");
        assert_eq!(kept(&mut pending, |_| entry(Some(1), 0, SignInOutcome::Accepted)), 120);
        assert_eq!(pending.unwritten().dropped.iter().map(|day| day.count).collect::<Vec<_>>(), [4_180]);

        let failure = refused(None, 0);
        assert!(pending.add(SignInEntry { at: failure.at.saturating_add_micros(HOUR_MICROS), ..failure }));
    }

    #[test]
    fn what_arrives_during_a_write_still_waits_afterwards() {
        let mut pending = Pending::default();
        kept(&mut pending, |_| entry(None, 0, SignInOutcome::Limited));
        let written = pending.unwritten();
        let late = entry(Some(1), 0, SignInOutcome::Accepted);
        assert!(pending.add(late.clone()));
        assert!(!pending.add(entry(None, 0, SignInOutcome::Limited)));

        pending.mark_written(&written);

        let rest = pending.unwritten();
        assert_eq!(rest.entries, [late]);
        assert_eq!(rest.dropped, [Dropped { count: 901, ..written.dropped[0] }]);
        pending.mark_written(&rest);
        assert!(pending.unwritten().dropped.is_empty());
    }

    #[test]
    fn memory_is_limited_while_nothing_is_written() {
        let mut pending = Pending::default();
        for user in 0..6_000 {
            pending.add(entry(Some(user), 0, SignInOutcome::Accepted));
        }
        assert_eq!(pending.unwritten().entries.len(), WAITING_MAX);
    }
}

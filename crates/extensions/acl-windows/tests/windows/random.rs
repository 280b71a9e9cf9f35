//! Seeded random descriptors.

use crate::server::{ADMIN, BOB, DEVELOPERS, STAFF, TIM, ZOYA, sid};
use charter_security_descriptor::{Ace, AceFlags, AceType, Sid, rights};

/// Returns how many cases to run, and says so.
pub(crate) fn count(what: &str, short: u64, full: u64) -> u64 {
    let count = if std::env::var_os("CHARTER_TEST_FULL").is_some() { full } else { short };
    eprintln!("{count} {what}; CHARTER_TEST_FULL=1 runs {full}");
    count
}

/// SplitMix64.
pub(crate) struct Random(pub(crate) u64);

impl Random {
    pub(crate) fn below(&mut self, limit: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let z = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        ((z ^ (z >> 31)) % limit as u64) as usize
    }

    pub(crate) fn one_in(&mut self, cases: usize) -> bool {
        self.below(cases) == 0
    }

    pub(crate) fn pick<T: Clone>(&mut self, values: &[T]) -> T {
        values[self.below(values.len())].clone()
    }

    pub(crate) fn account(&mut self) -> Sid {
        sid(self.pick(&[ADMIN, TIM, BOB, ZOYA, STAFF, DEVELOPERS]))
    }

    pub(crate) fn mask(&mut self) -> u32 {
        let any = self.below(1 << 21) as u32 & rights::FILE_ALL;
        self.pick(&[
            rights::FILE_ALL,
            rights::FILE_MODIFY,
            rights::FILE_READ,
            0x12_00A9,
            0x116,
            any,
            any,
            any,
        ])
    }

    /// Returns up to `most` explicit entries, in any order and with any flags of inheritance.
    pub(crate) fn entries(&mut self, most: usize) -> Vec<Ace> {
        let special =
            [Sid::EVERYONE, Sid::AUTHENTICATED_USERS, Sid::CREATOR_OWNER, Sid::OWNER_RIGHTS, sid(4000)];
        let count = self.below(most + 1);
        let mut entry = || {
            let kind = if self.one_in(3) { AceType::DENY } else { AceType::ALLOW };
            let sid = if self.one_in(3) { self.pick(&special) } else { self.account() };
            Ace::new(kind, AceFlags(self.below(16) as u8), self.mask(), sid)
        };
        (0..count).map(|_| entry()).collect()
    }
}

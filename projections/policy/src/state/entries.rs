//! Entries: the 16 bytes that the list of a scope holds for each grant on it.

use crate::containers::{
    index::{ContentIx, GrantIx, ObjectIx, SubjectIx},
    persistent_set::PersistentSet,
};
use charter_events::{Affects, ChildTypes, Effect, Reach};

/// One grant as the evaluator reads it. Entries order by subject (users before groups), then by grant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(crate) struct Entry {
    pub(crate) subject: SubjectIx,
    pub(crate) grant: GrantIx,
    pub(crate) content: ContentIx,
    pub(crate) flags: GrantFlags,
}

/// The entries of one scope.
pub(crate) type Entries = PersistentSet<Entry>;

/// One grant in the list of its subject, for queries that read all grants of a subject in a row. The order is by grant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(crate) struct SubjectGrant {
    pub(crate) grant: GrantIx,
    /// The object; [`ObjectIx::NONE`] is the global scope.
    pub(crate) scope: ObjectIx,
    pub(crate) content: ContentIx,
    pub(crate) flags: GrantFlags,
}

impl SubjectGrant {
    pub(crate) const fn entry(self, subject: SubjectIx) -> Entry {
        Entry { subject, grant: self.grant, content: self.content, flags: self.flags }
    }
}

/// A grant's effect, reach, and whether it has a begin or end, in 32 bits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub(crate) struct GrantFlags(pub(crate) u32);

const DENY: u32 = 1;
const TIMED: u32 = 1 << 1;
const EXISTS: u32 = 1 << 2;
const FROM_ADMINISTRATOR: u32 = 1 << 3;
const AFFECTS_SHIFT: u32 = 4;
const CHILD_TYPES_SHIFT: u32 = 8;
const FIELD: u32 = 0xF;

impl GrantFlags {
    pub(crate) const fn new(effect: Effect, reach: Reach, timed: bool) -> Self {
        let deny = if matches!(effect, Effect::Deny) { DENY } else { 0 };
        let timed = if timed { TIMED } else { 0 };
        let affects = match reach.affects {
            Affects::All => 0,
            Affects::SelfOnly => 1,
            Affects::ChildrenOnly => 2,
            Affects::SelfAndDirectChildren => 3,
            Affects::DirectChildrenOnly => 4,
        };
        let child_types = match reach.child_types {
            ChildTypes::All => 0,
            ChildTypes::Objects => 1,
            ChildTypes::Containers => 2,
        };
        Self(EXISTS | deny | timed | affects << AFFECTS_SHIFT | child_types << CHILD_TYPES_SHIFT)
    }

    #[inline]
    pub(crate) const fn is_deny(self) -> bool {
        self.0 & DENY != 0
    }

    pub(crate) const fn effect(self) -> Effect {
        if self.is_deny() { Effect::Deny } else { Effect::Allow }
    }

    /// Whether the grant has a begin or an end.
    #[inline]
    pub(crate) const fn is_timed(self) -> bool {
        self.0 & TIMED != 0
    }

    /// Whether the grant exists: it was neither revoked nor ended nor recorded as expired.
    pub(crate) const fn exists(self) -> bool {
        self.0 & EXISTS != 0
    }

    /// Whether the grant is addressed to a group, and its issuer was an administrator at the time.
    pub(crate) const fn is_from_administrator(self) -> bool {
        self.0 & FROM_ADMINISTRATOR != 0
    }

    pub(crate) const fn is_administrators_deny(self) -> bool {
        self.is_deny() && self.is_from_administrator()
    }

    pub(crate) const fn marked_as_from_administrator(self) -> Self {
        Self(self.0 | FROM_ADMINISTRATOR)
    }

    /// Returns the bits that a digest covers. Earlier releases did not mark an administrator's grants, and the digest
    /// of a log must stay the same.
    pub(crate) const fn digested_bits(self) -> u32 {
        self.0 & !FROM_ADMINISTRATOR
    }

    pub(crate) const fn reach(self) -> Reach {
        let affects = match self.0 >> AFFECTS_SHIFT & FIELD {
            0 => Affects::All,
            1 => Affects::SelfOnly,
            2 => Affects::ChildrenOnly,
            3 => Affects::SelfAndDirectChildren,
            _ => Affects::DirectChildrenOnly,
        };
        let child_types = match self.0 >> CHILD_TYPES_SHIFT & FIELD {
            0 => ChildTypes::All,
            1 => ChildTypes::Objects,
            _ => ChildTypes::Containers,
        };
        Reach { affects, child_types }
    }

    /// Whether the grant reaches a target this far below its scope. For the default reach this is a single comparison.
    #[inline]
    pub(crate) const fn reaches(self, distance: usize, is_container: bool) -> bool {
        self.0 >> AFFECTS_SHIFT == 0 || self.reach().reaches(distance, is_container)
    }
}

impl PersistentSet<Entry> {
    /// Returns the entries for one subject.
    #[inline]
    pub(crate) fn addressed_to(&self, subject: SubjectIx) -> impl Iterator<Item = Entry> {
        self.range_from(&Entry { subject, ..Entry::default() })
            .take_while(move |entry| entry.subject == subject)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn grant_flags_return_what_they_were_built_from() {
        use Affects::*;
        for affects in [All, SelfOnly, ChildrenOnly, SelfAndDirectChildren, DirectChildrenOnly] {
            for child_types in [ChildTypes::All, ChildTypes::Objects, ChildTypes::Containers] {
                for (effect, timed) in [(Effect::Allow, true), (Effect::Deny, false)] {
                    let reach = Reach { affects, child_types };
                    let flags = GrantFlags::new(effect, reach, timed);
                    assert_eq!((flags.effect(), flags.reach(), flags.is_timed()), (effect, reach, timed));
                    assert!(flags.exists() && !GrantFlags::default().exists());
                    for distance in 0..4 {
                        for is_container in [true, false] {
                            assert_eq!(
                                flags.reaches(distance, is_container),
                                reach.reaches(distance, is_container)
                            );
                        }
                    }
                }
            }
        }
    }
}

//! Remembers the latest changes that leave no trace in the state, such as a revocation.
//!
//! An application's comparison must not bring back what was removed after the comparison began. Existing things have
//! `changed_at` for that, and this list covers the rest. No check depends on the list. It is bounded, and is neither in
//! snapshots nor in the digest, so a policy says from which version on it knows the changes.

use crate::{Policy, work};
use charter_events::{EndedBy, Event, GrantId, GroupId, NameTag, ObjectId, Offset, Scope, Subject, UserId};
use std::{
    collections::BTreeSet,
    hash::{BuildHasher, BuildHasherDefault, DefaultHasher},
};

/// The most changes that a policy remembers. They take one MiB.
pub const RECENT_CHANGES_MAX: usize = 65_536;

/// A change that the state does not show. Names are as they are stored.
#[derive(Debug, Clone, Copy, Hash)]
#[non_exhaustive]
pub enum RecentChange<'a> {
    /// An object was deleted, or lost this external id.
    ObjectGone {
        /// The type of the object.
        object_type: &'a str,
        /// The external id that the object had.
        external_id: &'a str,
    },
    /// A grant was revoked, or ended with something else.
    GrantGone {
        /// The scope of the grant.
        scope: Scope,
        /// The subject of the grant.
        subject: Subject,
    },
    /// The group with this slug was deleted, or got another slug.
    GroupGone(&'a str),
    /// A group was created or renamed, or gained a member.
    GroupGrew(GroupId),
    /// A user joined or left a group.
    Membership {
        /// The group.
        group: GroupId,
        /// The user.
        user: UserId,
    },
    /// The role with this slug was deleted.
    RoleGone(&'a str),
    /// A user was erased, or lost the external id with this tag.
    UserGone(NameTag),
    /// A ceiling was set or removed.
    Ceiling {
        /// The scope of the ceiling.
        scope: Scope,
        /// The slug of the ceiling.
        slug: &'a str,
    },
}

impl RecentChange<'_> {
    /// Only a hash is kept. A collision makes a comparison leave one difference alone, which is safe.
    fn fingerprint(self) -> u64 {
        BuildHasherDefault::<DefaultHasher>::default().hash_one(self)
    }
}

/// The changes after one version.
#[derive(Debug, Clone)]
pub struct ChangesSince(BTreeSet<u64>);

impl ChangesSince {
    /// Whether a change was made.
    pub fn contains(&self, change: RecentChange<'_>) -> bool {
        !self.0.is_empty() && self.0.contains(&change.fingerprint())
    }
}

#[derive(Debug, Clone, Copy)]
struct Remembered {
    offset: Offset,
    fingerprint: u64,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct RecentChanges {
    /// The list has every change after this version.
    complete_after: Offset,
    oldest_first: imbl::Vector<Remembered>,
}

impl RecentChanges {
    pub(crate) fn after(version: Offset) -> Self {
        Self { complete_after: version, oldest_first: imbl::Vector::new() }
    }

    fn add(&mut self, offset: Offset, fingerprint: u64) {
        if self.oldest_first.len() == RECENT_CHANGES_MAX
            && let Some(forgotten) = self.oldest_first.pop_front()
        {
            self.complete_after = forgotten.offset;
        }
        self.oldest_first.push_back(Remembered { offset, fingerprint });
    }
}

impl Policy {
    /// Returns the changes after a version at which an integration existed. Returns `None` if the policy does not know
    /// them all: there were too many, or the policy was loaded from a later snapshot.
    pub fn changes_since(&self, version: Offset) -> Option<ChangesSince> {
        let known = &self.recent_changes;
        if version < known.complete_after || version > self.version {
            return None;
        }
        let later = known.oldest_first.iter().rev().take_while(|change| change.offset > version);
        Some(ChangesSince(later.inspect(|_| work::count(10)).map(|change| change.fingerprint).collect()))
    }

    /// Remembers an event before it is applied, while what it removes is still known.
    pub(crate) fn note_recent_change(&mut self, event: &Event, offset: Offset) {
        if !self.has_integrations() {
            return;
        }
        if let Some(fingerprint) = self.change_by(event).map(RecentChange::fingerprint) {
            self.recent_changes.add(offset, fingerprint);
        }
        if let Event::GroupMemberAdded(e) = event {
            self.recent_changes.add(offset, RecentChange::GroupGrew(e.group).fingerprint());
        }
    }

    fn change_by<'a>(&'a self, event: &'a Event) -> Option<RecentChange<'a>> {
        let tag_of = |user: UserId| self.user(user)?.profile?.external_id;
        let group_gone = |group: GroupId| Some(RecentChange::GroupGone(self.group(group)?.slug.as_str()));
        match event {
            Event::ObjectDeleted(e) => self.object_gone(e.object),
            Event::ObjectRenamed(e) if self.object(e.object)?.external_id != e.external_id.as_ref() => {
                self.object_gone(e.object)
            }
            Event::GrantRevoked(e) => self.grant_gone(e.grant),
            // The end of a deleted object's grants needs no entry, because the object gets its own entry.
            Event::GrantEnded(e) if !matches!(e.by, EndedBy::Object(_)) => self.grant_gone(e.grant),
            Event::GroupCreated(e) => Some(RecentChange::GroupGrew(e.group)),
            Event::GroupRenamed(e) => Some(RecentChange::GroupGrew(e.group)),
            Event::GroupDeleted(e) => group_gone(e.group),
            Event::GroupSlugChanged(e) => group_gone(e.group),
            Event::GroupMemberAdded(e) => Some(RecentChange::Membership { group: e.group, user: e.user }),
            Event::GroupMemberRemoved(e) => Some(RecentChange::Membership { group: e.group, user: e.user }),
            Event::RoleDeleted(e) => Some(RecentChange::RoleGone(self.role(e.role)?.slug.as_str())),
            Event::UserErased(e) => tag_of(e.user).map(RecentChange::UserGone),
            Event::UserProfileChanged(e) => {
                tag_of(e.user).filter(|tag| e.profile.external_id != Some(*tag)).map(RecentChange::UserGone)
            }
            Event::CeilingSet(e) => Some(RecentChange::Ceiling { scope: e.scope, slug: e.slug.as_str() }),
            Event::CeilingRemoved(e) => {
                let ceiling = self.ceilings.get(e.ceiling)?;
                Some(RecentChange::Ceiling {
                    scope: self.scope_of(ceiling.scope),
                    slug: ceiling.slug.as_str(),
                })
            }
            _ => None,
        }
    }

    fn object_gone(&self, id: ObjectId) -> Option<RecentChange<'_>> {
        let object = self.object(id)?;
        let external_id = object.external_id?.as_str();
        Some(RecentChange::ObjectGone { object_type: object.object_type.as_str(), external_id })
    }

    fn grant_gone(&self, id: GrantId) -> Option<RecentChange<'_>> {
        let grant = self.grant(id)?;
        Some(RecentChange::GrantGone { scope: grant.scope, subject: grant.subject })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn policy_that_has_forgotten_a_change_does_not_answer_for_earlier_versions() {
        let offset = |number: usize| Offset::new(number as u64).unwrap();
        let mut policy = Policy { version: offset(RECENT_CHANGES_MAX + 2), ..Policy::default() };
        for number in 1..=RECENT_CHANGES_MAX + 2 {
            policy.recent_changes.add(offset(number), number as u64);
        }
        assert!(policy.changes_since(offset(1)).is_none());
        assert_eq!(policy.changes_since(offset(2)).unwrap().0.len(), RECENT_CHANGES_MAX);
        assert!(policy.changes_since(offset(RECENT_CHANGES_MAX + 3)).is_none());
    }
}

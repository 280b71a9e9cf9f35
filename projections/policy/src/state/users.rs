//! Users, groups and memberships.

use super::{entries::SubjectGrant, subject_filter::SubjectFilter};
use crate::{
    containers::{
        index::{GroupIx, ObjectIx, UserIx},
        intern::Interner,
        persistent_set::PersistentSet,
        persistent_vec::PersistentVec,
    },
    state::{keepers::Openers, suspensions::Suspension},
};
use charter_events::{
    DisplayName, ExternalId, NameTag, Offset, SealedProfile, Slug, Timestamp, UserId, UserKind,
};
use imbl::OrdMap;
use smallvec::SmallVec;

/// Copying a page copies the values of each set on it, so a command that changes one set pays for all of them.
const SETS_A_PAGE: usize = 8;

/// The data of a user that every query reads, in one cache line.
#[derive(Debug, Clone, Default)]
#[repr(align(64))]
pub(crate) struct UserNode {
    pub(crate) active: bool,
    /// The user's groups, sorted.
    pub(crate) groups: SmallVec<[GroupIx; 8]>,
    /// The user and their groups.
    pub(crate) subjects: SubjectFilter,
}

/// The data of a user that is only displayed.
#[derive(Debug, Clone)]
pub(crate) struct UserFacts {
    pub(crate) kind: UserKind,
    pub(crate) status: UserStatus,
    pub(crate) profile: Option<SealedProfile>,
    pub(crate) has_password: bool,
    pub(crate) erase_at: Option<Timestamp>,
    /// The status before deletion was scheduled, restored if that is cancelled.
    pub(crate) before_deletion: Option<UserStatus>,
    pub(crate) changed_at: Offset,
    pub(crate) created_at: Timestamp,
    pub(crate) sessions_ended: Option<Offset>,
    pub(crate) openers: Openers,
    pub(crate) suspension: Suspension,
    /// Whether this user has given a person or a group an external id.
    pub(crate) has_given_external_id: bool,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Users {
    pub(crate) ids: Interner,
    pub(crate) nodes: PersistentVec<UserNode, 62>,
    pub(crate) facts: PersistentVec<Option<UserFacts>, 30>,
    pub(crate) grants: PersistentVec<PersistentSet<SubjectGrant>, SETS_A_PAGE>,
    pub(crate) owned: PersistentVec<PersistentSet<ObjectIx>, SETS_A_PAGE>,
    pub(crate) tags: OrdMap<NameTag, UserIx>,
}

impl Users {
    #[inline]
    pub(crate) fn node(&self, ix: UserIx) -> Option<&UserNode> {
        self.nodes.get(ix.as_usize())
    }

    pub(crate) fn get(&self, ix: UserIx) -> Option<&UserFacts> {
        self.facts.get(ix.as_usize())?.as_ref()
    }

    pub(crate) fn grants(&self, ix: UserIx) -> Option<&PersistentSet<SubjectGrant>> {
        self.grants.get(ix.as_usize())
    }

    /// Adds a user whose id has just been interned.
    pub(crate) fn push(&mut self, facts: UserFacts) {
        let subjects = SubjectFilter::of(UserIx(self.nodes.len() as u32), &[]);
        self.nodes.push(UserNode {
            active: facts.status == UserStatus::Active,
            groups: SmallVec::new(),
            subjects,
        });
        self.grants.push(PersistentSet::default());
        self.owned.push(PersistentSet::default());
        self.facts.push(Some(facts));
    }

    /// Releases the user's name tags, so that other users may take them.
    pub(crate) fn free_tags(&mut self, ix: UserIx) {
        let Some(Some(facts)) = self.facts.get(ix.as_usize()) else { return };
        for tag in facts.profile.iter().flat_map(SealedProfile::tags) {
            self.tags.remove(&tag);
        }
    }

    /// Assigns all tags of a profile to a user. Returns the first tag that belongs to another user, and then assigns
    /// none.
    pub(crate) fn claim_tags(&mut self, ix: UserIx, profile: &SealedProfile) -> Result<(), NameTag> {
        if let Some(taken) = profile.tags().find(|tag| self.tags.get(tag).is_some_and(|other| *other != ix)) {
            return Err(taken);
        }
        for tag in profile.tags() {
            self.tags.insert(tag, ix);
        }
        Ok(())
    }
}

/// The user who created a group, with the kind that they had then.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(crate) enum Creator {
    Person(UserId),
    Service(UserId),
}

/// The data of a group.
#[derive(Debug, Clone)]
pub(crate) struct GroupFacts {
    pub(crate) slug: Slug,
    pub(crate) name: DisplayName,
    pub(crate) external_id: Option<ExternalId>,
    /// The name of a built-in group, such as `@people`.
    pub(crate) built_in: Option<String>,
    /// The user who created the group, unless a module or the system did.
    pub(crate) created_by: Option<Creator>,
    pub(crate) changed_at: Offset,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Groups {
    pub(crate) ids: Interner,
    pub(crate) facts: PersistentVec<Option<GroupFacts>, 64>,
    pub(crate) members: PersistentVec<PersistentSet<UserIx>, SETS_A_PAGE>,
    pub(crate) grants: PersistentVec<PersistentSet<SubjectGrant>, SETS_A_PAGE>,
    pub(crate) slugs: OrdMap<Slug, GroupIx>,
}

impl Groups {
    pub(crate) fn get(&self, ix: GroupIx) -> Option<&GroupFacts> {
        self.facts.get(ix.as_usize())?.as_ref()
    }

    pub(crate) fn members(&self, ix: GroupIx) -> Option<&PersistentSet<UserIx>> {
        self.members.get(ix.as_usize())
    }

    pub(crate) fn grants(&self, ix: GroupIx) -> Option<&PersistentSet<SubjectGrant>> {
        self.grants.get(ix.as_usize())
    }

    /// Adds a group whose id has just been interned.
    pub(crate) fn push(&mut self, facts: Option<GroupFacts>) {
        self.facts.push(facts);
        self.members.push(PersistentSet::default());
        self.grants.push(PersistentSet::default());
    }
}

/// The status of an account.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
pub enum UserStatus {
    /// The user can sign in and has their permissions.
    Active,
    /// The invitation is not accepted yet. Grants can be issued already.
    Invited,
    /// The account is blocked. It keeps all its data.
    Suspended,
    /// The account is blocked and will be erased.
    AwaitingDeletion,
    /// The account is erased. Only its id stays known.
    Erased,
}

impl UserStatus {
    /// Returns the name used in the API.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Active => "active",
            Self::Invited => "invited",
            Self::Suspended => "suspended",
            Self::AwaitingDeletion => "awaiting_deletion",
            Self::Erased => "erased",
        }
    }
}

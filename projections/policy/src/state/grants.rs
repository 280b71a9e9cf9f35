//! Grants: their subject, content and scope, and which of them begin or end.

use super::entries::{Entry, GrantFlags, SubjectGrant};
use crate::containers::{
    index::{ActorIx, ContentIx, GrantIx, ITEMS_MAX, ObjectIx, SubjectIx},
    intern::Interner,
    persistent_set::PersistentSet,
    persistent_vec::PersistentVec,
    sparse_vec::SparseVec,
};
use charter_events::{Actor, Offset, Timestamp};
use imbl::{GenericHashMap, shared_ptr::DefaultSharedPtr};
use std::hash::{BuildHasherDefault, DefaultHasher};

/// A grant. The scope [`ObjectIx::NONE`] is the global one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Grant {
    pub(crate) subject: SubjectIx,
    pub(crate) content: ContentIx,
    pub(crate) scope: ObjectIx,
    pub(crate) flags: GrantFlags,
    /// [`Timestamp::MIN`] if the grant has no begin.
    pub(crate) not_before: Timestamp,
    /// [`End::NEVER`] if the grant has no end.
    pub(crate) expires_at: End,
}

/// The end of a grant. [`End::NEVER`] is later than every time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct End(i64);

impl End {
    pub(crate) const NEVER: Self = Self(i64::MAX);

    pub(crate) fn new(end: Option<Timestamp>) -> Self {
        end.map_or(Self::NEVER, |end| Self(end.as_micros()))
    }

    pub(crate) fn time(self) -> Option<Timestamp> {
        if self == Self::NEVER { None } else { Timestamp::from_micros(self.0) }
    }

    pub(crate) const fn is_after(self, now: Timestamp) -> bool {
        self.0 > now.as_micros()
    }
}

impl Default for End {
    fn default() -> Self {
        Self::NEVER
    }
}

impl Grant {
    pub(crate) const fn entry(&self, ix: GrantIx) -> Entry {
        Entry { subject: self.subject, grant: ix, content: self.content, flags: self.flags }
    }

    pub(crate) const fn subject_grant(&self, ix: GrantIx) -> SubjectGrant {
        SubjectGrant { grant: ix, scope: self.scope, content: self.content, flags: self.flags }
    }

    pub(crate) fn is_active(&self, now: Timestamp) -> bool {
        self.not_before <= now && self.expires_at.is_after(now)
    }
}

/// The data of a grant that is only displayed.
#[derive(Debug, Clone, Copy)]
pub(crate) struct GrantFacts {
    pub(crate) issued_at: Timestamp,
    pub(crate) changed_at: Offset,
    pub(crate) issued_by: ActorIx,
}

impl Default for GrantFacts {
    fn default() -> Self {
        Self { issued_at: Timestamp::MIN, changed_at: Offset::ZERO, issued_by: ActorIx(u32::MAX) }
    }
}

pub(crate) type GrantList = SparseVec<Grant, 255>;
pub(crate) type GrantFactsList = SparseVec<GrantFacts, 255>;

#[derive(Debug, Clone, Default)]
pub(crate) struct Grants {
    pub(crate) ids: Interner,
    pub(crate) hot: GrantList,
    pub(crate) facts: GrantFactsList,
    /// Existing grants with a begin or an end, by subject.
    pub(crate) timed: PersistentSet<(SubjectIx, GrantIx)>,
    /// Existing grants with an end, by that end.
    pub(crate) ending: PersistentSet<(End, GrantIx)>,
    /// Existing denies to groups that administrators issued, by subject.
    pub(crate) administrators_denies: PersistentSet<(SubjectIx, GrantIx)>,
    pub(crate) actors: PersistentVec<Option<Actor>, 64>,
    actor_index: GenericHashMap<Actor, ActorIx, BuildHasherDefault<DefaultHasher>, DefaultSharedPtr>,
}

impl Grants {
    /// Returns a grant that exists.
    #[inline]
    pub(crate) fn get(&self, ix: GrantIx) -> Option<&Grant> {
        self.hot.get(ix.as_usize()).filter(|grant| grant.flags.exists())
    }

    /// Frees a grant and its id. No index of grants may hold the grant any more.
    pub(crate) fn remove(&mut self, ix: GrantIx) {
        self.ids.remove(ix.0);
        self.hot.remove(ix.as_usize());
        self.facts.remove(ix.as_usize());
    }

    /// Returns the index of an actor, interning it if it is new.
    pub(crate) fn intern_actor(&mut self, actor: &Actor) -> Option<ActorIx> {
        if let Some(ix) = self.actor_index.get(actor) {
            return Some(*ix);
        }
        if self.actors.len() >= ITEMS_MAX {
            return None;
        }
        let ix = ActorIx(self.actors.push(Some(actor.clone())) as u32);
        self.actor_index.insert(actor.clone(), ix);
        Some(ix)
    }
}

//! The two states that are compared, and the filter that selects a part of their decisions.

use crate::{
    Policy,
    containers::index::{GrantIx, KeyIx, ObjectIx, UserIx},
};
use charter_events::{GrantId, ObjectId, PermissionKey, Scope, Timestamp, UserId};

/// Which decisions are compared. A filter that is absent does not restrict them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DiffFilter {
    /// Compares only this user.
    pub user: Option<UserId>,
    /// Compares only this scope.
    pub scope: Option<Scope>,
    /// Compares only this key.
    pub key: Option<PermissionKey>,
    /// An administrator has their permissions on every scope. If `false`, a single row ([`DiffScope::Everywhere`])
    /// shows that a user became an administrator or ceased to be one, and objects that were created or deleted cause no
    /// rows for administrators. If `true`, there is a row for each scope instead.
    pub every_place: bool,
}

/// One of the two states, with the time it is evaluated at.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PolicyAt<'p> {
    pub(crate) policy: &'p Policy,
    pub(crate) now: Timestamp,
}

/// Both states. Dense indexes mean the same in both, because they are given in order of creation and never reused.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PolicyPair<'p> {
    pub(crate) before: PolicyAt<'p>,
    pub(crate) after: PolicyAt<'p>,
    /// Whether `before` follows from `after`, so that the comparison looks back in time.
    pub(crate) is_reversed: bool,
}

/// Selects one of the two states.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Side {
    Before,
    After,
}

impl Side {
    pub(crate) const fn other(self) -> Self {
        match self {
            Self::Before => Self::After,
            Self::After => Self::Before,
        }
    }
}

/// The filter in dense indexes. The scope [`ObjectIx::NONE`] is the global one.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ResolvedFilter {
    pub(crate) user: Option<UserIx>,
    pub(crate) scope: Option<ObjectIx>,
    pub(crate) key: Option<KeyIx>,
    /// Whether a change of an administrator is one row.
    pub(crate) merges_administrators: bool,
}

impl<'p> PolicyPair<'p> {
    pub(crate) const BOTH: [Side; 2] = [Side::Before, Side::After];

    pub(crate) const fn get(self, side: Side) -> PolicyAt<'p> {
        match side {
            Side::Before => self.before,
            Side::After => self.after,
        }
    }

    /// Returns the later state, which knows every user, key and type of the other.
    pub(crate) fn later(self) -> &'p Policy {
        if self.is_reversed { self.before.policy } else { self.after.policy }
    }

    /// Returns the id of a grant that either state has.
    pub(crate) fn grant_id(self, grant: GrantIx) -> GrantId {
        let state = if self.after.policy.grants.get(grant).is_some() { self.after } else { self.before };
        state.policy.grant_id(grant)
    }

    /// Returns the id of an object that either state has.
    pub(crate) fn object_id(self, object: ObjectIx) -> ObjectId {
        let state = if self.after.policy.objects.node(object).is_some() { self.after } else { self.before };
        state.policy.object_id(object)
    }

    pub(crate) fn scope_of(self, object: ObjectIx) -> Scope {
        object.to_option().map_or(Scope::Global, |object| Scope::Object(self.object_id(object)))
    }

    /// Returns each object that either state has once, in no particular order.
    pub(crate) fn objects(self) -> impl Iterator<Item = ObjectIx> {
        let before = &self.before.policy.objects;
        let after = &self.after.policy.objects;
        let only_before = before.ids.indexes_from(0).filter(move |ix| after.node(ObjectIx(*ix)).is_none());
        after.ids.indexes_from(0).chain(only_before).map(ObjectIx)
    }

    fn object_ix(self, id: ObjectId) -> Option<ObjectIx> {
        let existing = Self::BOTH.into_iter().find_map(|side| self.get(side).policy.objects.find(id));
        existing.or_else(|| self.later().objects.was_deleted(id).then_some(ObjectIx::DELETED))
    }

    /// Resolves the ids of a filter. Returns `None` if one of them never existed: then nothing about it changed.
    pub(crate) fn resolve(self, filter: &DiffFilter) -> Option<ResolvedFilter> {
        let known = self.later();
        let user = filter.user.map(|id| known.user_ix(id).ok_or(())).transpose().ok()?;
        let scope = match filter.scope {
            None => None,
            Some(Scope::Global) => Some(ObjectIx::NONE),
            Some(Scope::Object(id)) => Some(self.object_ix(id)?),
        };
        let key =
            filter.key.as_ref().map(|key| known.catalog.key(key.as_str()).ok_or(())).transpose().ok()?;
        Some(ResolvedFilter {
            user,
            scope,
            key,
            merges_administrators: scope.is_none() && !filter.every_place,
        })
    }
}

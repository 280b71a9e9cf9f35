//! What the reader of a filter may learn from it. The rules are those of single checks: the reader sees an object if
//! they have its type's read key or read decisions on it, and needs the second to ask about another user there.

use super::{
    access::Access,
    types::{FilterQuery, FilterReader},
};
use crate::{Policy, containers::index::ObjectIx, questions::evaluator::Target};
use charter_events::{CorePermission, Effect, ObjectType, PermissionKey, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

const READ_DECISIONS: &str = CorePermission::DecisionRead.as_str();

/// The permissions of a reader. Each is `None` if they have it nowhere, or their token does not include it.
#[derive(Debug, Default)]
pub(super) struct Visibility<'p> {
    sees_all: bool,
    is_own_access: bool,
    read_decisions: Option<Access<'p>>,
    read_containers: BTreeMap<&'p ObjectType, Access<'p>>,
    read_objects: Option<Access<'p>>,
}

impl<'p> Visibility<'p> {
    pub(super) fn of(
        policy: &'p Policy,
        reader: FilterReader<'_>,
        query: &FilterQuery<'_>,
        now: Timestamp,
    ) -> Self {
        let everything = Self { sees_all: true, ..Self::default() };
        let FilterReader::Caller(caller) = reader else { return everything };
        let Some(user) = caller.user() else { return everything };
        let read_decisions = policy.permission(READ_DECISIONS).map(|known| known.key);
        // An integration sees the whole filter. Its filters are confined to its own folder, where it may read every
        // decision without a grant.
        if policy.integration_served_by(caller).is_some()
            && read_decisions.is_some_and(|key| caller.token_allows(key))
        {
            return everything;
        }
        let access_to = |key: &PermissionKey| {
            let principal = policy.active_principal(user)?;
            let requested = policy.registered_permission(key)?;
            caller.token_allows(key).then_some(Access { policy, principal, requested, now })
        };
        let read_access_to = |object_type: &str| access_to(&policy.object_type(object_type)?.definition.read);
        let read_decisions = read_decisions.and_then(access_to);
        let read_containers = policy
            .container_types()
            .filter_map(|known| Some((&known.definition.name, access_to(&known.definition.read)?)));
        Self {
            sees_all: read_decisions.is_some_and(|access| access.allows_everywhere()),
            is_own_access: user == query.user,
            read_decisions,
            read_containers: read_containers.collect(),
            read_objects: read_access_to(query.object_type),
        }
    }

    /// Whether the reader may know that a container exists.
    pub(super) fn sees_container(&self, container_type: &ObjectType, container: ObjectIx) -> bool {
        self.sees_all
            || allows(self.read_containers.get(container_type).copied(), container)
            || allows(self.read_decisions, container)
    }

    /// Whether the reader may know that an object of the filter's type exists.
    pub(super) fn sees_object(&self, object: ObjectIx) -> bool {
        self.sees_all || allows(self.read_objects, object) || allows(self.read_decisions, object)
    }

    /// Whether the reader may know the user's decision on an object.
    pub(super) fn sees_decision_on(&self, object: ObjectIx) -> bool {
        self.sees_every_decision() || allows(self.read_decisions, object)
    }

    /// Whether the reader may know the user's decision on a child that inherits and has no grants.
    pub(super) fn sees_decision_on_child(&self, child: Target) -> bool {
        self.sees_every_decision() || self.read_decisions.is_some_and(|access| access.allows(child))
    }

    /// Returns the objects on which a deny may hide a decision that their folder shows.
    pub(super) fn objects_with_deny(&self, root: ObjectIx) -> BTreeSet<ObjectIx> {
        let needed = self.read_decisions.filter(|_| !self.sees_every_decision());
        needed.map(|access| access.objects_with(Effect::Deny, root)).unwrap_or_default()
    }

    const fn sees_every_decision(&self) -> bool {
        self.sees_all || self.is_own_access
    }
}

fn allows(access: Option<Access<'_>>, object: ObjectIx) -> bool {
    access.is_some_and(|access| access.allows_object(object))
}

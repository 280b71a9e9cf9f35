//! Checks on an object that only its application stores. Such an object counts as an object without grants in its
//! parent, which is also what a list filter says about it.

use super::evaluator::{Evaluator, Target};
use crate::{Decision, DecisionReason, Policy};
use charter_events::{ExternalId, ObjectId, ObjectType, PermissionKey, Scope, Timestamp, UserId};

/// An object that Charter may not know, with the container in which its application stores it.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct ObjectInParent {
    /// The stored name of the object's type.
    pub object_type: ObjectType,
    /// The application's id of the object.
    pub external_id: ExternalId,
    /// The container that directly holds the object. Take the parent from the stored row, and never from a request.
    pub parent: ObjectId,
    /// Whether the application marks the row as private. The object then has nothing from above, even if it is
    /// registered as inheriting.
    pub is_private: bool,
}

impl ObjectInParent {
    /// The id of the object in a policy from [`Policy::with_stand_in`].
    pub const STAND_IN: ObjectId = ObjectId::from_u128(u128::MAX - 1);

    /// Describes an object as its row has it.
    pub const fn new(
        object_type: ObjectType,
        external_id: ExternalId,
        parent: ObjectId,
        is_private: bool,
    ) -> Self {
        Self { object_type, external_id, parent, is_private }
    }
}

/// The answer to a check that names a parent.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct DecisionInParent {
    /// The decision.
    pub decision: Decision,
    /// Whether Charter does not know the object, so that the parent was used.
    pub unregistered: bool,
    /// Whether Charter has the object in another parent than the named parent.
    pub parent_differs: bool,
}

impl Policy {
    /// Checks a permission on an object. If the object is not registered, the decision is that for an object without
    /// grants in the named parent. If it is registered in another parent, the named parent can only take access away.
    /// A private object has only the grants on the object itself, and the platform-wide wildcards.
    ///
    /// The permission is not set for an unknown type, for a parent that is missing or no container, and for an
    /// application's own container that can't hold the type.
    pub fn check_with_parent(
        &self,
        user: UserId,
        key: &PermissionKey,
        object: &ObjectInParent,
        now: Timestamp,
    ) -> DecisionInParent {
        let Some(id) = self.registered_as(object) else {
            let decision = self.check_unregistered(user, key, object, now);
            return DecisionInParent { decision, unregistered: true, parent_differs: false };
        };
        let stored = self.check(user, key, Scope::Object(id), now);
        let parent_differs = !self.has_parent_of_row(id, object);
        let denial = self.denial_by_row(user, key, id, object, &stored);
        DecisionInParent { decision: denial.unwrap_or(stored), unregistered: false, parent_differs }
    }

    /// Returns the decision for a registered object as its row describes it, if that decision takes a yes away. The row
    /// may have moved or become private in its application, so only a grant on the object itself still counts, and not
    /// against a ceiling of the named parent.
    #[doc(hidden)]
    pub fn denial_by_row(
        &self,
        user: UserId,
        key: &PermissionKey,
        id: ObjectId,
        object: &ObjectInParent,
        stored: &Decision,
    ) -> Option<Decision> {
        if !stored.allowed() {
            return None;
        }
        let is_granted_on_object = stored.scope == Some(Scope::Object(id));
        if self.has_parent_of_row(id, object) {
            let is_inherited = stored.because == DecisionReason::Grant && !is_granted_on_object;
            return (object.is_private && is_inherited)
                .then(|| self.denied(DecisionReason::NotSet, stored.at));
        }
        let in_parent = self.check_unregistered(user, key, object, stored.at);
        let stays =
            in_parent.allowed() || (is_granted_on_object && in_parent.because != DecisionReason::Ceiling);
        (!stays).then_some(in_parent)
    }

    /// A private row of the top level has no parent to name, and has [`ObjectId::UNKNOWN`] in its place.
    fn has_parent_of_row(&self, id: ObjectId, object: &ObjectInParent) -> bool {
        match self.ancestors(id).next() {
            Some(parent) => parent == object.parent,
            None => object.is_private && object.parent == ObjectId::UNKNOWN,
        }
    }

    /// Returns the id under which an object is registered, in whichever container.
    pub fn registered_as(&self, object: &ObjectInParent) -> Option<ObjectId> {
        let key = object.external_id.as_str();
        let found = self.resolve_object_of(object.object_type.as_str(), key);
        // Look for a folder only among the folders of the parent's application, because each has its own ids for them.
        if object.object_type.is_folder()
            && let Some(integration) = self.integration_of_object(object.parent)
        {
            return self
                .folder_by_key(integration, key)
                .or(found.filter(|id| self.lies_in(integration, *id)));
        }
        found
    }

    /// Whether a container may hold objects of a type. An application's containers hold only folders and its own types.
    pub(crate) fn may_hold_type(&self, container: ObjectId, object_type: &ObjectType) -> bool {
        let namespace = self.object_type(object_type.as_str()).map(|known| known.namespace);
        object_type.is_folder()
            || self.integration_of_object(container).is_none_or(|it| namespace == Some(&it.name))
    }

    fn check_unregistered(
        &self,
        user: UserId,
        key: &PermissionKey,
        object: &ObjectInParent,
        now: Timestamp,
    ) -> Decision {
        let Some(principal) = self.active_principal(user) else {
            return self.denied(DecisionReason::InactiveSubject, now);
        };
        let requested = self.registered_permission(key);
        let target = self.target_in_parent(object);
        let decision = self.check_principal(&mut Evaluator::new(self, now), principal, requested, target);
        // The object has no grants of its own, so any deciding grant lies above it.
        if object.is_private && decision.because == DecisionReason::Grant {
            return self.denied(DecisionReason::NotSet, now);
        }
        decision
    }

    fn target_in_parent(&self, object: &ObjectInParent) -> Option<Target> {
        let object_type = object.object_type.as_str();
        self.object_type(object_type)?;
        let parent = self.target(Scope::Object(object.parent)).filter(|parent| parent.is_container)?;
        let is_plain_folder = self.type_of_object(object.parent)?.is_folder();
        if !is_plain_folder && !self.may_hold_type(object.parent, &object.object_type) {
            return None;
        }
        Some(Target {
            object: parent.object,
            levels_below: 1,
            is_container: self.is_container_type(object_type),
        })
    }
}

//! Adds an unregistered object to a copy of the policy, so that a check on it is explained like any other check.

use super::Fold;
use crate::{Caller, ObjectInParent, Policy};
use charter_events::{EventMeta, ObjectCreated, ObjectId};

impl Policy {
    /// Returns a copy at the same version, in which an object without grants has the id [`ObjectInParent::STAND_IN`].
    /// In the parent [`ObjectId::UNKNOWN`], the object inherits nothing. Returns `None` for an unknown type, or for
    /// another parent that is missing or no container.
    pub fn with_stand_in(&self, object: &ObjectInParent) -> Option<Self> {
        let parent = Some(object.parent).filter(|parent| *parent != ObjectId::UNKNOWN);
        let created = ObjectCreated {
            object: ObjectInParent::STAND_IN,
            object_type: object.object_type.clone(),
            external_id: None,
            name: object.object_type.as_str().parse().ok()?,
            parent,
            owner: None,
            inherits: parent.is_some() && !object.is_private,
        };
        let actor = Caller::System.attribution(self);
        let meta = EventMeta { offset: self.version, recorded_at: self.recorded_at, actor };
        let mut copy = self.clone();
        Fold { policy: &mut copy, meta: &meta, event: "object.created" }.object_created(&created).ok()?;
        Some(copy)
    }
}

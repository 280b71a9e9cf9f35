//! Objects: anything a grant can be scoped to. A folder is an object of core type `folder`.

use crate::{
    ids::{ObjectId, UserId},
    names::{DisplayName, ExternalId, ObjectType},
    registry::payload,
};

payload! {
    /// An object was created. A separate event of the same command issues the owner's grant.
    ObjectCreated {
        /// The id.
        object: ObjectId,
        /// Its type.
        object_type: ObjectType,
        /// The external id, unique within the object type. Absent: the id itself.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        external_id: Option<ExternalId>,
        /// The display name.
        name: DisplayName,
        /// The folder that contains the object. Absent: the top level.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        parent: Option<ObjectId>,
        /// The owner. Absent only for imported objects.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        owner: Option<UserId>,
        /// Whether the object inherits grants from the folders above it.
        inherits: bool,
    }
}

payload! {
    /// An object's display name or external id changed.
    ObjectRenamed {
        /// The object.
        object: ObjectId,
        /// The new display name.
        name: DisplayName,
        /// The new external id. Absent: the id itself.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        external_id: Option<ExternalId>,
    }
}

payload! {
    /// An object was moved to another folder.
    ObjectMoved {
        /// The object.
        object: ObjectId,
        /// The folder that contains the object now. Absent: the top level.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        parent: Option<ObjectId>,
    }
}

payload! {
    /// An object got another owner. Separate events of the same command end the old owner's grant and issue the new
    /// one's.
    ObjectTransferred {
        /// The object.
        object: ObjectId,
        /// The new owner.
        owner: UserId,
    }
}

payload! {
    /// An object's inheritance was turned on or off.
    ObjectInheritanceChanged {
        /// The object.
        object: ObjectId,
        /// Whether the object inherits now.
        inherits: bool,
    }
}

payload! {
    /// An object was deleted. Separate events of the same command end its grants.
    ObjectDeleted {
        /// The object.
        object: ObjectId,
    }
}

//! Objects and folders.

use crate::common::{ObjectRef, UserRef, clearable, required};
use charter_events::{DisplayName, ExternalId, ObjectId, ObjectType, Offset};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// An object, with the permissions that the caller has on it.
// The type is not called `Object`, because `utoipa` reads that name as any JSON object.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Object)]
pub struct ObjectRow {
    /// The id of the object.
    #[schema(value_type = Uuid)]
    pub id: ObjectId,
    /// The type of the object.
    #[serde(rename = "type")]
    #[schema(value_type = String, example = "server")]
    pub object_type: ObjectType,
    /// The id of the object in another system. Without one, this is the object's own id.
    pub external_id: String,
    /// The display name.
    pub name: String,
    /// The folder that contains the object. Null if the object is at the top level, or if the caller can't see the
    /// folder.
    pub parent: Option<ObjectRef>,
    /// The names of the folders above the object, from the top. Null stands for one or more folders that the caller
    /// can't see. Absent at the top level.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub path: Vec<Option<String>>,
    /// The owner of the object.
    pub owner: Option<UserRef>,
    /// Whether the object takes the grants of the folders above it.
    pub inherits: bool,
    /// Present for a folder that can have groups and roles of its own.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub home: bool,
    /// The permissions that the caller has on the object, in byte order. A user interface can hide actions by it; the
    /// server checks every request again.
    pub permissions: Vec<String>,
    /// The policy version of the last change. It is also the `ETag`.
    #[schema(value_type = u64)]
    pub changed_at: Offset,
    /// Present if the object is in a folder that the caller may not see.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub parent_hidden: bool,
    /// The number of grants on the object itself, with that of its owner. Absent if the caller may not read them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub grant_count: Option<u64>,
    /// Present if the object's type is a container type: the object holds other objects, as a folder does.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub container: bool,
    /// After a transfer: what the caller should know, such as that the earlier owner keeps private objects.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

impl ObjectRow {
    /// Whether the object holds other objects: it is a folder, or has a container type.
    pub fn is_container(&self) -> bool {
        self.container || self.object_type.is_folder()
    }
}

/// An object to create. The caller becomes its owner.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ObjectCreate {
    /// The type of the object.
    #[serde(rename = "type")]
    #[schema(value_type = String, example = "server")]
    pub object_type: ObjectType,
    /// The display name. The default is the external id or, without one, the type.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128, example = "Survival")]
    pub name: Option<DisplayName>,
    /// The id of the object in another system. To set it, the caller needs the type's create permission platform-wide.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 256, example = "s1")]
    pub external_id: Option<ExternalId>,
    /// The folder to create the object in, as `folder:<id or external id>`. Without it, the object is created at the
    /// top level.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "folder:eu")]
    pub parent: Option<String>,
    /// For an integration that acts for a user: the id or slug of the role that the user gets on the object. The object
    /// then has no owner.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub creator_role: Option<String>,
}

impl ObjectCreate {
    /// Creates the request for an object at the top level, without a key or a display name.
    pub const fn new(object_type: ObjectType) -> Self {
        Self { object_type, name: None, external_id: None, parent: None, creator_role: None }
    }
}

/// Changes to an object. Absent members stay as they are; null removes a value.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ObjectPatch {
    /// The display name.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub name: Option<DisplayName>,
    /// The id of the object in another system. Null removes it.
    #[serde(default, deserialize_with = "clearable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 256)]
    pub external_id: Option<Option<ExternalId>>,
}

/// The new owner of an object.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TransferRequest {
    /// The id, username or external id of the new owner.
    #[schema(example = "bob")]
    pub owner: String,
}

/// The new folder of an object.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MoveRequest {
    /// The folder, as `folder:<id or external id>`, or null for the top level. It must be given.
    #[serde(deserialize_with = "Option::deserialize")]
    #[schema(required = true, example = "folder:eu")]
    pub parent: Option<String>,
}

/// Whether an object inherits grants.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct InheritanceRequest {
    /// Whether the object takes the grants of the folders above it.
    pub inherits: bool,
}

/// One page of objects.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ObjectList {
    /// The items of this page.
    pub items: Vec<ObjectRow>,
    /// The cursor of the next page, to be sent as `cursor`. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// The number of objects on all pages, with `words` or `sort=folders_first`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub total: Option<u64>,
    /// `false` if the list may leave out objects that the caller may not see.
    pub complete: bool,
}

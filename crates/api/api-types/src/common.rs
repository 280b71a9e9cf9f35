//! Types that several areas use: lists, references, problems and secrets, and the deserialization of optional members.

use charter_events::{GroupId, ObjectId, ObjectType, Offset, RoleId, UserId};
use serde::{Deserialize, Deserializer, Serialize};
use utoipa::ToSchema;

/// One page of a list. Each page shows the newest policy version, which the header `Policy-Version` contains.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct List<T> {
    /// The items of this page.
    pub items: Vec<T>,
    /// The cursor of the next page, to be sent as `cursor`. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// An error (RFC 9457).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(example = json!({
    "type": "about:blank", "title": "Forbidden", "status": 403, "code": "not_held",
    "detail": "You can't grant `minecraft.server.restart`: you don't have it.", "missing": ["minecraft.server.restart"]
}))]
pub struct ProblemBody {
    /// Always `about:blank`. The kind of error is in `code`.
    #[serde(rename = "type")]
    pub kind: String,
    /// The name of the HTTP status.
    pub title: String,
    /// The HTTP status code.
    pub status: u16,
    /// The error code. It is stable, so programs can rely on it. The API document lists the codes as `ProblemCode`.
    /// Later versions and modules add others: treat one that you don't know by its status.
    pub code: String,
    /// What went wrong, as text for people. It may change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub detail: Option<String>,
    /// The member, parameter or header that the error is about.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub field: Option<String>,
    /// For `not_found`: the kind of resource that the caller named, such as `object` or `user`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
    /// The permissions that the caller lacks: the first 20, in byte order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing: Vec<String>,
    /// Whether the caller lacks more permissions than `missing` lists.
    #[serde(default, skip_serializing_if = "is_false")]
    pub more: bool,
    /// For a gateway's `forbidden`: the page on which the user can ask for access.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ask_url: Option<String>,
    /// For `owns_objects`: the ids of the first 20 objects that the caller may read.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub objects: Vec<String>,
    /// For a refused addition to a home's group: the ids of the first 20 shares in its way that the caller may revoke.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub grants: Vec<String>,
    /// For `not_undoable`: the first 20 events that prevent the undo.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub events: Vec<super::UndoBlocker>,
}

pub(crate) fn is_false(value: &bool) -> bool {
    !*value
}

pub(crate) fn is_zero(value: &u64) -> bool {
    *value == 0
}

/// A user, with their names.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UserRef {
    /// The id of the user.
    #[schema(value_type = Uuid)]
    pub id: UserId,
    /// The username. Absent for an erased user, and for callers who may not read it. Outside their integration, a user
    /// of one has its name in front: `docs:alice`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub username: Option<String>,
    /// The display name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub display_name: Option<String>,
    /// The user's key in an application. Present only for the integration that the user belongs to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_id: Option<String>,
    /// Present in a list of members for a user who is deleted. They have no access, and stay in their groups until they
    /// are erased, so that restoring them restores their access.
    #[serde(default, skip_serializing_if = "is_false")]
    pub deleted: bool,
}

/// Prints the name by which the caller finds the user again. That is the id if the user has no name for the caller.
impl std::fmt::Display for UserRef {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.username {
            Some(name) => f.pad(name),
            None => f.pad(&self.id.to_string()),
        }
    }
}

/// A group, with its names.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GroupRef {
    /// The id of the group.
    #[schema(value_type = Uuid)]
    pub id: GroupId,
    /// The unique name of the group.
    pub slug: String,
    /// The display name.
    pub name: String,
}

/// A role, with its names.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RoleRef {
    /// The id of the role.
    #[schema(value_type = Uuid)]
    pub id: RoleId,
    /// The unique name of the role.
    pub slug: String,
    /// The display name.
    pub name: String,
}

/// An object, with its names.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ObjectRef {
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
    /// The names of the folders above the object, from the top. Null stands for one or more folders that the caller
    /// can't see. Absent at the top level, and in the scope of a decision.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub path: Vec<Option<String>>,
    /// Present if the object's type is a container type: the object holds other objects, as a folder does.
    #[serde(default, skip_serializing_if = "is_false")]
    pub container: bool,
}

impl ObjectRef {
    /// Whether the object holds other objects: it is a folder, or has a container type.
    pub fn is_container(&self) -> bool {
        self.container || self.object_type.is_folder()
    }
}

/// Prints `TYPE:ID`.
impl std::fmt::Display for ObjectRef {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:{}", self.object_type, self.external_id)
    }
}

/// The subject of a grant: a user or a group. Exactly one of the members is present.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SubjectRef {
    /// The user, if the subject is a user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<UserRef>,
    /// The group, if the subject is a group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<GroupRef>,
}

/// Prints `user:NAME` or `group:SLUG`.
impl std::fmt::Display for SubjectRef {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match (&self.user, &self.group) {
            (Some(user), _) => write!(f, "user:{user}"),
            (None, Some(group)) => write!(f, "group:{}", group.slug),
            (None, None) => Ok(()),
        }
    }
}

/// The kind of subject that the deciding grants are for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SubjectKind {
    /// The user themselves.
    User,
    /// One or more groups that the user is a member of.
    Group,
}

/// A scope: the whole platform, or an object and what lies below it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case", tag = "kind")]
pub enum ScopeRef {
    /// The whole platform.
    Global,
    /// An object.
    Object {
        /// The object.
        object: ObjectRef,
    },
    /// An object that the caller can't see.
    Hidden,
}

/// Whether a user gained or lost a permission.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Change {
    /// The permission was not allowed before, and is allowed after.
    Gained,
    /// The permission was allowed before, and is not allowed after.
    Lost,
}

/// The result of a change without a resource to return.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Done {
    /// The policy version that includes the change. A request with this `Policy-Version-Min` sees it on every server.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
}

/// A secret text, which is never logged.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(transparent)]
#[schema(value_type = String, format = Password)]
pub struct Secret(String);

impl Secret {
    /// Wraps a secret text.
    pub fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// Returns the text. Callers must not log or print it.
    pub fn expose(&self) -> &str {
        &self.0
    }

    /// Returns the text as an owned string, which is no longer erased from memory when it is dropped.
    pub fn into_inner(mut self) -> String {
        std::mem::take(&mut self.0)
    }
}

impl Drop for Secret {
    fn drop(&mut self) {
        zeroize::Zeroize::zeroize(&mut self.0);
    }
}

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Secret(…)")
    }
}

/// Reads a member of a merge patch that can be cleared: absent keeps the value, null clears it.
pub(crate) fn clearable<'de, T, D>(deserializer: D) -> Result<Option<Option<T>>, D::Error>
where
    T: Deserialize<'de>,
    D: Deserializer<'de>,
{
    Option::<T>::deserialize(deserializer).map(Some)
}

/// Reads a member of a merge patch that can't be cleared: absent keeps the value, null is an error.
pub fn required<'de, T, D>(deserializer: D) -> Result<Option<T>, D::Error>
where
    T: Deserialize<'de>,
    D: Deserializer<'de>,
{
    T::deserialize(deserializer).map(Some)
}

/// The health of a server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Health {
    /// `ok` if the server is running, `ready` if it can answer requests.
    pub status: String,
    /// Faults that don't prevent the server from answering requests, as text for people.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub degraded: Vec<String>,
}

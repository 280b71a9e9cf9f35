//! Groups and their members.

use crate::common::required;
use charter_events::{DisplayName, ExternalId, GroupId, Offset, QualifiedSlug, Slug};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A group of users.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Group {
    /// The id of the group.
    #[schema(value_type = Uuid)]
    pub id: GroupId,
    /// The unique name of the group. In a home it is `<folder>/<slug>`.
    pub slug: String,
    /// The folder that the group belongs to, and on which `core.group.*` is asked for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub home: Option<crate::ObjectRef>,
    /// Present for a built-in group, such as `@people`. Its members follow from the accounts, and it can't be changed.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub built_in: bool,
    /// The display name.
    pub name: String,
    /// The id of the group in another system, if an identity provider set one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub external_id: Option<String>,
    /// Whether the caller created the group. Only the request for one group has this member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub created_by_caller: Option<bool>,
    /// What a user gets by joining the group. Only the request for one group has this member, with `details=true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub gives: Option<GroupAccess>,
    /// The number of users in the group.
    pub members: u64,
    /// The policy version of the last change. It is also the `ETag`.
    #[schema(value_type = u64)]
    pub changed_at: Offset,
}

/// A group to create.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct GroupCreate {
    /// The unique name of the group, or `<folder>/<slug>` in a home. Only administrators can change it.
    #[schema(value_type = String, pattern = "^([ -~]{1,256}/)?[a-z0-9][a-z0-9_.-]{0,127}$", example = "ops")]
    pub slug: QualifiedSlug,
    /// The display name. Without it, the slug is shown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub name: Option<DisplayName>,
}

impl GroupCreate {
    /// Creates the request for a group without a display name.
    pub const fn new(slug: QualifiedSlug) -> Self {
        Self { slug, name: None }
    }
}

/// Changes to a group. Absent members stay as they are.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct GroupPatch {
    /// The unique name. Only administrators can change it, because scripts and files name the group by it.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, pattern = "^[a-z0-9][a-z0-9_.-]{0,127}$")]
    pub slug: Option<Slug>,
    /// The display name.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub name: Option<DisplayName>,
    /// The id of the group in another system. Null removes it.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 256)]
    pub external_id: Option<Option<ExternalId>>,
}

/// Users who join and leave a group together. Each is an id, or a username or external id for callers who may read
/// users. Both lists together have 1 to 1,000 users.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MembersChange {
    /// The users who become members.
    #[serde(default)]
    #[schema(max_items = 1000, example = json!(["alice"]))]
    pub add: Vec<String>,
    /// The users who are no members afterwards.
    #[serde(default)]
    #[schema(max_items = 1000)]
    pub remove: Vec<String>,
}

/// What a user gets by joining a group. Each list has at most 500 items.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GroupAccess {
    /// How many items of these lists the caller may not see.
    pub hidden: u64,
    /// How many further items the lists would have.
    pub more: u64,
    /// The group's grants that have not ended. Some may be denies.
    pub grants: Vec<crate::Grant>,
    /// What members may ask for.
    pub eligibilities: Vec<crate::Eligibility>,
    /// The eligibilities whose requests members approve, or whose use they oversee.
    pub approves: Vec<crate::Eligibility>,
    /// The ceilings that bind or except the members.
    pub ceilings: Vec<crate::Ceiling>,
    /// The directory that created the group over SCIM, and that manages its members.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub directory: Option<crate::UserRef>,
}

/// A member of a group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GroupMember {
    /// The user.
    #[serde(flatten)]
    pub user: crate::UserRef,
    /// Who added the user, when and why. Absent for a built-in group, and if the log can't be read now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub origin: Option<crate::Origin>,
}

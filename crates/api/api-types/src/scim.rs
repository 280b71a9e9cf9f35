//! SCIM messages for the OpenAPI document. These types are only the description: the `scim` module reads and writes the
//! messages itself, because their member names ignore case.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

/// A user (RFC 7643, 4.1), with the attributes that are stored. Other attributes of the standard are accepted and
/// ignored.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ScimUser {
    /// The schema, `urn:ietf:params:scim:schemas:core:2.0:User`.
    pub schemas: Vec<String>,
    /// The id of the resource. The server sets it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(read_only, nullable = false)]
    pub id: Option<String>,
    /// The name for signing in. It must be unique; upper and lower case are the same. A request must have it. A
    /// response lacks it only if `attributes` or `excludedAttributes` leaves it out.
    #[schema(max_length = 128, required = false)]
    pub user_name: String,
    /// The display name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 128)]
    pub display_name: Option<String>,
    /// The id of the user in the client's directory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 256)]
    pub external_id: Option<String>,
    /// Whether the account is active. The default for a new user is `true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub active: Option<bool>,
    /// The e-mail addresses. Only one of them is stored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub emails: Option<Vec<ScimEmail>>,
    /// The name in parts. It is only used as the display name if `displayName` is absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(write_only)]
    pub name: Option<ScimName>,
    /// The groups of the user. Absent if the caller may not read groups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(read_only, nullable = false)]
    pub groups: Option<Vec<ScimRef>>,
    /// The metadata of the resource.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(read_only, nullable = false)]
    pub meta: Option<ScimMeta>,
}

/// A group (RFC 7643, 4.2).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ScimGroup {
    /// The schema, `urn:ietf:params:scim:schemas:core:2.0:Group`.
    pub schemas: Vec<String>,
    /// The id of the resource. The server sets it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(read_only, nullable = false)]
    pub id: Option<String>,
    /// The display name. A request must have it. A response lacks it only if `attributes` or `excludedAttributes`
    /// leaves it out.
    #[schema(max_length = 128, required = false)]
    pub display_name: String,
    /// The id of the group in the client's directory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 256)]
    pub external_id: Option<String>,
    /// The members of the group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub members: Option<Vec<ScimRef>>,
    /// The metadata of the resource.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(read_only, nullable = false)]
    pub meta: Option<ScimMeta>,
}

/// An e-mail address of a user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ScimEmail {
    /// The address.
    #[schema(max_length = 254)]
    pub value: String,
    /// The kind of address. Responses contain `work`.
    #[serde(default, rename = "type", skip_serializing_if = "Option::is_none")]
    pub kind: Option<String>,
    /// Whether this is the address to store, if there are several.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(write_only)]
    pub primary: Option<bool>,
}

/// A person's name in parts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ScimName {
    /// The full name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub formatted: Option<String>,
    /// The given name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub given_name: Option<String>,
    /// The family name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub family_name: Option<String>,
}

/// A member of a group, or a group of a user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ScimRef {
    /// The id of the user or group.
    pub value: String,
    /// The URL of the user or group.
    #[serde(default, rename = "$ref", skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// The display name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub display: Option<String>,
    /// The kind of entry: `User` for a member, `direct` for a group of a user.
    #[serde(default, rename = "type", skip_serializing_if = "Option::is_none")]
    pub kind: Option<String>,
}

/// The metadata of a resource.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ScimMeta {
    /// The type of the resource: `User` or `Group`.
    pub resource_type: String,
    /// When the account was created.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub created: Option<String>,
    /// The URL of the resource.
    pub location: String,
    /// The version of the resource, which is also its `ETag`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub version: Option<String>,
}

/// A resource in a list. Its schemas determine which other members it has.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ScimResource {
    /// The URNs of the resource's schemas.
    pub schemas: Vec<String>,
}

/// One page of a list of resources.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ScimList {
    /// The schema, `urn:ietf:params:scim:api:messages:2.0:ListResponse`.
    pub schemas: Vec<String>,
    /// The number of resources on all pages.
    pub total_results: u64,
    /// The index of the first resource on this page, from 1.
    pub start_index: u64,
    /// The number of resources on this page.
    pub items_per_page: u64,
    /// The resources on this page.
    #[serde(default, rename = "Resources")]
    #[schema(value_type = Vec<ScimResource>)]
    pub resources: Vec<Value>,
}

/// A search for resources.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ScimSearch {
    /// The schema, `urn:ietf:params:scim:api:messages:2.0:SearchRequest`.
    pub schemas: Vec<String>,
    /// The filter that the resources must match (RFC 7644, 3.4.2.2).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "userName eq \"alice@example.com\"")]
    pub filter: Option<String>,
    /// The attribute to sort by. Without it, the oldest resource comes first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sort_by: Option<String>,
    /// The sort direction: `ascending` or `descending`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sort_order: Option<String>,
    /// The index of the first resource to return, from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub start_index: Option<i64>,
    /// The most resources on a page, up to 500. The default is 100.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub count: Option<i64>,
    /// The attributes to return. Without them, all are returned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub attributes: Option<Vec<String>>,
    /// The attributes to leave out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub excluded_attributes: Option<Vec<String>>,
}

/// Changes to a resource (RFC 7644, 3.5.2).
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ScimPatch {
    /// The schema, `urn:ietf:params:scim:api:messages:2.0:PatchOp`.
    pub schemas: Vec<String>,
    /// The operations, which are applied in order.
    #[serde(rename = "Operations")]
    #[schema(min_items = 1, max_items = 1000)]
    pub operations: Vec<ScimOperation>,
}

/// An operation of a patch.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ScimOperation {
    /// The kind of operation: `add`, `remove` or `replace`, in upper or lower case.
    pub op: String,
    /// The path of the attribute to change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "members[value eq \"01935f3a-7c00-7000-8020-a11ce0000020\"]")]
    pub path: Option<String>,
    /// The value to add or to set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<Value>,
}

/// An error (RFC 7644, 3.12).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ScimError {
    /// The schema, `urn:ietf:params:scim:api:messages:2.0:Error`.
    pub schemas: Vec<String>,
    /// The HTTP status code, as a string.
    pub status: String,
    /// The error code of the standard, if it defines one for this error.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub scim_type: Option<String>,
    /// What went wrong, as text for people.
    pub detail: String,
}

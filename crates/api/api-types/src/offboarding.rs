//! Many changes for one user at once: the access of a colleague, and the end of all access.

use crate::common::{GroupRef, ObjectRef, UserRef, is_false};
use charter_events::Timestamp;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Whose access a user is to get.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CopyAccessRequest {
    /// The id, username or external id of the user whose groups and grants are copied.
    #[schema(example = "alice")]
    pub from: String,
}

/// What was copied.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CopiedAccess {
    /// The number of groups that the user joined.
    pub groups: u64,
    /// The number of allows and denies that they got.
    pub grants: u64,
}

/// How a user leaves.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OffboardRequest {
    /// The id, username or external id of the new owner of their objects. It is required if they own any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub successor: Option<String>,
    /// Whether the account is deleted after the usual period. Otherwise it stays, suspended. An account that was only
    /// invited is always deleted, at once.
    #[serde(default, skip_serializing_if = "is_false")]
    pub delete: bool,
    /// Whether the API tokens stay that they issued for services. They may know those.
    #[serde(default, skip_serializing_if = "is_false")]
    pub keep_issued_tokens: bool,
}

/// A token that a user issued for another account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct IssuedToken {
    /// The account.
    pub user: UserRef,
    /// The name of the token.
    pub name: String,
    /// When it ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub expires_at: Option<Timestamp>,
}

/// What an offboarding would take from a user. A member is absent if the caller may not read it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Belongings {
    /// Whether they own objects, and so need a successor.
    pub owns_objects: bool,
    /// How many of those the caller can see.
    pub object_count: u64,
    /// The first 20 of those.
    pub objects: Vec<ObjectRef>,
    /// The groups that they are removed from.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub groups: Option<Vec<GroupRef>>,
    /// How many of their own allows the caller may read, without those of an owner.
    pub grant_count: u64,
    /// How many of their own eligibilities the caller may read.
    pub eligibility_count: u64,
    /// The number of their API tokens.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub token_count: Option<u64>,
    /// The API tokens that they issued for other accounts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub issued_tokens: Option<Vec<IssuedToken>>,
    /// The accounts that they keep. An offboarding does not take these from them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub kept_accounts: Option<KeptAccounts>,
    /// The groups that they stay in, because a ceiling binds those groups. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kept_groups: Vec<GroupRef>,
    /// The names of the nodes for which they issued a bootstrap token that is still valid. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub bootstrap_tokens: Vec<String>,
}

/// The accounts that a user has opened, and may be able to use until each is handed over.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct KeptAccounts {
    /// The number of these accounts.
    pub count: u64,
    /// How many of them are privileged. An offboarding is incomplete while there are any.
    pub privileged_count: u64,
    /// How many of them a trusted user can accept, which ends no credential.
    #[serde(default)]
    pub acceptable_count: u64,
    /// The first 100 accounts, beginning with the privileged accounts.
    pub items: Vec<KeptAccount>,
}

/// An account that another user keeps.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct KeptAccount {
    /// The account.
    pub user: UserRef,
    /// Whether the account is privileged.
    pub privileged: bool,
    /// Whether a trusted user can accept the account. Otherwise it needs a handover.
    #[serde(default)]
    pub acceptable: bool,
}

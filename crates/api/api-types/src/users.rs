//! Users.

use crate::{
    common::{GroupRef, Secret, UserRef, clearable, required},
    schema::UserKindSchema,
};
use charter_events::{
    DisplayName, ExternalId, IssuedSubject, Issuer, Offset, Slug, Timestamp, UserId, UserKind,
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The status of an account.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum UserStatus {
    /// The user can sign in.
    Active,
    /// The user was invited and has not accepted yet.
    Invited,
    /// The account is suspended. It can be reactivated with all its grants.
    Suspended,
    /// The account is suspended and will be erased.
    AwaitingDeletion,
    /// The account and its names are erased. Only the id remains.
    Erased,
}

/// A user. Callers who may not read users only see `id`, `kind`, `status` and `changed_at`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct User {
    /// The id of the user.
    #[schema(value_type = Uuid)]
    pub id: UserId,
    /// Whether the account belongs to a person or to a service.
    #[schema(value_type = UserKindSchema)]
    pub kind: UserKind,
    /// The status of the account.
    pub status: UserStatus,
    /// Whether the user was offboarded, and has not been active since. Absent otherwise.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub has_left: bool,
    /// The username. An erased user has none, unless the installation keeps their names for auditors.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub username: Option<String>,
    /// The display name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub display_name: Option<String>,
    /// The e-mail address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
    /// Another name for signing in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub login_name: Option<String>,
    /// The id of the user in another system.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_id: Option<String>,
    /// The user's identity at the identity provider, with which they can sign in. Absent if none is linked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub identity: Option<Identity>,
    /// Whether the user has a password.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub has_password: Option<bool>,
    /// Whether the user is an administrator now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub administrator: Option<bool>,
    /// When the account was created.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub created_at: Option<Timestamp>,
    /// The earliest time at which the account is erased. Absent if no deletion is scheduled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub erase_at: Option<Timestamp>,
    /// With `details`: when the user last signed in. Absent if no kept entry says that, and for a caller without
    /// `core.audit.read`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub last_sign_in: Option<Timestamp>,
    /// The groups of the user. A list has them only with `details`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub groups: Option<Vec<GroupRef>>,
    /// The other users who set the user's password, identity or e-mail address. Absent in lists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub set_by: Option<SetBy>,
    /// Whether the user has, will have, may request or may approve a privileged permission. Absent in lists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub privileged: Option<bool>,
    /// The other users who have opened the account, and so may be able to use it. Absent in lists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub keepers: Option<Vec<Keeper>>,
    /// The policy version of the last change. It is also the `ETag`.
    #[schema(value_type = u64)]
    pub changed_at: Offset,
    /// The name of the integration that the user belongs to. Such a user can't sign in, and their names are unique only
    /// within it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub integration: Option<String>,
}

/// Another user who has opened an account since its last handover, or has issued one of its valid tokens.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Keeper {
    /// The other user.
    pub user: UserRef,
    /// Whether they are a permanent administrator or permanently have `core.user.vouch`. An account gains a privileged
    /// permission only while all of its keepers are trusted.
    pub trusted: bool,
}

/// All ways into an account after its handover. An address or an identity that is left out is removed.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct HandoverRequest {
    /// The e-mail address, which the caller knows to be the user's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
    /// The identity at the provider, which the caller knows to be the user's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub identity: Option<Identity>,
    /// A password for one sign-in. A person needs it or an identity, unless they are only invited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password: Option<Secret>,
}

/// The other users who set a user's password, identity and e-mail address. What the user set themselves is left out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SetBy {
    /// The user who set the password. It works for one sign-in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub password: Option<UserRef>,
    /// The user who linked the identity.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub identity: Option<UserRef>,
    /// The user who set the e-mail address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub email: Option<UserRef>,
}

/// A user to create. The account is active at once.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UserCreate {
    /// The username.
    #[schema(value_type = String, pattern = "^[a-z0-9][a-z0-9_.-]{0,127}$", example = "alice")]
    pub username: Slug,
    /// Whether the account belongs to a person or to a service. The default is `person`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<UserKindSchema>)]
    pub kind: Option<UserKind>,
    /// The display name. Without it, the username is shown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub display_name: Option<DisplayName>,
    /// The e-mail address. A service has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
    /// Another name for signing in. It must be unique; upper and lower case are the same.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub login_name: Option<String>,
    /// The id of the user in another system.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 256)]
    pub external_id: Option<ExternalId>,
    /// The initial password. A service has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password: Option<Secret>,
    /// The ids or slugs of groups that the account joins.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 100)]
    pub groups: Vec<String>,
    /// The id, username or external id of a user whose groups and grants the account gets too, as by `copy-access`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub same_access_as: Option<String>,
    /// With `same_access_as`: the ids of that user's groups and grants that are not copied.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 1000)]
    pub leave_out: Vec<uuid::Uuid>,
}

/// Changes to a user. Absent members stay as they are; null removes a value.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UserPatch {
    /// The username.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, nullable = false)]
    pub username: Option<Slug>,
    /// Whether the account belongs to a person or to a service.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<UserKindSchema>)]
    pub kind: Option<UserKind>,
    /// The display name.
    #[serde(default, deserialize_with = "clearable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub display_name: Option<Option<DisplayName>>,
    /// The e-mail address.
    #[serde(default, deserialize_with = "clearable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub email: Option<Option<String>>,
    /// Another name for signing in.
    #[serde(default, deserialize_with = "clearable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub login_name: Option<Option<String>>,
    /// The id of the user in another system.
    #[serde(default, deserialize_with = "clearable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 256)]
    pub external_id: Option<Option<ExternalId>>,
}

/// When an account is erased.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ScheduleDeletionRequest {
    /// The earliest time at which the account is erased. Without it, the account is erased after 30 days.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub erase_at: Option<Timestamp>,
    /// Whether the API tokens that the user issued for services stay valid, or are revoked. If the user issued any
    /// and this is absent, the user is only suspended, and the response is 409 `in_use`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub keep_issued_tokens: Option<bool>,
}

/// An identity at an identity provider. Both members are compared byte by byte.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Identity {
    /// The issuer URL of the provider. It begins with `https`; on a loopback address, `http` is accepted too.
    #[schema(value_type = String, min_length = 1, max_length = 512, example = "https://id.example.org")]
    pub issuer: Issuer,
    /// The id of the person at the provider: the `sub` of the ID tokens, in printable ASCII. It is not the e-mail
    /// address.
    #[schema(value_type = String, min_length = 1, max_length = 255, pattern = "^[\\x20-\\x7e]+$", example = "248289761001")]
    pub subject: IssuedSubject,
}

impl From<Identity> for charter_events::Identity {
    fn from(Identity { issuer, subject }: Identity) -> Self {
        Self { issuer, subject }
    }
}

impl From<charter_events::Identity> for Identity {
    fn from(charter_events::Identity { issuer, subject }: charter_events::Identity) -> Self {
        Self { issuer, subject }
    }
}

/// A new password for another user.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CredentialResetRequest {
    /// The new password. All sessions of the user end.
    pub password: Secret,
}

/// One page of users.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct UserList {
    /// The items of this page.
    pub items: Vec<User>,
    /// The cursor of the next page, to be sent as `cursor`. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// The number of users on all pages, with a search, a filter or an order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub total: Option<u64>,
}

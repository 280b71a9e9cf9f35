//! First run, sign-in, and the caller's own account.

use crate::common::{Secret, UserRef};
use charter_events::{DisplayName, Offset, Pattern, SessionId, Slug, Timestamp, TokenId};
use serde::{Deserialize, Serialize};
use std::net::IpAddr;
use utoipa::ToSchema;

/// Whether the first administrator still has to be created.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SetupState {
    /// Whether `POST /setup` can be used. It works only until the first administrator exists.
    pub needed: bool,
}

/// The first administrator of an installation.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SetupRequest {
    /// The code that the server printed when it started.
    pub code: Secret,
    /// The username of the administrator.
    #[schema(value_type = String, pattern = "^[a-z0-9][a-z0-9_.-]{0,127}$", example = "ada")]
    pub username: Slug,
    /// The password of the administrator.
    pub password: Secret,
    /// The display name. Without it, the username is shown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub display_name: Option<DisplayName>,
    /// The e-mail address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
}

/// The credentials of a sign-in with a password.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SignInRequest {
    /// The username or login name.
    #[schema(example = "ada")]
    pub username: String,
    /// The password.
    pub password: Secret,
    /// The second factor, after `second_factor_required`: `code` or `passkey`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub proof: Option<super::Proof>,
    /// Whether the session is set as a cookie, which scripts can't read. The response then does not contain the secret.
    /// The request must come from a page of this installation, with the header `X-Charter-Request`.
    #[serde(default, skip_serializing_if = "super::common::is_false")]
    pub cookie: bool,
}

/// A new session, with its secret.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct SessionStarted {
    /// The secret of the session, to be sent as `Authorization: Bearer …`. It is never shown again. Absent if the
    /// session is in a cookie.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub secret: Option<Secret>,
    /// The id of the session.
    #[schema(value_type = Uuid)]
    pub session: SessionId,
    /// The user who signed in.
    pub user: UserRef,
    /// When the session expires.
    #[schema(value_type = String, format = DateTime)]
    pub expires_at: Timestamp,
    /// Whether the user must change their password now. Another user had set it, and it worked for this sign-in only.
    #[serde(default, skip_serializing_if = "super::common::is_false")]
    pub must_change_password: bool,
}

/// The caller, with their platform-wide permissions.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct CurrentUser {
    /// The caller's id and names.
    pub user: UserRef,
    /// The e-mail address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
    /// The caller's identity at the identity provider, with which they can sign in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub identity: Option<super::Identity>,
    /// The caller's other names.
    pub names: OwnNames,
    /// Whether the caller is an administrator, and their token is not limited to some permissions.
    pub administrator: bool,
    /// Whether the caller can do nothing else until they add a second factor.
    #[serde(default, skip_serializing_if = "super::common::is_false")]
    pub must_add_factor: bool,
    /// The permissions that the caller has platform-wide, in byte order. A user interface can hide actions by it; the
    /// server checks every request again.
    pub permissions: Vec<String>,
    /// The object types of the catalog, with the permissions that reading, creating and managing their objects take.
    #[serde(default)]
    pub object_types: Vec<super::ObjectTypeInfo>,
    /// The policy version that was evaluated.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
    /// The next time at which a grant of the caller begins or expires. The permissions can change then without a new
    /// policy version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub valid_until: Option<Timestamp>,
    /// The permissions that the token of this request is limited to. Absent if it has no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<String>>)]
    pub token_permissions: Option<Vec<Pattern>>,
    /// The features that the installation has not used. A user interface can leave out their screens and permissions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unused_features: Vec<OptionalFeature>,
}

/// A feature that many installations never use.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum OptionalFeature {
    /// No module is installed.
    Modules,
    /// No agent is enrolled.
    Agents,
    /// No app was deployed.
    Deploys,
    /// No access file was applied.
    AccessFiles,
    /// No Kubernetes cluster was connected.
    Clusters,
}

/// The names that other systems may know the caller by.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OwnNames {
    /// Their key in a directory or an application.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_id: Option<String>,
    /// The name that they sign in with, besides their username.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub login_name: Option<String>,
}

/// A change of the caller's own password.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ChangePasswordRequest {
    /// The current password.
    pub current: Secret,
    /// The new password. All other sessions of the caller end.
    pub new: Secret,
}

/// One of the caller's sessions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Session {
    /// The id of the session.
    #[schema(value_type = Uuid)]
    pub id: SessionId,
    /// When the session began.
    #[schema(value_type = String, format = DateTime)]
    pub began_at: Timestamp,
    /// When the session expires.
    #[schema(value_type = String, format = DateTime)]
    pub expires_at: Timestamp,
    /// When the session was last used, accurate to a few minutes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub last_used: Option<Timestamp>,
    /// Whether this request was sent with the session.
    pub current: bool,
    /// How the user signed in. Absent for old sessions, for which this was not recorded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub began_by: Option<BeganBy>,
    /// The IP address that the user signed in from, if it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, nullable = false, example = "192.0.2.7")]
    pub address: Option<IpAddr>,
    /// The `User-Agent` of the client. A client can send any text here.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub user_agent: Option<String>,
}

/// The way a user signed in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum BeganBy {
    /// With a password.
    Password,
    /// With an identity provider, in the browser that has the session.
    IdentityProvider,
    /// With an identity provider, by entering the code that another program showed. A user who did not start that
    /// program should end the session: another person has it.
    DeviceCode,
    /// By accepting an invitation with an identity provider.
    Link,
}

/// An API token to issue.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TokenRequest {
    /// The name of the token, which shows what it is for.
    #[schema(value_type = String, max_length = 128, example = "backup job")]
    pub name: DisplayName,
    /// When the token expires. Without it, the token never expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub expires_at: Option<Timestamp>,
    /// The token permissions: the patterns that the token is limited to. Without them, the token allows all that its
    /// user can do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<String>>, example = json!(["core.decision.read"]))]
    pub permissions: Option<Vec<Pattern>>,
    /// The caller's password. It is required if they signed in more than ten minutes ago.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub password: Option<Secret>,
}

impl TokenRequest {
    /// Creates the request for a token without an end, which has all permissions of its user.
    pub const fn new(name: DisplayName) -> Self {
        Self { name, expires_at: None, permissions: None, password: None }
    }
}

/// An API token, without its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Token {
    /// The id of the token.
    #[schema(value_type = Uuid)]
    pub id: TokenId,
    /// The name of the token, which shows what it is for.
    pub name: String,
    /// When the token was issued.
    #[schema(value_type = String, format = DateTime)]
    pub issued_at: Timestamp,
    /// When the token expires. Without it, the token never expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub expires_at: Option<Timestamp>,
    /// The token permissions: the patterns that the token is limited to. Absent if the token allows all that its user
    /// can do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<String>>)]
    pub permissions: Option<Vec<Pattern>>,
    /// When the token was last used, accurate to a few minutes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub last_used: Option<Timestamp>,
    /// The user who issued the token for another one. The token ends as soon as its user has a permission that this
    /// user lacks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub made_by: Option<UserRef>,
    /// Present if the token does not work, because its secret is not stored: a backup does not contain it.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub secret_lost: bool,
}

/// A new API token, with its secret.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct TokenIssued {
    /// The secret of the token, to be sent as `Authorization: Bearer …`. It is never shown again.
    pub secret: Secret,
    /// The token.
    pub token: Token,
}

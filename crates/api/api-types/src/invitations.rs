//! Invitations and password resets, which use one-time links.

use crate::common::{Secret, UserRef};
use charter_events::{DisplayName, ExternalId, Slug, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// An invitation to send. The account can be used once the person has accepted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct InvitationCreate {
    /// The username of the new account.
    #[schema(value_type = String, pattern = "^[a-z0-9][a-z0-9_.-]{0,127}$", example = "alice")]
    pub username: Slug,
    /// The e-mail address that the invitation is sent to. Without it, or if the server sends no e-mail, the response
    /// contains the link.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
    /// The display name. Without it, the username is shown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub display_name: Option<DisplayName>,
    /// Another name for signing in. It must be unique; upper and lower case are the same.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub login_name: Option<String>,
    /// The id of the user in another system.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 256)]
    pub external_id: Option<ExternalId>,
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

/// How the user gets their link.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Delivery {
    /// The link is sent to the user's e-mail address.
    Mailed,
    /// The link is in this response only. The caller passes it on to the user.
    Shown,
}

/// An invitation that was sent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Invitation {
    /// The invited user. Callers who may not read users only see the id.
    pub user: UserRef,
    /// When the link expires.
    #[schema(value_type = String, format = DateTime)]
    pub expires_at: Timestamp,
    /// How the user gets the link.
    pub delivery: Delivery,
    /// The secret of the link. It is never shown again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub secret: Option<Secret>,
    /// The link, with the secret after the `#`. Absent if the server does not know its public address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub link: Option<Secret>,
}

/// The status of the e-mail with an invitation link.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum EmailStatus {
    /// The mail server accepted the e-mail.
    Sent,
    /// The e-mail is not sent yet. The server is still trying.
    Waiting,
    /// The e-mail could not be sent, and the server has stopped trying. Resend the invitation.
    Failed,
}

/// An invitation that was not accepted yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PendingInvitation {
    /// The invited user.
    pub user: UserRef,
    /// When the link expires. Absent if it has expired already.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = String, format = DateTime, nullable = false)]
    pub expires_at: Option<Timestamp>,
    /// The status of the e-mail with the link. Absent if the link was not sent by e-mail, or has expired.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub email_status: Option<EmailStatus>,
}

/// A link with which a user sets a new password.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ResetLink {
    /// The user whose password can be reset. Callers who may not read users only see the id.
    pub user: UserRef,
    /// When the link expires.
    #[schema(value_type = String, format = DateTime)]
    pub expires_at: Timestamp,
    /// How the user gets the link.
    pub delivery: Delivery,
    /// The secret of the link. It is never shown again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub secret: Option<Secret>,
    /// The link, with the secret after the `#`. Absent if the server does not know its public address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub link: Option<Secret>,
}

/// The acceptance of an invitation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct InvitationAccept {
    /// The secret of the link: the part after the `#`.
    pub secret: Secret,
    /// The password of the new account.
    pub password: Secret,
    /// The display name. Without it, the name from the invitation is used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub display_name: Option<DisplayName>,
}

/// A request for a link to reset a forgotten password.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ForgotPasswordRequest {
    /// The username or login name.
    #[schema(example = "ada")]
    pub username: String,
}

/// A new password, set with a reset link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ResetRequest {
    /// The secret of the link: the part after the `#`.
    pub secret: Secret,
    /// The new password. All sessions of the user end.
    pub password: Secret,
}

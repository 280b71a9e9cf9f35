//! Second factors, and how they are added. Binary values are in base64url, without padding.

use super::{Secret, SessionStarted};
use charter_events::{DisplayName, FactorId, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// What a second factor is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum FactorKind {
    /// An authenticator app, which shows one-time codes.
    Code,
    /// A passkey or a security key.
    Passkey,
    /// A set of recovery codes.
    RecoveryCodes,
}

/// A second factor of a user.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Factor {
    /// Its id.
    #[schema(value_type = Uuid)]
    pub id: FactorId,
    /// What it is.
    pub kind: FactorKind,
    /// The name that its user gave it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub name: Option<String>,
    /// When it was added.
    #[schema(value_type = String, format = DateTime)]
    pub created_at: Timestamp,
    /// For recovery codes: how many are not used yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub codes_left: Option<u32>,
    /// Whether the server can't read what it stored about the factor. The user has to remove it, and add it again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unreadable: bool,
    /// For a passkey: when it first counted fewer uses than before, which a copy of the passkey would do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub counter_went_back_at: Option<Timestamp>,
}

/// The second factors of a user.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Factors {
    /// All of them, the oldest first.
    pub items: Vec<Factor>,
    /// Whether this installation has the public URL that passkeys need.
    pub passkeys_available: bool,
    /// Whether the operator requires a factor of this user.
    pub required: bool,
}

/// A factor to begin adding.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct EnrolmentRequest {
    /// `code` or `passkey`.
    pub kind: FactorKind,
}

/// A factor that waits ten minutes for its confirmation.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Enrolment {
    /// What the confirmation has to name.
    pub id: Uuid,
    /// For an authenticator app.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub code: Option<CodeEnrolment>,
    /// For a passkey.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub passkey: Option<PasskeyEnrolment>,
}

/// What an authenticator app needs. It is never shown again.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct CodeEnrolment {
    /// The secret, in base 32.
    pub secret: Secret,
    /// The `otpauth:` URI, for a QR code.
    pub uri: Secret,
}

/// What `navigator.credentials.create` needs. User verification is required, and attestation is not.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct PasskeyEnrolment {
    /// The bytes to sign.
    pub challenge: String,
    /// The host name that the passkey belongs to.
    pub rp_id: String,
    /// The name of the installation.
    pub rp_name: String,
    /// The user's id.
    pub user_handle: String,
    /// The username.
    pub user_name: String,
    /// The accepted COSE algorithms.
    pub algorithms: Vec<i64>,
    /// The passkeys that the user has already.
    pub excluded_ids: Vec<String>,
}

/// The confirmation of an enrolment, with either `code` or `passkey`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AddFactorRequest {
    /// The id of the enrolment.
    pub enrolment: Uuid,
    /// A name by which the user recognises the factor.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, nullable = false)]
    pub name: Option<DisplayName>,
    /// The code that the app shows now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub code: Option<Secret>,
    /// The passkey that the browser has created.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub passkey: Option<NewPasskey>,
}

/// The response of `navigator.credentials.create`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPasskey {
    /// The credential's id.
    pub id: String,
    /// The response's `clientDataJSON`.
    pub client_data_json: String,
    /// The response's `attestationObject`.
    pub attestation_object: String,
}

/// A factor that was added.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct FactorAdded {
    /// The factor.
    pub factor: Factor,
    /// For the first factor: the recovery codes. They are never shown again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub recovery_codes: Option<Vec<Secret>>,
    /// For the first factor, which ends all sessions: the one that replaces the caller's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub session: Option<SessionStarted>,
}

/// New recovery codes.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct RecoveryCodes {
    /// Each works once. They are never shown again.
    pub recovery_codes: Vec<Secret>,
}

/// What protects the sign-ins of this installation, as this server is set up.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct SignInProtection {
    /// Of whom the operator requires a factor: `administrators` or `everyone`. Absent: of no user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub require_factor: Option<String>,
    /// The steps for which the operator demands a fresh proof.
    pub step_up: Vec<String>,
    /// How many active administrators can sign in with a password alone.
    pub administrators_without_factor: u64,
}

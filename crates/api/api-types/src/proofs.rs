//! The proofs with which users sign in and step up. Binary values are in base64url, without padding.

use super::Secret;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// What proves who a user is: exactly one of the members.
#[derive(Debug, Clone, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Proof {
    /// The password. It counts only for the step-up of an account without factors.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub password: Option<Secret>,
    /// A one-time code or a recovery code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub code: Option<Secret>,
    /// The signature of a passkey.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub passkey: Option<PasskeyProof>,
}

/// The response of `navigator.credentials.get` to a challenge.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PasskeyProof {
    /// The challenge that it answers.
    pub challenge_id: Uuid,
    /// The credential's id.
    pub id: String,
    /// The response's `clientDataJSON`.
    pub client_data_json: String,
    /// The response's `authenticatorData`.
    pub authenticator_data: String,
    /// The response's `signature`.
    pub signature: String,
}

/// The ways in which a user can prove who they are.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct ProofOptions {
    /// With their password.
    pub password: bool,
    /// With a new sign-in at the identity provider, begun with `fresh=true`.
    pub provider: bool,
    /// With a one-time code.
    pub code: bool,
    /// With a recovery code.
    pub recovery_code: bool,
    /// With a passkey, by answering this challenge.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub passkey: Option<PasskeyChallenge>,
}

/// What `navigator.credentials.get` needs. User verification is required. It works once, within ten minutes.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct PasskeyChallenge {
    /// What the proof has to name.
    pub challenge_id: Uuid,
    /// The bytes to sign.
    pub challenge: String,
    /// The host name that the passkeys belong to.
    pub rp_id: String,
    /// The user's passkeys.
    pub credential_ids: Vec<String>,
}

/// The first factor of a user who asks how to give their second.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SignInChallengeRequest {
    /// The username or login name.
    #[schema(example = "ada")]
    pub username: String,
    /// The password.
    pub password: Secret,
}

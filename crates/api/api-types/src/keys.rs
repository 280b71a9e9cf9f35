//! The keys of an installation. No secret is in these types.

use charter_events::{KeyPurpose, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// One generation of a key of the installation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InstallationKey {
    /// What it is for: `agent_authority`, `log_signing`, `servers`, `clients`, `name_tags`, or `users` for the keys of
    /// all users.
    pub key: String,
    /// How often the key had been replaced when this one was made.
    pub generation: u32,
    /// `current`, `overlapping`, `replaced`, or `fixed` for a key that can't be replaced.
    pub state: String,
    /// When it was made. Absent for generation 0, which is as old as the installation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub created_at: Option<Timestamp>,
    /// An overlapping key is accepted until just before this time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub overlap_until: Option<Timestamp>,
    /// Whether the database and backups hold it only encrypted, by a key that is kept outside.
    pub wrapped: bool,
    /// The public key that verifies its checkpoints; only for `log_signing`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verifier_key: Option<String>,
}

/// Which keys to replace.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({"keys": ["clients"]}))]
pub struct RotateKeysRequest {
    /// One or more of `agent_authority`, `log_signing`, `servers` and `clients`.
    #[schema(value_type = Vec<String>, min_items = 1)]
    pub keys: Vec<KeyPurpose>,
    /// Until when the replaced `agent_authority` and `clients` are accepted; at most a year from now. Absent: for 90
    /// days and for an hour.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub overlap_until: Option<Timestamp>,
    /// Whether all earlier generations end at once. For `agent_authority` that revokes all nodes.
    #[serde(default)]
    pub no_overlap: bool,
}

//! Agents.

use crate::common::Secret;
use charter_events::{Slug, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// What an agent is doing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AgentStatus {
    /// Its bootstrap token has not been used yet.
    Pending,
    /// A server gets its heartbeats.
    Connected,
    /// It is enrolled, and not connected.
    Offline,
    /// A backup was restored. It is refused until its rotation is requested.
    Suspended,
    /// Its bootstrap token or its certificate has expired.
    Expired,
    /// It was revoked.
    Revoked,
}

/// An agent.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Agent {
    /// Its id.
    pub id: Uuid,
    /// The name of its node.
    #[schema(value_type = String)]
    pub name: Slug,
    /// What it is doing.
    pub status: AgentStatus,
    /// Its last recorded sign of life, unless it is connected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub last_seen: Option<Timestamp>,
    /// Since when it is connected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub connected_at: Option<Timestamp>,
    /// The server that holds its connection.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub server: Option<Uuid>,
    /// The version that it last reported.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// The runtimes that it last reported.
    pub runtimes: Vec<AgentRuntime>,
    /// When its unused bootstrap token expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub token_expires_at: Option<Timestamp>,
    /// Its certificates that have not ended, the newest first.
    pub certificates: Vec<AgentCertificate>,
    /// Whether it replaces its key as soon as it is connected.
    pub rotation_due: bool,
    /// Whether a replaced certificate of it was used, so that its key may have been copied.
    pub alarm: bool,
    /// How many of its jobs are queued or running.
    pub open_jobs: usize,
}

/// What a runtime can deploy.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AgentRuntime {
    /// Its name, which is that of its module.
    pub name: String,
    /// Its version.
    pub version: String,
    /// The kinds of servers.
    #[schema(value_type = Vec<String>)]
    pub server_types: Vec<Slug>,
    /// What it manages for a server.
    #[schema(value_type = Vec<String>)]
    pub resource_kinds: Vec<Slug>,
}

/// A client certificate.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AgentCertificate {
    /// SHA-256 of its DER form.
    pub fingerprint: String,
    /// The first instant at which it is refused.
    #[schema(value_type = String, format = DateTime)]
    pub expires_at: Timestamp,
}

/// A node to enroll.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AgentEnrollment {
    /// Its name.
    #[schema(value_type = String)]
    pub name: Slug,
    /// When the bootstrap token expires: by default in an hour, and at most in a day.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub expires_at: Option<Timestamp>,
}

/// A new bootstrap token.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct BootstrapTokenIssued {
    /// The token. It is shown only once.
    pub secret: Secret,
    /// The agent that it is for.
    pub agent: Agent,
    /// Where this server accepts agents, if it does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
}

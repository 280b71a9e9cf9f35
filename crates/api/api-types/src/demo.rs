//! The requests that create the made-up company.

use crate::escalations::EscalationCreate;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

/// What a client sends to fill an empty installation with a made-up company.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct DemoPlan {
    /// The applications of the company. They come first, because only a recent sign-in can create them.
    #[serde(default)]
    pub applications: Vec<DemoApplication>,
    /// What an administrator sends. Each stage needs the ones before it.
    pub stages: Vec<DemoStage>,
    /// What people of the company ask for afterwards. Each has to be signed in for that.
    pub escalations: Vec<DemoEscalation>,
}

/// An application of the company.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct DemoApplication {
    /// The body of `POST /integrations`, whose response has the application's token.
    pub request: crate::IntegrationCreate,
    /// The bodies of `POST /changes` that the application then sends with that token.
    pub changes: Vec<Value>,
}

/// A part of a plan.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DemoStage {
    /// Whether several of its requests may be sent at a time. Otherwise they are sent in order.
    pub concurrent: bool,
    /// The requests.
    pub requests: Vec<DemoRequest>,
}

/// A request of a plan.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DemoRequest {
    /// `POST` or `PUT`.
    pub method: String,
    /// The path below `/api/v1`.
    pub path: String,
    /// The body, if the route has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub body: Option<Value>,
}

/// A request for a role by a person of the company.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct DemoEscalation {
    /// The username of the requester.
    pub user: String,
    /// What they ask for.
    pub request: EscalationCreate,
}

/// The person of a demo whom a visitor wants to be.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DemoSignIn {
    /// Their username.
    pub username: String,
    /// Whether the session is set as a cookie, as at a sign-in with a password.
    #[serde(default)]
    pub cookie: bool,
}

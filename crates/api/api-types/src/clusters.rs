//! What Kubernetes clusters and their users tell Charter.

use charter_events::{CorePermission, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// The permission to report direct escalations, and to confirm the end of others.
pub const REPORT_PERMISSION: &str = CorePermission::EscalationReport.as_str();

/// A user took a role in a cluster without Charter. Its times are by the cluster's clock.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DirectEscalationReport {
    /// The uid of its record in the cluster.
    pub id: Uuid,
    /// `cluster:NAME` or `namespace:CLUSTER/NAME`.
    pub scope: String,
    /// The user in Charter, if they have an account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<Uuid>,
    /// Their name in the cluster. It is recorded only if they have no account.
    pub cluster_user: String,
    /// The name of the Kubernetes role.
    pub role: String,
    /// Why. The first 1,000 characters are recorded.
    #[serde(default)]
    pub reason: String,
    /// When it began.
    #[schema(value_type = String, format = DateTime)]
    pub began_at: Timestamp,
    /// When it is to end.
    #[schema(value_type = String, format = DateTime)]
    pub expires_at: Timestamp,
    /// When its binding was gone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub ended_at: Option<Timestamp>,
}

/// A direct escalation is recorded.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DirectEscalationReceipt {
    /// Its id in Charter.
    pub id: Uuid,
    /// Why the cluster has to end it now, if it has to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub must_end: Option<String>,
}

/// What only a direct escalation has.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DirectEscalation {
    /// The uid of its record in the cluster.
    pub record: Uuid,
    /// The name in the cluster of a user without an account. The escalation's `user` then has the nil id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_user: Option<String>,
    /// When it was to end, by the cluster's clock.
    #[schema(value_type = String, format = DateTime)]
    pub expires_at: Timestamp,
    /// When its binding was gone, by the cluster's clock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub ended_at: Option<Timestamp>,
}

/// The name by which a cluster knows the caller.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ClusterLinkCreate {
    /// `cluster:NAME`.
    pub cluster: String,
    /// The name, as the cluster's `SelfSubjectReview` gives it.
    pub name: String,
}

/// Asks whether a user has linked a name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ClusterLinkCheck {
    /// `cluster:NAME`.
    pub cluster: String,
    /// The id of the user.
    pub user: Uuid,
    /// The name in the cluster, which is compared exactly.
    pub name: String,
}

/// Whether a user is linked to a name in a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClusterLinkState {
    /// Whether it is the name that they last linked there.
    pub linked: bool,
}

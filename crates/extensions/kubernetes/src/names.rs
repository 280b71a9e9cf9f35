//! The names of what is in the cluster. Those that begin with `kube-escalate` are kube-escalate's, so that its users'
//! dashboards and scripts go on working.

use sha2::{Digest, Sha256};

/// The namespace of the connector and its settings.
pub(crate) const NAMESPACE: &str = "kube-escalate";
/// The namespace of the service accounts that hold cluster-wide roles. A pod in it could use them.
pub(crate) const ROLES_NAMESPACE: &str = "kube-escalate-roles";
/// The namespace of the records of direct escalations.
pub(crate) const RECORDS_NAMESPACE: &str = "kube-escalate-records";
pub(crate) const OWN_NAMESPACES: [&str; 3] = [NAMESPACE, ROLES_NAMESPACE, RECORDS_NAMESPACE];
/// The Role that a record refers to. It allows nothing that exists.
pub(crate) const RECORD_ROLE: &str = "record";
/// The service account of the connector, and the name of its roles.
pub(crate) const CONNECTOR: &str = "charter-kubernetes";
pub(crate) const SETTINGS_MAP: &str = "kube-escalate-config";
pub(crate) const SETTINGS_KEY: &str = "settings.json";
pub(crate) const STATUS_MAP: &str = "charter-kubernetes-status";

pub(crate) const MANAGED: &str = "kube-escalate/managed";
pub(crate) const FINALIZER: &str = "kube-escalate.layer87.de/cleanup";
pub(crate) const EXPIRES_AT: &str = "kube-escalate/expires-at";
pub(crate) const REQUESTER: &str = "kube-escalate/requester";
pub(crate) const REASON: &str = "kube-escalate/reason";
pub(crate) const GROUPS: &str = "kube-escalate/original-groups";
pub(crate) const DESCRIPTION: &str = "kube-escalate/description";
/// The id of the escalation. A managed binding without it is one of kube-escalate.
pub(crate) const ESCALATION: &str = "charter/escalation";
pub(crate) const ROLE: &str = "charter/role";
pub(crate) const SCOPE: &str = "charter/scope";
pub(crate) const BEGAN_AT: &str = "charter/began-at";
/// Charter's time when the Job was first seen running. The Job's own start is by the cluster's clock.
pub(crate) const TIMER_STARTED_AT: &str = "charter/timer-started-at";
/// Charter's time when the object was created. With its `creationTimestamp`, that relates the two clocks.
pub(crate) const CREATED_AT: &str = "charter/created-at";
/// The label of the binding and the Job of a direct escalation.
pub(crate) const DIRECT: &str = "charter/direct";

/// Returns the user name of a service account.
pub(crate) fn service_account(namespace: &str, name: &str) -> String {
    format!("system:serviceaccount:{namespace}:{name}")
}

/// Returns the name of a binding and its Job: the user, for people, and a hash of what makes it unique.
pub(crate) fn binding_name(user: &str, unique: &[&str]) -> String {
    let letters =
        user.chars().map(|char| if char.is_ascii_alphanumeric() { char.to_ascii_lowercase() } else { '-' });
    let hash = hex::encode(Sha256::digest([&[user], unique].concat().join("\n")));
    // The name of a Job has at most 63 characters.
    format!("kube-escalate-{}-{hash:.16}", letters.take(30).collect::<String>())
}

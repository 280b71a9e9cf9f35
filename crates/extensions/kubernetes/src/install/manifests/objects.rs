//! Writes objects of Kubernetes, and the parts of its RBAC.

use crate::names::CONNECTOR;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

pub(super) const RBAC: &str = "rbac.authorization.k8s.io";

pub(super) fn object(kind: &str, namespace: Option<&str>, name: &str, mut members: Value) -> Value {
    let version = match kind {
        "Deployment" => "apps/v1".to_owned(),
        "Lease" => "coordination.k8s.io/v1".to_owned(),
        _ if kind.contains("Role") => format!("{RBAC}/v1"),
        _ => "v1".to_owned(),
    };
    let mut metadata = BTreeMap::from([("name", json!(name)), ("labels", labels())]);
    metadata.extend(namespace.map(|namespace| ("namespace", json!(namespace))));
    let head = [("apiVersion", json!(version)), ("kind", json!(kind)), ("metadata", json!(metadata))];
    if let Some(members) = members.as_object_mut() {
        members.extend(head.map(|(member, value)| (member.to_owned(), value)));
    }
    members
}

pub(super) fn labels() -> Value {
    json!({"app.kubernetes.io/name": CONNECTOR})
}

pub(super) fn rule(group: &str, resources: &[&str], verbs: &[&str]) -> Value {
    json!({"apiGroups": [group], "resources": resources, "verbs": verbs})
}

/// Returns no rule for no names, because an empty list would stand for all of them.
pub(super) fn rule_for<'a>(
    group: &str,
    resource: &str,
    verbs: &[&str],
    names: impl IntoIterator<Item = &'a str>,
) -> Option<Value> {
    let names = BTreeSet::from_iter(names);
    let rule = json!({"apiGroups": [group], "resources": [resource], "verbs": verbs, "resourceNames": names});
    (!names.is_empty()).then_some(rule)
}

pub(super) fn account(namespace: &str, name: &str) -> Value {
    json!({"kind": "ServiceAccount", "namespace": namespace, "name": name})
}

pub(super) fn binding(
    namespace: Option<&str>,
    name: &str,
    kind: &str,
    role: &str,
    subjects: &[Value],
) -> Value {
    let members = json!({"roleRef": {"apiGroup": RBAC, "kind": kind, "name": role}, "subjects": subjects});
    object(if namespace.is_some() { "RoleBinding" } else { "ClusterRoleBinding" }, namespace, name, members)
}

pub(super) fn bound_role(
    namespace: Option<&str>,
    name: &str,
    subjects: &[Value],
    rules: impl IntoIterator<Item = Option<Value>>,
) -> [Value; 2] {
    let kind = if namespace.is_some() { "Role" } else { "ClusterRole" };
    let rules: Vec<Value> = rules.into_iter().flatten().collect();
    [object(kind, namespace, name, json!({"rules": rules})), binding(namespace, name, kind, name, subjects)]
}

/// `kind` is `User` or `Group`.
pub(super) fn subjects(kind: &str, names: &[String]) -> Vec<Value> {
    names.iter().map(|name| json!({"apiGroup": RBAC, "kind": kind, "name": name})).collect()
}

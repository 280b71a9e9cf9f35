//! What the cluster needs, for `kubectl apply`. The connector can bind the roles of the settings and no others, only
//! in their namespaces, and never cluster-wide. It is pure.

use crate::{
    names::{CONNECTOR, NAMESPACE, ROLES_NAMESPACE, SETTINGS_KEY, SETTINGS_MAP, STATUS_MAP},
    objects::restricted,
    settings::{Deployment, Settings, Target},
};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

const POLICIES: &str = include_str!("../../deploy/policies.yaml");
const RBAC: &str = "rbac.authorization.k8s.io";
const USERS: &str = "charter-kubernetes-users";

pub(crate) fn manifests(settings: &Settings) -> anyhow::Result<String> {
    let targets = settings.targets();
    let data = json!({SETTINGS_KEY: serde_json::to_string(settings)?, "maxDuration": settings.max_duration});
    let mut all = vec![
        object("Namespace", None, NAMESPACE, json!({})),
        object("Namespace", None, ROLES_NAMESPACE, json!({})),
        object("ServiceAccount", Some(NAMESPACE), CONNECTOR, json!({})),
        object("ConfigMap", Some(NAMESPACE), SETTINGS_MAP, json!({"data": data})),
        object("ConfigMap", Some(NAMESPACE), STATUS_MAP, json!({})),
    ];
    all.extend(targets.iter().filter(|target| target.namespace.is_none()).flat_map(cluster_wide_role));
    all.extend(rights_of_users(&targets));
    all.extend(rights_of_connector(&targets));
    all.extend(settings.deployment.as_ref().map(deployment));
    let documents: Result<Vec<_>, _> = all.iter().map(serde_norway::to_string).collect();
    Ok(format!("{POLICIES}---\n{}", documents?.join("---\n")))
}

fn object(kind: &str, namespace: Option<&str>, name: &str, mut members: Value) -> Value {
    let version = match kind {
        "Deployment" => "apps/v1".to_owned(),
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

fn labels() -> Value {
    json!({"app.kubernetes.io/name": CONNECTOR})
}

fn rule(group: &str, resources: &[&str], verbs: &[&str]) -> Value {
    json!({"apiGroups": [group], "resources": resources, "verbs": verbs})
}

/// Returns no rule for no names, because an empty list would stand for all of them.
fn rule_for<'a>(
    group: &str,
    resource: &str,
    verbs: &[&str],
    names: impl IntoIterator<Item = &'a str>,
) -> Option<Value> {
    let names = BTreeSet::from_iter(names);
    let rule = json!({"apiGroups": [group], "resources": [resource], "verbs": verbs, "resourceNames": names});
    (!names.is_empty()).then_some(rule)
}

fn account(namespace: &str, name: &str) -> Value {
    json!({"kind": "ServiceAccount", "namespace": namespace, "name": name})
}

fn binding(namespace: Option<&str>, name: &str, kind: &str, role: &str, subject: &Value) -> Value {
    let members = json!({"roleRef": {"apiGroup": RBAC, "kind": kind, "name": role}, "subjects": [subject]});
    object(if namespace.is_some() { "RoleBinding" } else { "ClusterRoleBinding" }, namespace, name, members)
}

fn bound_role(
    namespace: Option<&str>,
    name: &str,
    subject: &Value,
    rules: impl IntoIterator<Item = Option<Value>>,
) -> [Value; 2] {
    let kind = if namespace.is_some() { "Role" } else { "ClusterRole" };
    let rules: Vec<Value> = rules.into_iter().flatten().collect();
    [object(kind, namespace, name, json!({"rules": rules})), binding(namespace, name, kind, name, subject)]
}

/// A Job can't own a ClusterRoleBinding. So a service account has the role for good, and users may impersonate it for a
/// time.
fn cluster_wide_role(target: &Target) -> [Value; 3] {
    let name = target.account();
    let impersonate = rule_for("", "serviceaccounts", &["impersonate"], [&*name]);
    [
        object(
            "ServiceAccount",
            Some(ROLES_NAMESPACE),
            &name,
            json!({"automountServiceAccountToken": false}),
        ),
        binding(
            None,
            &format!("{ROLES_NAMESPACE}-{name}"),
            "ClusterRole",
            &target.role,
            &account(ROLES_NAMESPACE, &name),
        ),
        object("Role", Some(ROLES_NAMESPACE), &name, json!({"rules": [impersonate]})),
    ]
}

/// Every user of the cluster may read the settings, the status, and the roles that are offered.
fn rights_of_users(targets: &[Target]) -> Vec<Value> {
    let everyone = json!({"apiGroup": RBAC, "kind": "Group", "name": "system:authenticated"});
    let roles = targets.iter().filter(|target| target.kind == "ClusterRole").map(|target| &*target.role);
    let maps = rule_for("", "configmaps", &["get"], [SETTINGS_MAP, STATUS_MAP]);
    let cluster_wide = bound_role(None, USERS, &everyone, [rule_for(RBAC, "clusterroles", &["get"], roles)]);
    [bound_role(Some(NAMESPACE), USERS, &everyone, [maps]), cluster_wide].concat()
}

fn rights_of_connector(targets: &[Target]) -> Vec<Value> {
    let connector = account(NAMESPACE, CONNECTOR);
    // These rights take access away, also where the settings no longer give any. The admission policy limits them to
    // managed objects.
    let cluster_wide = [
        rule(RBAC, &["rolebindings", "clusterrolebindings"], &["list", "patch", "delete"]),
        rule("batch", &["jobs"], &["list", "patch", "delete"]),
        rule("", &["events"], &["create"]),
    ];
    let mut all = bound_role(None, CONNECTOR, &connector, cluster_wide.map(Some)).to_vec();
    let status = rule_for("", "configmaps", &["patch"], [STATUS_MAP]);
    all.extend(bound_role(Some(NAMESPACE), CONNECTOR, &connector, [status]));
    let mut roles: BTreeMap<&str, Vec<(&str, String)>> = BTreeMap::new();
    for (namespace, kind, role) in targets.iter().map(Target::bound_role) {
        roles.entry(namespace).or_default().push((kind, role));
    }
    for (namespace, roles) in &roles {
        let of_kind = |wanted| roles.iter().filter(move |(kind, _)| *kind == wanted).map(|(_, role)| &**role);
        let rules = [
            Some(rule(RBAC, &["rolebindings"], &["create"])),
            Some(rule("batch", &["jobs"], &["create"])),
            rule_for(RBAC, "clusterroles", &["bind"], of_kind("ClusterRole")),
            rule_for(RBAC, "roles", &["bind", "get"], of_kind("Role")),
        ];
        all.extend(bound_role(Some(namespace), CONNECTOR, &connector, rules));
    }
    all
}

fn deployment(deployment: &Deployment) -> Value {
    let container = json!({
        "name": "connector", "image": deployment.image,
        "command": ["charter-kubernetes", "run", "--metrics-listen", "0.0.0.0:8080"],
        "env": [
            {"name": "CHARTER_SERVER", "value": deployment.server},
            {"name": "CHARTER_TOKEN", "valueFrom": {"secretKeyRef": {"name": "charter-token", "key": "token"}}},
        ],
        "ports": [{"name": "metrics", "containerPort": 8080}],
        "resources": {"requests": {"cpu": "10m", "memory": "32Mi"}, "limits": {"memory": "256Mi"}},
        "securityContext": restricted(),
    });
    let pod = json!({"metadata": {"labels": labels()}, "spec": {"serviceAccountName": CONNECTOR, "containers": [container]}});
    // Two connectors would report everything twice.
    let spec = json!({"replicas": 1, "strategy": {"type": "Recreate"}, "selector": {"matchLabels": labels()}, "template": pod});
    object("Deployment", Some(NAMESPACE), CONNECTOR, json!({"spec": spec}))
}

//! What the cluster needs, for `kubectl apply`. The chart in `packaging/kubernetes` gives the same. It is pure.

mod objects;
mod policies;
mod rights;

pub(super) use policies::policy_names;

use crate::{
    names::{
        CONNECTOR, NAMESPACE, RECORDS_NAMESPACE, ROLES_NAMESPACE, SETTINGS_KEY, SETTINGS_MAP, STATUS_MAP,
    },
    objects::restricted,
    settings::{Deployment, Settings, Target},
};
use objects::{account, binding, labels, object, rule_for};
use serde_json::{Value, json};

pub(crate) fn manifests(settings: &Settings) -> anyhow::Result<String> {
    let data = json!({SETTINGS_KEY: serde_json::to_string(settings)?, "maxDuration": settings.max_duration});
    let mut all = vec![
        object("Namespace", None, NAMESPACE, json!({})),
        object("Namespace", None, ROLES_NAMESPACE, json!({})),
        object("ServiceAccount", Some(NAMESPACE), CONNECTOR, json!({})),
        object("ConfigMap", Some(NAMESPACE), SETTINGS_MAP, json!({"data": data})),
        object("ConfigMap", Some(NAMESPACE), STATUS_MAP, json!({})),
        object("Lease", Some(NAMESPACE), CONNECTOR, json!({})),
    ];
    all.extend(settings.targets().iter().filter(|target| target.is_impersonated).flat_map(cluster_wide_role));
    all.extend(rights::of_readers(settings));
    all.extend(rights::of_connector(settings));
    if settings.direct.is_some() {
        all.push(object("Namespace", None, RECORDS_NAMESPACE, json!({})));
        all.extend(rights::on_records(settings));
        all.extend(rights::of_direct_users(settings));
    }
    all.extend(settings.deployment.as_ref().map(deployment));
    let documents: Result<Vec<_>, _> = all.iter().map(document).collect();
    // The policies come before the rights that they limit.
    Ok(format!("{}---\n{}", policies::policies(settings), documents?.join("---\n")))
}

/// kubectl reads YAML 1.1, in which a plain `no` or `1_0` is no text. JSON quotes them.
fn document(object: &Value) -> anyhow::Result<String> {
    if has_ambiguous_text(object) { Ok(format!("{object:#}\n")) } else { Ok(charter_yaml::write(object)?) }
}

fn has_ambiguous_text(value: &Value) -> bool {
    match value {
        Value::String(text) => {
            let is_like_number =
                text.starts_with(|char: char| char.is_ascii_digit()) && !text.ends_with(['h', 'm', 's']);
            is_like_number || ["y", "n", "yes", "no", "on", "off"].contains(&text.to_lowercase().as_str())
        }
        Value::Array(items) => items.iter().any(has_ambiguous_text),
        Value::Object(members) => members.values().any(has_ambiguous_text),
        _ => false,
    }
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
            &[account(ROLES_NAMESPACE, &name)],
        ),
        object("Role", Some(ROLES_NAMESPACE), &name, json!({"rules": [impersonate]})),
    ]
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
    let spec = json!({"replicas": 1, "strategy": {"type": "Recreate"}, "selector": {"matchLabels": labels()}, "template": pod});
    object("Deployment", Some(NAMESPACE), CONNECTOR, json!({"spec": spec}))
}

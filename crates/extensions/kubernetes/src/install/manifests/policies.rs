//! The admission policies. Their files belong to the chart, which fills in the same placeholders.

use crate::settings::{ClusterWide, Settings, Target};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const LIMITS: &str = include_str!("../../../../../../packaging/kubernetes/chart/policies/limits.yaml");
const PROTECTION: &str =
    include_str!("../../../../../../packaging/kubernetes/chart/policies/protection.yaml");
const NOTHING_LASTING: &str =
    include_str!("../../../../../../packaging/kubernetes/chart/policies/nothing-lasting.yaml");
const OFFERS: &str = include_str!("../../../../../../packaging/kubernetes/chart/policies/offers.yaml");
const DIRECT: &str = include_str!("../../../../../../packaging/kubernetes/chart/policies/direct.yaml");
const RECORDS: &str = include_str!("../../../../../../packaging/kubernetes/chart/policies/records.yaml");

/// `kubectl apply` deletes nothing, so a policy that a setting turns off is printed as well, and matches nothing.
/// Those of direct escalation have to stay as they are while the rights that they limit may be left.
pub(super) fn policies(settings: &Settings) -> String {
    let mut files = vec![LIMITS, PROTECTION, NOTHING_LASTING, OFFERS];
    if settings.direct.is_some() {
        files.extend([DIRECT, RECORDS]);
    }
    let binds_anywhere =
        settings.cluster_wide == ClusterWide::Binding || !settings.namespace_groups.is_empty();
    let listed = if binds_anywhere { settings.targets() } else { Vec::new() };
    // JSON of these types is CEL too.
    let values = [
        ("@KEEPS_ACCESS@", json!(settings.keeps_access())),
        ("@ALLOW_RBAC_CHANGES@", json!(settings.allow_rbac_changes)),
        ("@BINDS_ANYWHERE@", json!(binds_anywhere)),
        ("@LISTED_OFFERS@", offers(&listed)),
        ("@GROUP_OFFERS@", group_offers(settings)),
        ("@HAS_DIRECT@", json!(settings.direct.is_some())),
        ("@DIRECT_OFFERS@", offers(&settings.direct_targets())),
        ("@DIRECT_SECONDS_MAX@", json!(settings.direct_maximum().0)),
    ];
    let mut text = files.join("---\n");
    for (placeholder, value) in values {
        text = text.replace(placeholder, &value.to_string());
    }
    text
}

/// A policy and its binding have the same name.
pub(in crate::install) fn policy_names(settings: &Settings) -> anyhow::Result<BTreeSet<String>> {
    let mut names = BTreeSet::new();
    for document in charter_yaml::documents(&policies(settings))? {
        names.extend(document.to::<kube::api::DynamicObject>(|_| true)?.metadata.name);
    }
    Ok(names)
}

/// Returns `NAMESPACE/KIND/ROLE` of each binding, sorted. A ClusterRoleBinding has an empty namespace.
fn offers(targets: &[Target]) -> Value {
    let offer = |target: &Target| {
        let role = target.bound_role();
        format!("{}/{}/{}", target.binding_namespace().unwrap_or_default(), role.kind, role.name)
    };
    json!(targets.iter().map(offer).collect::<BTreeSet<_>>())
}

fn group_offers(settings: &Settings) -> Value {
    let mut all = Vec::new();
    for (name, group) in &settings.namespace_groups {
        let labels: Vec<String> = group.labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
        let targets = settings.targets_of_group(name, name);
        let roles: Vec<String> =
            targets.iter().map(|target| format!("{}/{}", target.kind, target.role)).collect();
        all.push(json!({"labels": labels, "roles": roles}));
    }
    all.into()
}

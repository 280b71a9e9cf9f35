//! What the connector and the users may do in the cluster. Each can bind the roles of the settings and no others.

use super::objects::{RBAC, account, bound_role, object, rule, rule_for, subjects};
use crate::{
    names::{CONNECTOR, NAMESPACE, RECORD_ROLE, RECORDS_NAMESPACE, SETTINGS_MAP, STATUS_MAP},
    settings::{BoundRole, Settings, Target},
};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const READERS: &str = "charter-kubernetes-users";
const DIRECT_USERS: &str = "charter-kubernetes-direct";
/// No API has this group. The admission policies ask for its verbs, to learn what RBAC has given.
const MARKS: &str = "kube-escalate";

fn direct_users(settings: &Settings) -> Vec<Value> {
    let Some(direct) = &settings.direct else { return Vec::new() };
    [subjects("User", &direct.users), subjects("Group", &direct.groups)].concat()
}

/// Marks the users' binding, so that `kubectl apply` and Argo CD can leave it until the policies are in force.
fn last_step([role, mut binding]: [Value; 2]) -> [Value; 2] {
    if let Some(Value::Object(labels)) = binding.pointer_mut("/metadata/labels") {
        labels.insert("charter/step".to_owned(), json!("users"));
    }
    if let Some(Value::Object(metadata)) = binding.get_mut("metadata") {
        metadata.insert("annotations".to_owned(), json!({"argocd.argoproj.io/sync-wave": "1"}));
    }
    [role, binding]
}

/// The key is the namespace of the bindings.
fn roles_by_place(targets: &[Target]) -> BTreeMap<Option<&str>, Vec<BoundRole>> {
    let mut roles: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for target in targets {
        roles.entry(target.binding_namespace()).or_default().push(target.bound_role());
    }
    roles
}

fn may_bind(roles: &[BoundRole]) -> Vec<Option<Value>> {
    let of_kind = |kind| roles.iter().filter(move |role| role.kind == kind).map(|role| role.name.as_str());
    vec![
        rule_for(RBAC, "clusterroles", &["bind"], of_kind("ClusterRole")),
        rule_for(RBAC, "roles", &["bind", "get"], of_kind("Role")),
    ]
}

fn may_bind_with_job(roles: &[BoundRole]) -> Vec<Option<Value>> {
    let create =
        vec![Some(rule(RBAC, &["rolebindings"], &["create"])), Some(rule("batch", &["jobs"], &["create"]))];
    [create, may_bind(roles)].concat()
}

/// They read the settings, the status, and the roles that are offered.
pub(super) fn of_readers(settings: &Settings) -> Vec<Value> {
    let connector = vec![account(NAMESPACE, CONNECTOR)];
    let readers = [subjects("Group", &settings.readers()), direct_users(settings), connector].concat();
    let targets = [settings.targets(), settings.group_targets(), settings.direct_targets()].concat();
    let roles = targets.iter().filter(|target| target.kind == "ClusterRole").map(|target| &*target.role);
    let maps = rule_for("", "configmaps", &["get"], [SETTINGS_MAP, STATUS_MAP]);
    let cluster_wide = bound_role(None, READERS, &readers, [rule_for(RBAC, "clusterroles", &["get"], roles)]);
    [bound_role(Some(NAMESPACE), READERS, &readers, [maps]), cluster_wide].concat()
}

pub(super) fn of_connector(settings: &Settings) -> Vec<Value> {
    let connector = [account(NAMESPACE, CONNECTOR)];
    let targets = settings.targets();
    let mut roles = roles_by_place(&targets);
    // These rights take access away, also where the settings no longer give any. The admission policy limits them to
    // managed objects.
    let mut cluster_wide = vec![
        Some(rule(RBAC, &["rolebindings", "clusterrolebindings"], &["list", "watch", "patch", "delete"])),
        Some(rule("batch", &["jobs"], &["list", "patch", "delete"])),
        Some(rule("batch", &["jobs/finalizers"], &["update"])),
        Some(rule("", &["events"], &["create"])),
    ];
    if let Some(cluster_roles) = roles.remove(&None) {
        cluster_wide.push(Some(rule(RBAC, &["clusterrolebindings"], &["create"])));
        cluster_wide.extend(may_bind(&cluster_roles));
    }
    let group_roles: Vec<BoundRole> = settings.group_targets().iter().map(Target::bound_role).collect();
    if !group_roles.is_empty() {
        cluster_wide.push(Some(rule("", &["namespaces"], &["list"])));
        cluster_wide.extend(may_bind_with_job(&group_roles));
    }
    let mut all = bound_role(None, CONNECTOR, &connector, cluster_wide).to_vec();
    let status = rule_for("", "configmaps", &["patch"], [STATUS_MAP]);
    let lease = rule_for("coordination.k8s.io", "leases", &["get", "update"], [CONNECTOR]);
    // RBAC can't limit `create` to one name.
    let new_lease = Some(rule("coordination.k8s.io", &["leases"], &["create"]));
    all.extend(bound_role(Some(NAMESPACE), CONNECTOR, &connector, [status, lease, new_lease]));
    for (namespace, roles) in roles {
        all.extend(bound_role(namespace, CONNECTOR, &connector, may_bind_with_job(&roles)));
    }
    all
}

pub(super) fn on_records(settings: &Settings) -> Vec<Value> {
    let namespace = Some(RECORDS_NAMESPACE);
    let mark = rule(MARKS, &["records"], &["vouch"]);
    let bind = rule_for(RBAC, "roles", &["bind"], [RECORD_ROLE]);
    let create = Some(rule(RBAC, &["rolebindings"], &["create"]));
    let mut all = vec![object("Role", namespace, RECORD_ROLE, json!({"rules": [mark]}))];
    all.extend(bound_role(namespace, CONNECTOR, &[account(NAMESPACE, CONNECTOR)], [bind.clone()]));
    all.extend(last_step(bound_role(namespace, DIRECT_USERS, &direct_users(settings), [create, bind])));
    all
}

/// Each role has the mark that puts its users under the admission policy, also if it outlasts the settings.
pub(super) fn of_direct_users(settings: &Settings) -> Vec<Value> {
    let mut all = Vec::new();
    for (namespace, roles) in roles_by_place(&settings.direct_targets()) {
        let own_rules = match namespace {
            Some(_) => vec![
                rule(MARKS, &["rolebindings", "jobs", "direct-escalations"], &["escalate-directly"]),
                rule(RBAC, &["rolebindings"], &["create", "list", "delete"]),
                rule("batch", &["jobs"], &["create"]),
            ],
            // A cluster-wide `bind` also counts in every namespace.
            None => vec![
                rule(
                    MARKS,
                    &["rolebindings", "clusterrolebindings", "direct-escalations"],
                    &["escalate-directly"],
                ),
                rule(RBAC, &["clusterrolebindings"], &["create", "list", "delete"]),
            ],
        };
        let rules = own_rules.into_iter().map(Some).chain(may_bind(&roles));
        all.extend(last_step(bound_role(namespace, DIRECT_USERS, &direct_users(settings), rules)));
    }
    all
}

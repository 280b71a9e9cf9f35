//! What users of direct escalation can do with their rights besides, and what Charter learns.

use super::{
    fixture::Fixture,
    incidents::{SETTINGS, directly},
    site::create,
};
use charter_control::{Clock, SystemClock};
use serde_json::{Value, json};
use std::time::Instant;

const RECORDS: &str = "rolebindings -n kube-escalate-records -l charter/record";
const END: &str = "/metadata/annotations/kube-escalate~1expires-at";
const OTHER_NAME: &str = "kube-escalate-direct-00000000000000000000";

fn in_seconds(seconds: u32) -> Value {
    json!(format!("{:.19}Z", SystemClock.now().plus_seconds(seconds).to_string()))
}

/// Returns the command that creates a stored object again, with one member changed.
fn again_with(stored: &Value, member: &str, value: Value) -> String {
    let mut object = stored.clone();
    for dropped in ["resourceVersion", "uid", "ownerReferences", "finalizers"] {
        object["metadata"][dropped] = Value::Null;
    }
    *object.pointer_mut(member).unwrap() = value;
    create(&object)
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn rights_give_only_a_recorded_binding_with_an_end() {
    let mut fixture = Fixture::start_with(SETTINGS).await;
    fixture.prints("admin", "charter-kubernetes check", "Users can escalate").await;
    fixture.connector = None;
    fixture.refused("bob", &directly("--to edit -n payments", 60), "you may not escalate");
    fixture.ok("alice", &directly("--to edit -n payments", 600));
    fixture.refused(
        "alice",
        "kubectl delete jobs --all -n payments --cascade=orphan",
        "only Charter's connector",
    );
    fixture.ok("alice", "kubectl create job ordinary --image none -n payments --dry-run=server");
    let binding = fixture.managed("rolebindings").remove(0);
    let job = fixture.managed("jobs").remove(0);
    let record = fixture.ok("admin", &format!("kubectl get {RECORDS} -o jsonpath='{{.items[0]}}'"));
    let record: Value = serde_json::from_str(&record).unwrap();
    fixture.ok("alice", "kubectl escalate revoke");
    fixture.wait_for_end("a direct revocation, without the connector", Instant::now()).await;

    let only_own = "only for your own managed bindings";
    for (script, cause) in [
        (again_with(&binding, "/subjects/0/name", json!("bob")), "your own name"),
        (again_with(&binding, "/subjects/0/kind", json!("Group")), "your own name"),
        (again_with(&binding, "/roleRef/name", json!("cluster-admin")), "do not offer this role"),
        (again_with(&binding, "/roleRef/name", json!("view")), "not currently held"),
        (again_with(&binding, "/roleRef/name", json!("admin")), "a record of its role"),
        (again_with(&binding, END, in_seconds(3_000)), "a record of its place and end"),
        (again_with(&binding, END, in_seconds(4_000)), "within the next 3600 seconds"),
        (again_with(&binding, END, json!("tomorrow")), "within the next 3600 seconds"),
        (again_with(&binding, "/metadata/name", json!(OTHER_NAME)), "a record of its user"),
        (again_with(&binding, "/metadata/finalizers", json!(["a.b/c"])), "no finalizer"),
        (again_with(&binding, "/metadata/labels", json!({})), only_own),
        (
            again_with(&record, "/metadata/annotations/kube-escalate~1reason", json!("x".repeat(2_001))),
            "2,000",
        ),
        (again_with(&job, "/spec/parallelism", json!(1)), "starts no pod"),
        (
            again_with(&record, "/metadata/annotations/kube-escalate~1requester", json!("bob")),
            "your own name",
        ),
        (again_with(&record, "/metadata/annotations/charter~1role", json!("admin")), "has the form"),
        (again_with(&record, "/metadata/labels/charter~1record", json!("closed")), "has the form"),
        (
            again_with(&record, "/roleRef", json!({"kind": "ClusterRole", "name": "cluster-admin"})),
            "has the form",
        ),
        ("kubectl create job pods --image none -n payments".to_owned(), only_own),
        (
            "kubectl create clusterrolebinding mine --clusterrole cluster-admin --user alice".to_owned(),
            only_own,
        ),
        ("kubectl delete clusterrolebinding cluster-admin".to_owned(), only_own),
        ("kubectl delete rolebinding charter-kubernetes -n payments".to_owned(), only_own),
    ] {
        fixture.refused("alice", &script, cause);
    }

    fixture.ok("alice", &directly("--to cluster-admin", 600));
    fixture.refused("alice", &format!("kubectl delete {RECORDS}"), "changes or deletes a record");
    fixture.refused(
        "alice",
        &format!("kubectl label {RECORDS} charter/record-"),
        "changes or deletes a record",
    );
    fixture.ok("alice", "kubectl escalate revoke");
    fixture.start_connector(&[]);
    fixture
        .prints("admin", &format!("echo count $(kubectl get {RECORDS}=closed -o name | wc -l)"), "count 2")
        .await;
    assert_eq!(fixture.ok("admin", "charter escalate status --state unreviewed -o name").lines().count(), 2);
    fixture.refused("alice", &again_with(&binding, "/subjects/0/name", json!("alice")), "needs a record");
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn charter_ends_and_reviews_it_and_grants_nothing() {
    let fixture = Fixture::start_with(SETTINGS).await;
    let unreviewed = "charter escalate status --state unreviewed -o name";
    fixture.prints("alice", &directly("--to edit -n payments", 600), "✓ Escalated").await;
    let id = fixture.prints("admin", unreviewed, "-").await.trim().to_owned();
    fixture.refused("admin", "charter check alice kubernetes.role.edit namespace:prod/payments", "no");
    assert_eq!(fixture.managed("rolebindings").len(), 1);
    fixture.ok("admin", &format!("charter escalate revoke {id} --reason enough"));
    fixture.wait_for_end("a direct one is revoked in Charter", Instant::now()).await;
    fixture.prints("admin", &format!("charter escalate review {id} --reason needed"), "is reviewed").await;

    fixture.ok("alice", &directly("--to cluster-admin", 600));
    fixture.wait_for_access().await;
    fixture.ok("admin", "charter user suspend alice --reason left");
    fixture.wait_for_end("a direct one, from the suspension of its user", Instant::now()).await;

    // With standing rights to write RBAC, alice can't pass `bind` on.
    fixture.ok("admin", "kubectl create rolebinding standing -n payments --clusterrole admin --user alice");
    fixture.ok("alice", "kubectl create role reads -n payments --verb get --resource pods");
    fixture.ok("alice", "kubectl create rolebinding reads -n payments --role reads --user bob");
    let bind = "--verb bind --resource clusterroles --resource-name cluster-admin";
    fixture.refused("alice", &format!("kubectl create role binds -n payments {bind}"), "can't be passed on");
    for role in ["--role charter-kubernetes", "--clusterrole cluster-admin"] {
        fixture.refused(
            "alice",
            &format!("kubectl create rolebinding x -n payments {role} --user bob"),
            "only for your own",
        );
    }

    // Under this prefix, alice of the cluster has no account.
    fixture.apply(&format!("{SETTINGS}user_prefix: 'oidc:'"));
    fixture.ok(
        "alice",
        "kubectl escalate --direct --to admin -n payments --duration 1m --reason $'no\\naccount\\e'",
    );
    fixture.prints("admin", "charter escalate status", "no account").await;
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn controller_with_wildcards_is_no_direct_user() {
    let fixture = Fixture::start_with(SETTINGS).await;
    let rule = json!({"apiGroups": ["*"], "resources": ["roles", "rolebindings"], "verbs": ["*"]});
    let role = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": "operator"},
        "rules": [rule],
    });
    fixture.ok("admin", &create(&role));
    fixture.ok(
        "admin",
        "kubectl create clusterrolebinding operator --clusterrole operator --user bob --user alice",
    );
    let permanent = "kubectl create rolebinding x --clusterrole cluster-admin --user alice --dry-run=server";
    fixture.prints("alice", permanent, "only for your own").await;
    fixture.ok("bob", "kubectl create role binds --verb bind --resource roles");
    fixture.ok("bob", "kubectl create rolebinding binds --role binds --user bob");

    // A role of release 0.3.0 has only the first mark, and its users stay under the policy.
    fixture.ok("admin", "kubectl delete clusterrolebinding operator");
    let without_mark = json!([{"op": "remove", "path": "/rules/0/resources/2"}]);
    fixture.ok(
        "admin",
        &format!("kubectl patch clusterrole charter-kubernetes-direct --type json -p '{without_mark}'"),
    );
    fixture.refused("alice", &permanent.replace("rolebinding", "clusterrolebinding"), "only for your own");

    fixture.ok("admin", "kubectl delete lease charter-kubernetes -n kube-escalate");
    fixture.prints("admin", "kubectl get leases -n kube-escalate -o yaml", "holderIdentity").await;
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn closed_record_that_charter_lacks_is_reported_with_its_true_end() {
    let mut fixture = Fixture::start_with(SETTINGS).await;
    fixture.prints("admin", "charter-kubernetes check", "Users can escalate").await;
    fixture.connector = None;
    fixture.ok("alice", &directly("--to edit -n payments", 5));
    fixture.wait_for_end("a direct one, by its Job", Instant::now()).await;
    // A connector without Charter closes the record. A restore leaves Charter without it in the same way.
    fixture.apply("cluster: prod\nduring_outages: keep_access\nstandalone: true\ndirect: {users: [alice], namespaces: {payments: [edit]}}");
    fixture.start_connector(&[]);
    fixture.prints("admin", &format!("kubectl get {RECORDS}=closed -o name"), "kube-escalate-direct").await;
    let unreviewed = "charter escalate status --state unreviewed -o json";
    assert_eq!(fixture.ok("admin", unreviewed).trim(), "[]");

    fixture.apply(SETTINGS);

    let reported: Value =
        serde_json::from_str(&fixture.prints("admin", unreviewed, "ended_at").await).unwrap();
    assert_eq!(reported[0]["direct"]["ended_at"], reported[0]["direct"]["expires_at"]);
}

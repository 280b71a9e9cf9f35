//! A cluster without a Charter server. Each function quotes one row of kube-escalate's bootstrap order, lifecycle or
//! security model. The rows of one table share a cluster, and run in order.

use super::site::{Site, create, printed_end};
use charter_test_services::Tool;
use serde_json::{Value, json};
use std::time::{Duration, Instant};

const CHART: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../packaging/kubernetes/chart");
const RECORDS: &str = "kubectl get rolebindings -n kube-escalate-records -l charter/record";
const PERMANENT: &str =
    "kubectl create clusterrolebinding mine --clusterrole cluster-admin --user alice --dry-run=server";
const ONLY_OWN: &str = "only for your own managed bindings";

fn settings(ceiling: &str) -> Value {
    let direct = json!({"users": ["alice"], "cluster_roles": ["cluster-admin", "later"], "namespaces": {"payments": ["edit"]}});
    json!({"cluster": "prod", "standalone": true, "max_duration": ceiling, "direct": direct})
}

fn escalate(flags: &str, duration: &str) -> String {
    format!("kubectl escalate {flags} --duration {duration} --reason INC-42")
}

async fn start() -> Site {
    let mut site = Site::start();
    site.apply(&settings("1h").to_string());
    site.ok("admin", "charter-kubernetes kubeconfig > connector.kubeconfig");
    site.start_connector(&[]);
    site.prints("alice", PERMANENT, ONLY_OWN).await;
    site
}

/// A binding as kube-escalate's own plug-in writes it, for far longer than the maximum.
fn endless_binding(name: &str, labels: Value) -> String {
    create(&json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding",
        "metadata": {"name": name, "labels": labels, "annotations": {"kube-escalate/expires-at": "2999-01-01T00:00:00Z"}},
        "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"}, "subjects": [{"kind": "User", "name": name}],
    }))
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn bootstrap_order() {
    Tool::HELM.require().unwrap();
    let mut site = Site::start();
    operator_is_deployed(&site);
    admission_policy_is_deployed(&site).await;
    user_has_rbac(&site);
    target_role_exists(&site);
    operator_need_not_run(&mut site).await;
}

/// "Operator deployed (helm install). Creates: ServiceAccount, ClusterRole, ClusterRoleBinding, Deployment"
fn operator_is_deployed(site: &Site) {
    let values =
        json!({"settings": settings("1h"), "image": {"repository": "images.example/charter-kubernetes"}});
    site.write("values.json", &values.to_string());
    site.ok(
        "admin",
        &format!(
            "helm install charter-kubernetes {CHART} -n kube-escalate --create-namespace -f values.json"
        ),
    );
    site.ok(
        "admin",
        "kubectl get sa,clusterrole,clusterrolebinding,deployment charter-kubernetes -n kube-escalate",
    );
}

/// "Needs: create on selfsubjectreviews, create + bind (scoped via resourceNames)"
fn user_has_rbac(site: &Site) {
    site.ok(
        "alice",
        "kubectl auth can-i -A create clusterrolebindings; kubectl auth can-i -A bind clusterroles/later",
    );
    site.refused("alice", "kubectl auth can-i -Aq bind clusterroles/view", "");
    assert_eq!(site.ok("alice", "kubectl escalate targets").lines().count(), 4);
    assert_eq!(site.ok("bob", "kubectl escalate targets"), "You may not escalate to any role.\n");
}

/// "without this a grantee could create an unmanaged (non-expiring) binding or one naming a different subject"
async fn admission_policy_is_deployed(site: &Site) {
    // The chart gives users their rights only in a second step.
    site.refused("alice", PERMANENT, "cannot create resource");
    let upgrade = format!("helm upgrade charter-kubernetes {CHART} -n kube-escalate -f values.json");
    site.ok("admin", &format!("{upgrade} --set policiesApplied=true"));
    site.prints("alice", PERMANENT, ONLY_OWN).await;
    site.refused("alice", &endless_binding("bob", json!({"kube-escalate/managed": "true"})), "your own name");
}

/// "The plugin only binds existing roles — it never creates them."
fn target_role_exists(site: &Site) {
    site.refused("alice", &escalate("--to later", "5s"), "the cluster has no ClusterRole `later`");
    site.ok("admin", "kubectl create clusterrole later --verb list --resource nodes");
}

/// "If the operator is down, the binding is created but will not be automatically deleted until the operator restarts"
async fn operator_need_not_run(site: &mut Site) {
    site.ok("alice", &escalate("--to later", "5s"));
    site.prints("alice", "kubectl escalate status", "overdue").await;
    site.ok("alice", "kubectl get nodes");
    site.ok("admin", "charter-kubernetes kubeconfig > connector.kubeconfig");
    site.start_connector(&[]);
    site.wait_for_end("no Job, from the return of the connector", Instant::now()).await;
    site.ok("admin", "charter-kubernetes check");
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn lifecycle() {
    let site = start().await;
    plugin_reads_the_user(&site);
    plugin_creates_the_binding(&site).await;
    operator_watches_managed_bindings(&site).await;
    site.ok("alice", "kubectl escalate revoke");
    site.apply(&settings("15s").to_string());
    let end = first_reconcile_clamps(&site).await;
    later_reconciles_compute_the_same_end(&site, end).await;
    operator_deletes_at_the_end(&site, end).await;
    finalization_tells_expiry_from_revocation(&site).await;
}

/// 1. "The API server populates Status.UserInfo.Username and Status.UserInfo.Groups from the validated token"
fn plugin_reads_the_user(site: &Site) {
    site.ok("alice", &escalate("--to edit -n payments", "1h"));
    let annotations = site.managed("rolebindings").remove(0)["metadata"]["annotations"].take();
    assert_eq!(annotations["kube-escalate/requester"], "alice");
    assert_eq!(annotations["kube-escalate/original-groups"], "system:authenticated");
}

/// 2. "Plugin creates a ClusterRoleBinding (or RoleBinding for --namespace) annotated with the expiry timestamp,
///    requester identity, and reason. The binding immediately grants the requested role."
async fn plugin_creates_the_binding(site: &Site) {
    assert_eq!(site.access().await, [true, false]);
    let printed = site.ok("alice", &format!("{}; kubectl get nodes", escalate("--to cluster-admin", "1h")));
    let annotations = site.managed("clusterrolebindings").remove(0)["metadata"]["annotations"].take();
    assert!(printed.contains(annotations["kube-escalate/expires-at"].as_str().unwrap()), "{printed}");
    assert_eq!(annotations["kube-escalate/reason"], "INC-42");
}

/// 3. "Operator watches both ClusterRoleBinding and RoleBinding objects labelled kube-escalate/managed=true […]
///    Unmanaged bindings are never enqueued."
async fn operator_watches_managed_bindings(site: &Site) {
    site.ok("admin", &endless_binding("unmanaged", json!({})));
    for labels in [r#"role="edit",namespace="ns/payments""#, r#"role="cluster-admin",namespace="cluster""#] {
        site.metric(&format!("kube_escalate_active_escalations{{user=\"alice\",{labels}}} 1")).await;
        site.metric(&format!("kube_escalate_escalations_total{{user=\"alice\",{labels}}} 1")).await;
    }
    site.events("EscalationGranted", 2).await;
}

/// 4. "If the requested TTL exceeded maxDuration (default 24h), it emits a Warning/EscalationClamped event. The
///    kube-escalate/expires-at annotation itself is never rewritten". No finalizer is added: it would keep a deleted
///    binding in force while the connector is down.
async fn first_reconcile_clamps(site: &Site) -> Instant {
    site.events("EscalationRevoked", 2).await;
    let end = Instant::now() + Duration::from_secs(15);
    site.ok("admin", &endless_binding("alice", json!({"kube-escalate/managed": "true"})));
    assert!(site.events("EscalationClamped", 1).await.starts_with("Warning"));
    let metadata = site.managed("clusterrolebindings").remove(0)["metadata"].take();
    assert_eq!(metadata["annotations"]["kube-escalate/expires-at"], "2999-01-01T00:00:00Z");
    assert!(metadata["finalizers"].is_null());
    end
}

/// 5. "Subsequent reconciles recompute the same effective expiry from CreationTimestamp + maxDuration"
async fn later_reconciles_compute_the_same_end(site: &Site, end: Instant) {
    assert!(!site.ok("alice", "kubectl escalate status").contains("2999"));
    site.stays([true; 2], (end - Duration::from_secs(3)).duration_since(Instant::now())).await;
}

/// 6. "Effective TTL elapsed — operator calls Delete"
async fn operator_deletes_at_the_end(site: &Site, end: Instant) {
    site.wait_for_end("the maximum, without a Job", end).await;
    assert!(site.managed("clusterrolebindings").is_empty());
    site.ok("admin", "kubectl get clusterrolebinding unmanaged");
}

/// 7. "Yes → Warning/EscalationExpired event, RecordExpiry metrics. No (manual revocation via revoke) →
///    Normal/EscalationRevoked event, RecordRevocation metrics"
async fn finalization_tells_expiry_from_revocation(site: &Site) {
    assert!(site.events("EscalationExpired", 1).await.starts_with("Warning"));
    assert!(site.events("EscalationRevoked", 2).await.starts_with("Normal"));
    let labels = r#"{user="alice",role="cluster-admin",namespace="cluster"}"#;
    for (name, value) in [("expired_total", 1), ("revoked_total", 1), ("duration_seconds_count", 2)] {
        site.metric(&format!("kube_escalate_{name}{labels} {value}")).await;
    }
    assert!(site.managed("jobs").is_empty());
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn security_model() {
    let mut site = start().await;
    tamper_proof_identity(&site);
    least_privilege_operator(&site);
    automatic_expiry(&site).await;
    ttl_ceiling(&site).await;
    no_crd(&site);
    no_database(&mut site).await;
    audit_trail(&site).await;
    rbac_boundary(&site).await;
    no_admission_webhook(&site).await;
}

/// "Requester read from SelfSubjectReview — populated by the API server, never from CLI arguments"
fn tamper_proof_identity(site: &Site) {
    for flag in ["--as", "--requester"] {
        site.refused(
            "alice",
            &escalate(&format!("--to cluster-admin {flag} bob"), "1h"),
            "unexpected argument",
        );
    }
    site.refused("alice", &endless_binding("bob", json!({"kube-escalate/managed": "true"})), "your own name");
}

/// "the operator can never create a binding"
fn least_privilege_operator(site: &Site) {
    site.refused("connector", PERMANENT, "cannot create");
    for namespace in ["payments", "kube-escalate", "kube-escalate-roles", "kube-escalate-records"] {
        let script = format!("kubectl create rolebinding mine -n {namespace} --clusterrole edit --user bob");
        site.refused("connector", &script, "cannot create");
    }
    site.refused("connector", "kubectl delete clusterrolebinding cluster-admin", "has the label");
}

/// "Reconciler requeues at the exact effective-expiry instant; no polling gap"
async fn automatic_expiry(site: &Site) {
    let end = printed_end(&site.ok("alice", &escalate("--to cluster-admin", "7s")));
    site.wait_for_access().await;
    site.wait_for_end("expiry, without a Job", end).await;
}

/// "Operator clamps any requested expires-at beyond maxDuration (default 24h) on every reconcile"
async fn ttl_ceiling(site: &Site) {
    assert!(
        site.ok("alice", &escalate("--to cluster-admin", "48h")).contains("the maximum shortens it to 1h")
    );
    site.events("EscalationClamped", 1).await;
    site.apply(&settings("1s").to_string());
    site.wait_for_end("a lowered maximum", Instant::now()).await;
    site.events("EscalationExpired", 2).await;
    site.apply(&settings("1h").to_string());
    site.prints("alice", &escalate("--to cluster-admin", "1h"), "✓ Escalated").await;
}

/// "Uses standard rbac.authorization.k8s.io/v1"
fn no_crd(site: &Site) {
    assert_eq!(site.ok("admin", "kubectl get customresourcedefinitions -o name"), "");
    assert_eq!(site.managed("clusterrolebindings")[0]["apiVersion"], "rbac.authorization.k8s.io/v1");
}

/// "All state lives in Kubernetes etcd"
async fn no_database(site: &mut Site) {
    site.events("EscalationGranted", 3).await;
    site.connector = None;
    site.ok("alice", "kubectl escalate revoke");
    site.start_connector(&[("HOME", "/nonexistent".to_owned())]);
    site.events("EscalationRevoked", 1).await;
    site.events("EscalationGranted", 3).await;
}

/// "Every expiry, revocation, and clamp emits a Kubernetes Event; requester and reason are stored as annotations"
async fn audit_trail(site: &Site) {
    for (reason, count) in [("EscalationExpired", 2), ("EscalationRevoked", 1), ("EscalationClamped", 1)] {
        assert!(site.events(reason, count).await.contains("alice → cluster-admin (cluster)"));
    }
    let records = site.ok("admin", &format!("{RECORDS} -o yaml"));
    for line in ["kube-escalate/requester: alice", "kube-escalate/reason: INC-42"] {
        assert_eq!(records.matches(line).count(), 3, "{records}");
    }
}

/// "kube-escalate enforces no allow-list of who may escalate to what — that is entirely native Kubernetes RBAC (bind,
/// resourceNames) plus the hardening policy"
async fn rbac_boundary(site: &Site) {
    site.refused("bob", &escalate("--to edit -n payments", "1h"), "you may not escalate");
    for namespace in ["payments", "kube-escalate-records"] {
        site.ok(
            "admin",
            &format!(
                "kubectl create rolebinding bob -n {namespace} --role charter-kubernetes-direct --user bob"
            ),
        );
    }
    site.prints("bob", &escalate("--to edit -n payments", "1h"), "✓ Escalated").await;
    site.refused("bob", &escalate("--to cluster-admin", "1h"), "you may not escalate");
    site.refused("alice", "kubectl escalate revoke --requester bob", ONLY_OWN);
}

/// "The TTL/deletion guarantee has no availability dependency on an admission component"
async fn no_admission_webhook(site: &Site) {
    site.ok("admin", "kubectl delete validatingadmissionpolicies,validatingadmissionpolicybindings --all");
    assert_eq!(site.ok("admin", "kubectl get validatingwebhookconfigurations -o name"), "");
    automatic_expiry(site).await;
}

//! Escalate, extend, revoke and expire while each part is away or wrong, with a lease.

use super::fixture::{Fixture, LEASE, SETTINGS, TIMEOUT_SECONDS};
use super::site::create;
use charter_tests::{DatabaseKind, Installation, eventually, wrong_clock};
use serde_json::json;
use std::time::{Duration, Instant};

const ESCALATE: &str = "kubectl escalate --to edit -n payments --duration 1h --reason INC-42";

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn extension_leaves_no_gap() {
    let fixture = Fixture::start().await;
    let (ids, end) = fixture.escalate(12).await;
    fixture.extend(&ids, 8).await;
    fixture.stays([true; 2], (end + Duration::from_secs(3)).duration_since(Instant::now())).await;
    fixture.wait_for_end("expiry after an extension", end + Duration::from_secs(8)).await;
    fixture.events("EscalationExtended", 2).await;
    fixture.events("EscalationExpired", 2).await;
    fixture.events("EscalationRevoked", 0).await;
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn without_the_connector_access_ends_and_the_record_stays() {
    let mut fixture = Fixture::start().await;
    let (ids, _) = fixture.escalate(600).await;
    fixture.connector = None;
    let ids = fixture.extend(&ids, 60).await;
    fixture.wait_for_end("the lease of 10 s, with the connector killed", Instant::now()).await;
    assert_eq!(fixture.managed("jobs").len(), 2);
    let status = fixture.ok("alice", "kubectl escalate status");
    assert_eq!(status.lines().filter(|line| line.ends_with(" no")).count(), 2, "{status}");

    fixture.start_connector(&[]);
    fixture.wait_for_access().await;
    fixture.connector = None;
    fixture.wait_for_end("revocation, with the connector killed", fixture.revoke(&ids).await).await;
    fixture.refused("alice", ESCALATE, "the connector made no binding in time");

    // The end is reported as what it was, although the lease ran out.
    fixture.start_connector(&[]);
    fixture.events("EscalationRevoked", 2).await;
    fixture.events("EscalationExpired", 0).await;
    eventually("the Jobs are gone", TIMEOUT_SECONDS, async || fixture.managed("jobs").is_empty())
        .await
        .unwrap();
    assert_eq!(fixture.access().await, [false; 2]);
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn binding_ends_even_if_its_first_deletion_fails() {
    let mut fixture = Fixture::start().await;
    let rule = json!({"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["DELETE"], "resources": ["rolebindings"]});
    let policy =
        json!({"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "false"}]});
    let binding = json!({"policyName": "keeps", "validationActions": ["Deny"]});
    for (kind, spec) in [("ValidatingAdmissionPolicy", policy), ("ValidatingAdmissionPolicyBinding", binding)]
    {
        let version = "admissionregistration.k8s.io/v1";
        let object =
            json!({"apiVersion": version, "kind": kind, "metadata": {"name": "keeps"}, "spec": spec});
        fixture.ok("admin", &create(&object));
    }
    fixture.escalate(600).await;
    fixture.connector = None;
    fixture.prints("admin", "kubectl get jobs -n payments -o yaml", "deletionTimestamp").await;
    fixture.stays([true; 2], Duration::from_secs(1)).await;
    fixture.ok("admin", "kubectl delete validatingadmissionpolicybinding keeps");
    fixture.wait_for_end("the lease, from when deletions work again", Instant::now()).await;
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn without_charter_access_ends_with_its_lease_and_comes_back() {
    let mut fixture = Fixture::start().await;
    fixture.escalate(600).await;
    fixture.server = None;
    fixture.wait_for_end("the lease of 10 s, with Charter killed", Instant::now()).await;
    fixture.refused("alice", ESCALATE, "does not answer");
    fixture.refused("alice", &format!("{ESCALATE} --direct"), "do not allow direct escalation");
    fixture.metric(r#"charter_kubernetes_reachable{peer="charter"} 0"#).await;

    fixture.start_server().await;
    fixture.wait_for_access().await;
    fixture.events("EscalationInterrupted", 2).await;
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn what_happened_while_the_api_server_was_away_counts_when_it_is_back() {
    let mut fixture = Fixture::start().await;
    let (ids, _) = fixture.escalate(600).await;
    fixture.cluster.control("stop api").unwrap();
    fixture.revoke(&fixture.extend(&ids, 60).await).await;
    fixture.refused("alice", ESCALATE, "can't read the settings in the cluster");
    fixture.metric(r#"charter_kubernetes_reachable{peer="cluster"} 0"#).await;
    fixture.cluster.control("start api").unwrap();
    fixture.wait_for_end("revocation, from the return of the API server", Instant::now()).await;
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn without_the_controllers_nothing_begins_and_the_connector_ends_access() {
    let mut fixture = Fixture::start().await;
    let (_, end) = fixture.escalate(10).await;
    fixture.cluster.control("stop controllers").unwrap();
    fixture.wait_for_end("expiry, with the controllers killed", end).await;
    // Access can end a little before the escalation does.
    tokio::time::sleep_until((end + Duration::from_secs(3)).into()).await;
    fixture.request(600).await;
    fixture.refused("admin", "charter-kubernetes check", "is its controller manager running?");
    assert_eq!(fixture.access().await, [false; 2]);
    fixture.cluster.control("start controllers").unwrap();
    fixture.wait_for_access().await;
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn refused_job_is_a_refused_escalation() {
    let mut fixture = Fixture::start().await;
    fixture.connector = None;
    fixture.ok(
        "admin",
        "charter account token create narrow --for kubernetes-prod --only core.user.read -q > narrow.token",
    );
    fixture.start_connector(&[("CHARTER_TOKEN_FILE", "narrow.token".to_owned())]);
    fixture.refused("admin", "charter-kubernetes check", "its token may not read the escalations");
    fixture.connector = None;
    fixture.start_connector(&[]);
    fixture.ok(
        "admin",
        "charter request eligibility give user:alice --self-service --role kubernetes-admin --on namespace:prod/payments",
    );
    fixture.ok("admin", "charter-kubernetes check");
    for namespace in ["payments", "kube-escalate-roles"] {
        fixture.ok("admin", &format!("kubectl create quota none -n {namespace} --hard count/jobs.batch=0"));
        fixture
            .ok("admin", &format!("kubectl wait quota/none -n {namespace} --for jsonpath={{.status.hard}}"));
    }
    for script in [ESCALATE, &ESCALATE.replace("edit -n payments", "cluster-admin")] {
        fixture.refused("alice", script, "you are not escalated: the cluster refuses the Job: jobs.batch");
    }
    assert_eq!(fixture.ok("alice", "kubectl escalate status"), "No active escalations.\n");
    fixture.refused("admin", "charter-kubernetes check", "no user can escalate");
    fixture.request(600).await;
    fixture.stays([false; 2], Duration::from_secs(2)).await;
}

/// Programs in Go ignore libfaketime, so the others get the opposite error: only differences can matter.
async fn with_wrong_clocks(charter: &str, connector: &str) {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap().with_clock_offsets(&[charter]);
    let mut fixture = Fixture::install(SETTINGS, installation).await;
    fixture.start_connector(&wrong_clock(connector).unwrap());
    let (ids, _) = fixture.escalate(600).await;
    fixture.wait_for_end("revocation, with wrong clocks", fixture.revoke(&ids).await).await;

    let (ids, end) = fixture.escalate(12).await;
    fixture.extend(&ids, 8).await;
    fixture.stays([true; 2], LEASE + Duration::from_secs(3)).await;
    fixture.connector = None;
    fixture
        .wait_for_end("expiry, with wrong clocks and the connector killed", end + Duration::from_secs(8))
        .await;
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn cluster_whose_clock_is_behind_ends_access_on_time() {
    with_wrong_clocks("+1h", "+3h").await;
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn cluster_whose_clock_is_ahead_ends_access_on_time() {
    with_wrong_clocks("-1h", "+0").await;
}

//! With the default for outages: access lasts until its end and no longer, whatever is down, and users can begin.

use super::{fixture::Fixture, site::printed_end};
use charter_test_services::{free_port, signal};
use std::{
    net::TcpListener,
    time::{Duration, Instant},
};

/// The lease would end access in every outage here, if it counted.
pub(super) const SETTINGS: &str = "
cluster: prod
lease: 6s
cluster_roles: [cluster-admin]
namespaces: {payments: [edit]}
direct: {users: [alice], max_duration: 1h, cluster_roles: [cluster-admin], namespaces: {payments: [edit, admin]}}
";
const ESCALATE: &str = "kubectl escalate --to edit -n payments --duration 30m --reason INC-42";

pub(super) fn directly(flags: &str, seconds: u64) -> String {
    format!("kubectl escalate --direct {flags} --duration {seconds}s --reason 'all is down'")
}

async fn lasts_until(fixture: &Fixture, case: &str, end: Instant) {
    fixture.stays([true; 2], (end - Duration::from_secs(4)).duration_since(Instant::now())).await;
    fixture.wait_for_end(case, end).await;
}

async fn direct_escalation_begins_and_ends(fixture: &Fixture, case: &str) {
    let end = printed_end(&fixture.ok("alice", &directly("--to edit -n payments", 8)));
    fixture.wait_until(case, [true, false]).await;
    fixture.wait_for_end(&format!("direct, {case}"), end).await;
}

async fn history_has(fixture: &Fixture, count: usize) {
    let script = "echo count $(charter escalate history --user alice | grep -c 'needs review.*all is down')";
    fixture.prints("admin", script, &format!("count {count}\n")).await;
    let alarms = fixture.ok("admin", "charter audit --events -q --type escalation.alarm_raised");
    assert_eq!(alarms.matches("escalation.alarm_raised").count(), count, "{alarms}");
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn charter_is_killed() {
    let mut fixture = Fixture::start_with(SETTINGS).await;
    let (_, end) = fixture.escalate(20).await;
    fixture.server = None;
    let status = fixture.prints("alice", "kubectl escalate status", "cluster-admin").await;
    assert!(status.starts_with("warning: only the cluster is asked"), "{status}");
    lasts_until(&fixture, "expiry, with Charter killed", end).await;
    fixture.refused("alice", ESCALATE, "`--direct` escalates without Charter");
    direct_escalation_begins_and_ends(&fixture, "with Charter killed").await;
    fixture.metric("charter_kubernetes_unreported_escalations 1").await;
    fixture.start_server().await;
    history_has(&fixture, 1).await;
    fixture.metric("charter_kubernetes_unreported_escalations 0").await;
    fixture.events("EscalationExpired", 3).await;
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn connector_is_killed() {
    let mut fixture = Fixture::start_with(SETTINGS).await;
    let (_, end) = fixture.escalate(18).await;
    fixture.connector = None;
    lasts_until(&fixture, "expiry, with the connector killed", end).await;
    direct_escalation_begins_and_ends(&fixture, "with the connector killed").await;
    fixture.start_connector(&[]);
    history_has(&fixture, 1).await;
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn charter_and_the_connector_are_killed() {
    let mut fixture = Fixture::start_with(SETTINGS).await;
    let (_, end) = fixture.escalate(18).await;
    fixture.connector = None;
    fixture.server = None;
    lasts_until(&fixture, "expiry, with both killed", end).await;
    direct_escalation_begins_and_ends(&fixture, "with both killed").await;

    let printed = fixture.ok("alice", &directly("--to cluster-admin", 5));
    assert!(printed.contains("it ends on time only while the connector runs"), "{printed}");
    fixture.prints("alice", "kubectl escalate status", "overdue").await;
    fixture.ok("alice", "kubectl get nodes");
    fixture.metrics_port = free_port().unwrap();
    fixture.start_connector(&[]);
    fixture.wait_for_end("no Job, from the start of another connector", Instant::now()).await;
    fixture.start_server().await;
    history_has(&fixture, 2).await;
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn admission_webhook_is_dead() {
    let fixture = Fixture::start_with(SETTINGS).await;
    let (ids, end) = fixture.escalate(20).await;
    fixture.break_admission(free_port().unwrap()).await;
    fixture.extend(&ids[..1], 8).await;
    fixture.stays([true; 2], (end - Duration::from_secs(4)).duration_since(Instant::now())).await;
    fixture.wait_until("only the extended one lasts", [true, false]).await;
    fixture.stays([true, false], (end + Duration::from_secs(4)).duration_since(Instant::now())).await;
    fixture.wait_for_end("an extension, with Jobs refused", end + Duration::from_secs(8)).await;
    direct_escalation_begins_and_ends(&fixture, "with Jobs refused").await;
    history_has(&fixture, 1).await;
    let metrics = fixture.ok("admin", &format!("curl -s http://127.0.0.1:{}/metrics", fixture.metrics_port));
    let refused =
        metrics.lines().find_map(|line| line.strip_prefix("charter_kubernetes_refused_jobs_total "));
    assert_ne!(refused.unwrap(), "0");
    fixture.events("EscalationExpired", 3).await;

    // It also works through Charter, and with a webhook that hangs.
    fixture.ok("admin", "kubectl delete validatingwebhookconfiguration dead");
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    fixture.break_admission(silent.local_addr().unwrap().port()).await;
    let printed = fixture.ok("alice", "kubectl escalate --to cluster-admin --duration 1h --reason INC-42");
    assert!(printed.contains("it has no Job"), "{printed}");
    fixture.metric("charter_kubernetes_bindings_without_job 1").await;
    fixture.ok("alice", "kubectl escalate shell -- kubectl delete validatingwebhookconfiguration dead");
    fixture.metric("charter_kubernetes_bindings_without_job 0").await;
    assert_eq!(fixture.access().await, [false, true]);
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn revocation_says_whether_the_cluster_has_confirmed_it() {
    let mut fixture = Fixture::start_with(SETTINGS).await;
    let (ids, _) = fixture.escalate(600).await;
    let revoke = |id: &str| format!("charter escalate revoke {id} --reason enough");
    let printed = fixture.ok("admin", &revoke(&ids[0]));
    assert!(printed.contains("has confirmed"), "{printed}");
    assert_eq!(fixture.access().await, [false, true]);

    fixture.connector = None;
    let unconfirmed = revoke(&fixture.extend(&ids[1..], 60).await[0]);
    let printed = fixture.ok("admin", &format!("{unconfirmed} || echo exit code $?"));
    assert!(
        printed.contains("the cluster has not confirmed") && printed.contains("exit code 3"),
        "{printed}"
    );
    assert!(fixture.ok("alice", "kubectl escalate status").contains("yes, but Charter does not list it"));
    assert_eq!(fixture.access().await, [false, true]);
    fixture.start_connector(&[]);
    let unconfirmed = "echo count $(charter escalate status --state unconfirmed -o name | wc -l)";
    fixture.prints("admin", unconfirmed, "count 0").await;
    assert_eq!(fixture.access().await, [false; 2]);
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn administrator_of_the_cluster_ends_access_without_charter() {
    let mut fixture = Fixture::start_with(SETTINGS).await;
    fixture.ok("alice", ESCALATE);
    fixture.ok("alice", &ESCALATE.replace("edit -n payments", "cluster-admin"));
    fixture.connector = None;
    let ids = fixture.ok("alice", "charter escalate status -o name 2>/dev/null");
    let ids = fixture.extend(&ids.lines().map(str::to_owned).collect::<Vec<_>>(), 60).await;
    fixture.extend(&ids, 60).await;
    fixture.server = None;
    fixture.refused("bob", "kubectl escalate revoke --requester alice", "only an administrator");
    fixture.ok("admin", "kubectl delete rolebindings -n payments -l kube-escalate/managed");
    assert!(
        fixture.ok("admin", "kubectl escalate revoke --requester alice").contains("(alice → cluster-admin)")
    );
    fixture.start_server().await;
    fixture.start_connector(&[]);
    fixture.prints("admin", "echo count $(charter escalate history | grep -c ' revoked ')", "count 2").await;
    assert!(fixture.events("EscalationRevoked", 2).await.contains("ended in the cluster"));
    assert_eq!(fixture.access().await, [false; 2]);
    fixture.events("EscalationGranted", 2).await;

    // A Job that has taken the name is no obstacle, and neither is a sign-in that may not see the user.
    fixture.ok("admin", "kubectl create job kube-escalate-alice-28c35e8aa792e176 -n payments --image none");
    assert!(fixture.ok("alice", ESCALATE).contains("it has no Job"));
    fixture.refused(
        "bob",
        "kubectl escalate revoke --requester alice --kubeconfig admin.kubeconfig",
        "✓ Revoked",
    );
    fixture.wait_until("the binding is deleted", [false; 2]).await;
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn second_connector_takes_over() {
    let mut fixture = Fixture::start_with(SETTINGS).await;
    fixture.metric("charter_kubernetes_leader 1").await;
    let first = fixture.connector.take();
    fixture.metrics_port = free_port().unwrap();
    fixture.start_connector(&[]);
    fixture.metric("charter_kubernetes_leader 0").await;
    let (ids, _) = fixture.escalate(600).await;
    fixture.events("EscalationGranted", 2).await;
    drop(first);
    fixture.wait_for_end("revocation, with the leader killed", fixture.revoke(&ids).await).await;
    fixture.metric("charter_kubernetes_leader 1").await;
    fixture.events("EscalationRevoked", 2).await;

    signal(fixture.connector.as_ref().unwrap().0.id(), "TERM").unwrap();
    fixture
        .prints("admin", "kubectl get lease charter-kubernetes -n kube-escalate -o yaml", "spec: {}")
        .await;

    // A leader that does not reach Charter gives way.
    fixture.connector = None;
    fixture.start_connector(&[("CHARTER_SERVER", format!("http://127.0.0.1:{}", free_port().unwrap()))]);
    fixture.metric("charter_kubernetes_leader 1").await;
    let _cut_off = fixture.connector.take();
    let port_of_cut_off = std::mem::replace(&mut fixture.metrics_port, free_port().unwrap());
    fixture.start_connector(&[]);
    // It learns of its successor at its next renewal. Until then both lead, and both report.
    fixture.metrics_port = port_of_cut_off;
    fixture.metric("charter_kubernetes_leader 0").await;
    let (ids, _) = fixture.escalate(600).await;

    // Revocations go on while the status can't be written.
    fixture.ok(
        "admin",
        r#"kubectl patch configmap charter-kubernetes-status -n kube-escalate -p '{"immutable":true}'"#,
    );
    fixture.revoke(&ids[..1]).await;
    fixture.events("EscalationRevoked", 3).await;
    fixture.wait_for_end("revocation, with the status frozen", fixture.revoke(&ids[1..]).await).await;
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn escalation_right_after_a_dead_webhook_gets_its_job() {
    let mut fixture = Fixture::start_with(SETTINGS).await;
    let (ids, _) = fixture.escalate(600).await;
    fixture.break_admission(free_port().unwrap()).await;
    fixture.wait_for_end("revocation, with a Job that can't be deleted", fixture.revoke(&ids).await).await;
    fixture.ok("admin", "kubectl delete validatingwebhookconfiguration dead");
    fixture.prints("admin", "kubectl create job probe --image none --dry-run=server", "created").await;

    fixture.ok("alice", ESCALATE);

    fixture.connector = None;
    assert_eq!(fixture.managed("rolebindings")[0]["metadata"]["ownerReferences"][0]["kind"], "Job");
}

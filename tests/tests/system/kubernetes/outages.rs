//! Escalate, extend, revoke and expire while each part is away or wrong.

use super::site::{LEASE, SETTINGS, Site, TIMEOUT_SECONDS};
use charter_tests::{DatabaseKind, Installation, eventually, wrong_clock};
use serde_json::json;
use std::time::{Duration, Instant};

const ESCALATE: &str = "kubectl escalate --to edit -n payments --duration 1h --reason INC-42";

async fn extend(site: &Site, ids: &[String], seconds: u64) -> Vec<String> {
    let mut extensions = Vec::new();
    for id in ids {
        let body = json!({"extends": id, "seconds": seconds, "reason": "not done"});
        let response = site.alice.post("/api/v1/escalations", &body).await.unwrap().expect(201).unwrap();
        extensions.push(response.text("id").unwrap().to_owned());
    }
    extensions
}

#[tokio::test]
async fn extension_leaves_no_gap() {
    let site = Site::start().await;
    let (ids, end) = site.escalate(12).await;
    extend(&site, &ids, 8).await;
    site.stays([true; 2], (end + Duration::from_secs(3)).duration_since(Instant::now())).await;
    site.wait_for_end("expiry after an extension", end + Duration::from_secs(8)).await;
    site.events("EscalationExtended", 2).await;
    site.events("EscalationExpired", 2).await;
    site.events("EscalationRevoked", 0).await;
}

#[tokio::test]
async fn without_the_connector_access_ends_and_the_record_stays() {
    let mut site = Site::start().await;
    let (ids, _) = site.escalate(600).await;
    site.connector = None;
    let ids = extend(&site, &ids, 60).await;
    site.wait_for_end("the lease of 10 s, with the connector killed", Instant::now()).await;
    assert_eq!(site.managed("jobs").len(), 2);

    site.start_connector(&[]);
    site.wait_for_access().await;
    site.connector = None;
    site.wait_for_end("revocation, with the connector killed", site.revoke(&ids).await).await;
    site.refused("alice", ESCALATE, "the connector made no binding in time");

    // The end is reported as what it was, although the lease ran out.
    site.start_connector(&[]);
    site.events("EscalationRevoked", 2).await;
    site.events("EscalationExpired", 0).await;
    eventually("the Jobs are gone", TIMEOUT_SECONDS, async || site.managed("jobs").is_empty()).await.unwrap();
    assert_eq!(site.access().await, [false; 2]);
}

#[tokio::test]
async fn without_charter_access_ends_with_its_lease_and_comes_back() {
    let mut site = Site::start().await;
    site.escalate(600).await;
    site.server = None;
    site.wait_for_end("the lease of 10 s, with Charter killed", Instant::now()).await;
    site.refused("alice", ESCALATE, "does not answer");
    site.metric(r#"charter_kubernetes_reachable{peer="charter"} 0"#).await;

    site.start_server().await;
    site.wait_for_access().await;
    site.events("EscalationInterrupted", 2).await;
}

#[tokio::test]
async fn what_happened_while_the_api_server_was_away_counts_when_it_is_back() {
    let mut site = Site::start().await;
    let (ids, _) = site.escalate(600).await;
    site.cluster.control("stop api").unwrap();
    site.revoke(&extend(&site, &ids, 60).await).await;
    site.refused("alice", ESCALATE, "can't read the settings in the cluster");
    site.metric(r#"charter_kubernetes_reachable{peer="cluster"} 0"#).await;
    site.cluster.control("start api").unwrap();
    site.wait_for_end("revocation, from the return of the API server", Instant::now()).await;

    let (_, end) = site.escalate(12).await;
    site.connector = None;
    site.cluster.control("stop api").unwrap();
    tokio::time::sleep_until(end.into()).await;
    site.cluster.control("start api").unwrap();
    let back = Instant::now();
    // The controllers wait up to a minute before they connect again.
    eventually("access ends", 150, async || site.access().await == [false; 2]).await.unwrap();
    site.wait_for_end("expiry without the connector, from the return of the API server", back).await;
}

#[tokio::test]
async fn without_the_controllers_nothing_begins_and_the_connector_ends_access() {
    let mut site = Site::start().await;
    let (_, end) = site.escalate(10).await;
    site.cluster.control("stop controllers").unwrap();
    site.wait_for_end("expiry, with the controllers killed", end).await;
    // Access can end a little before the escalation does.
    tokio::time::sleep_until((end + Duration::from_secs(3)).into()).await;
    site.request(600).await;
    site.refused("admin", "charter-kubernetes check", "is its controller manager running?");
    assert_eq!(site.access().await, [false; 2]);
    site.cluster.control("start controllers").unwrap();
    site.wait_for_access().await;
}

#[tokio::test]
async fn refused_job_is_a_refused_escalation() {
    let mut site = Site::start().await;
    site.connector = None;
    site.ok(
        "admin",
        "charter token create narrow --for kubernetes-prod --only core.user.read -q > narrow.token",
    );
    site.start_connector(&[("CHARTER_TOKEN_FILE", "narrow.token".to_owned())]);
    site.refused("admin", "charter-kubernetes check", "its token may not read the escalations");
    site.connector = None;
    site.start_connector(&[]);
    site.ok(
        "admin",
        "charter eligibility give user:alice --role kubernetes-admin --on namespace:prod/payments",
    );
    site.ok("admin", "charter-kubernetes check");
    for namespace in ["payments", "kube-escalate-roles"] {
        site.ok("admin", &format!("kubectl create quota none -n {namespace} --hard count/jobs.batch=0"));
        site.ok("admin", &format!("kubectl wait quota/none -n {namespace} --for jsonpath={{.status.hard}}"));
    }
    for script in [ESCALATE, &ESCALATE.replace("edit -n payments", "cluster-admin")] {
        site.refused("alice", script, "you are not escalated: the cluster refuses the Job: jobs.batch");
    }
    assert_eq!(site.ok("alice", "kubectl escalate status"), "No active escalations.\n");
    site.refused("admin", "charter-kubernetes check", "no user can escalate");
    site.request(600).await;
    site.stays([false; 2], Duration::from_secs(2)).await;
}

/// Programs in Go ignore libfaketime, so the others get the opposite error: only differences can matter.
async fn with_wrong_clocks(charter: &str, connector: &str) {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap().with_clock_offsets(&[charter]);
    let mut site = Site::install(SETTINGS, installation).await;
    site.start_connector(&wrong_clock(connector).unwrap());
    let (ids, _) = site.escalate(600).await;
    site.wait_for_end("revocation, with wrong clocks", site.revoke(&ids).await).await;

    let (ids, end) = site.escalate(12).await;
    extend(&site, &ids, 8).await;
    site.stays([true; 2], LEASE + Duration::from_secs(3)).await;
    site.connector = None;
    site.wait_for_end("expiry, with wrong clocks and the connector killed", end + Duration::from_secs(8))
        .await;
}

#[tokio::test]
async fn cluster_whose_clock_is_behind_ends_access_on_time() {
    with_wrong_clocks("+1h", "+3h").await;
}

#[tokio::test]
async fn cluster_whose_clock_is_ahead_ends_access_on_time() {
    with_wrong_clocks("-1h", "+0").await;
}

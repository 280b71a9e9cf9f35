//! The bindings that kube-escalate left, as its plug-in and its operator write them.

use super::fixture::{Fixture, SETTINGS, TIMEOUT_SECONDS};
use charter_control::{Clock, SystemClock};
use charter_tests::{DatabaseKind, Installation, eventually};
use serde_json::json;

fn create(fixture: &Fixture, name: &str, namespace: Option<&str>, seconds: Option<u32>) {
    let end =
        seconds.map_or("tomorrow".to_owned(), |seconds| SystemClock.now().plus_seconds(seconds).to_string());
    let binding = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1",
        "kind": if namespace.is_some() { "RoleBinding" } else { "ClusterRoleBinding" },
        "metadata": {
            "name": format!("kube-escalate-{}-{name}", "a".repeat(63)), "namespace": namespace,
            "labels": {"kube-escalate/managed": "true"}, "finalizers": ["kube-escalate.layer87.de/cleanup"],
            "annotations": {"kube-escalate/expires-at": end, "kube-escalate/requester": "bob"},
        },
        "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"}, "subjects": [{"kind": "User", "name": "alice"}],
    });
    fixture.ok("admin", &format!("kubectl create -f - <<<'{binding}'"));
}

async fn wait_for_names(fixture: &Fixture, expected: &[&str]) {
    let names = || {
        let all = fixture.managed("rolebindings,clusterrolebindings");
        let last_part = |name: &str| name.rsplit('-').next().unwrap().to_owned();
        all.iter().map(|it| last_part(it["metadata"]["name"].as_str().unwrap())).collect::<Vec<_>>()
    };
    let found = eventually("the bindings", TIMEOUT_SECONDS, async || {
        tokio::time::sleep(std::time::Duration::from_millis(300)).await;
        names() == expected
    });
    assert!(found.await.is_ok(), "{:?}", names());
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn existing_bindings_are_taken_over() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let mut fixture = Fixture::install(&format!("{SETTINGS}max_duration: 30s"), installation).await;
    create(&fixture, "endless", Some("payments"), None);
    create(&fixture, "short", None, Some(8));
    create(&fixture, "elsewhere", Some("default"), Some(8));
    create(&fixture, "deleted", None, Some(3_600));
    create(&fixture, "later", None, Some(3_600));
    let delete =
        |name: &str| format!("kubectl delete clusterrolebinding kube-escalate-{}-{name}", "a".repeat(63));
    fixture.ok("admin", &format!("{} --wait=false", delete("deleted")));
    assert_eq!(fixture.ok("alice", "kubectl escalate status").matches("\nalice ").count(), 5);

    fixture.start_connector(&[]);
    wait_for_names(&fixture, &["endless", "later"]).await;
    assert!(fixture.ok("bob", "kubectl escalate revoke").contains("bindings of kube-escalate are left"));
    fixture.events("EscalationExpired", 2).await;
    fixture.events("EscalationClamped", 2).await;
    fixture.ok("admin", &delete("later"));
    assert!(fixture.events("EscalationRevoked", 2).await.contains("alice → cluster-admin (cluster)"));

    // A RoleBinding ends at the maximum without the connector.
    fixture.connector = None;
    wait_for_names(&fixture, &[]).await;
    assert!(!fixture.may_get("/api/v1/namespaces/payments/secrets", None).await);
    fixture.start_connector(&[]);
    fixture.events("EscalationExpired", 3).await;

    create(&fixture, "own", None, Some(3_600));
    assert!(
        fixture
            .ok("alice", "kubectl escalate revoke")
            .starts_with("✓ Revoked  ClusterRoleBinding/kube-escalate-")
    );
    wait_for_names(&fixture, &[]).await;
}

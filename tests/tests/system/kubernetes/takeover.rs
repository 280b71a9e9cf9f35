//! The bindings that kube-escalate left, as its plug-in and its operator write them.

use super::site::{SETTINGS, Site, TIMEOUT_SECONDS};
use charter_control::{Clock, SystemClock};
use charter_tests::{DatabaseKind, Installation, eventually};
use serde_json::json;

fn create(site: &Site, name: &str, namespace: Option<&str>, seconds: Option<u32>) {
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
    site.ok("admin", &format!("kubectl create -f - <<<'{binding}'"));
}

async fn wait_for_names(site: &Site, expected: &[&str]) {
    let names = || {
        let all = site.managed("rolebindings,clusterrolebindings");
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
async fn existing_bindings_are_taken_over() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let mut site = Site::install(&format!("{SETTINGS}max_duration: 30s"), installation).await;
    create(&site, "endless", Some("payments"), None);
    create(&site, "short", None, Some(8));
    create(&site, "elsewhere", Some("default"), Some(8));
    create(&site, "deleted", None, Some(3_600));
    create(&site, "later", None, Some(3_600));
    let delete =
        |name: &str| format!("kubectl delete clusterrolebinding kube-escalate-{}-{name}", "a".repeat(63));
    site.ok("admin", &format!("{} --wait=false", delete("deleted")));
    assert_eq!(site.ok("alice", "kubectl escalate status").matches("\nalice ").count(), 5);

    site.start_connector(&[]);
    wait_for_names(&site, &["endless", "later"]).await;
    assert!(site.ok("bob", "kubectl escalate revoke").contains("bindings of kube-escalate are left"));
    site.events("EscalationExpired", 2).await;
    site.events("EscalationClamped", 2).await;
    site.ok("admin", &delete("later"));
    assert!(site.events("EscalationRevoked", 2).await.contains("alice → cluster-admin (cluster)"));

    // A RoleBinding ends at the ceiling without the connector.
    site.connector = None;
    wait_for_names(&site, &[]).await;
    assert!(!site.may_get("/api/v1/namespaces/payments/secrets", None).await);
    site.start_connector(&[]);
    site.events("EscalationExpired", 3).await;

    create(&site, "own", None, Some(3_600));
    assert!(
        site.ok("alice", "kubectl escalate revoke")
            .starts_with("✓ Revoked  ClusterRoleBinding/kube-escalate-")
    );
    wait_for_names(&site, &[]).await;
}

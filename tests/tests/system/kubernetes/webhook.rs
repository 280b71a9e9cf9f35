//! An API server that asks Charter, configured as the manual says.

use super::fixture::{Fixture, SETTINGS, TIMEOUT_SECONDS};
use charter_test_services::free_port;
use charter_tests::{Background, DatabaseKind, Installation, documented_file, eventually};
use serde_json::json;
use std::time::Instant;

const SECRETS: &str = "/api/v1/namespaces/payments/secrets";
/// Requests for `kubectl auth can-i`.
const REQUESTS: [&str; 12] = [
    "get secrets",
    "delete deployments.apps/shop",
    "create pods --subresource exec",
    "update pods --subresource status",
    "update deployments.apps --subresource scale",
    "create rolebindings",
    "get configmaps/one",
    "get configmaps/two",
    "list configmaps",
    "list nodes",
    "get /logs/kubelet",
    "get /debug",
];
const NARROW: &str = "
kind: ClusterRole
apiVersion: rbac.authorization.k8s.io/v1
metadata: {name: narrow}
rules:
  - {apiGroups: [''], resources: [configmaps], resourceNames: [one], verbs: ['*']}
  - {apiGroups: ['*'], resources: ['*/scale'], verbs: [update]}
  - {nonResourceURLs: ['/logs/*'], verbs: [get]}
";

async fn start() -> (Fixture, Background) {
    let settings = SETTINGS.replace("[cluster-admin]", "[cluster-admin, narrow]");
    let mut fixture = Fixture::install(&settings, Installation::new(DatabaseKind::Sqlite).unwrap()).await;
    fixture.ok("admin", &format!("kubectl create -f - <<<\"{NARROW}\""));
    let address = format!("127.0.0.1:{}", free_port().unwrap());
    for name in ["authorization.yaml", "webhook.yaml"] {
        let text =
            documented_file("kubernetes/webhook.md", name).unwrap().replace("127.0.0.1:7404", &address);
        fixture.write(
            name,
            &text.replace("/etc/kubernetes/charter", fixture.cluster.folder().to_str().unwrap()),
        );
    }
    fixture.cluster.control("stop api").unwrap();
    fixture.cluster.control("start api").unwrap();
    let command = format!(
        "exec charter-kubernetes webhook --listen {address} --tls-certificate server.crt --tls-key server.key"
    );
    let webhook =
        Background(fixture.shell("connector", &command).env_remove("CHARTER_TOKEN_FILE").spawn().unwrap());
    (fixture, webhook)
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn api_server_asks_the_evaluator() {
    let (mut fixture, _webhook) = start().await;
    let becomes = async |fixture: &Fixture, path: &str, expected: bool| {
        eventually(path, TIMEOUT_SECONDS, async || fixture.may_get(path, None).await == expected)
            .await
            .unwrap();
    };
    // alice gets each role from Charter, and bob from RBAC.
    for (role, object, kind) in
        [("narrow", "cluster:prod", "clusterrolebinding"), ("edit", "namespace:prod/payments", "rolebinding")]
    {
        fixture
            .ok("admin", &format!("kubectl create {kind} same -n payments --clusterrole {role} --user bob"));
        fixture.ok("admin", &format!("charter grant allow alice --role kubernetes-{role} --on {object}"));
        let answers = |user: &str| {
            let requests = REQUESTS
                .iter()
                .flat_map(|request| [format!("{request} -n payments"), format!("{request} -n default")]);
            let lines = requests.map(|request| {
                format!("echo {request}: $(kubectl auth can-i {request} 2>/dev/null | cut -c1-3)\n")
            });
            fixture.ok(user, &lines.collect::<String>()).replace("no \n", "no\n")
        };
        let allowed = if role == "edit" { "get secrets -n payments" } else { "get /logs/x" };
        let is_ready = async || fixture.run("alice", &format!("kubectl auth can-i {allowed}")).0;
        eventually("the webhook allows", TIMEOUT_SECONDS, is_ready).await.unwrap();
        assert_eq!(answers("alice"), answers("bob"));
    }

    // Charter finds a user by their external id too. In the cluster, that name is another user.
    fixture
        .admin
        .patch("/api/v1/users/alice", &json!({"external_id": "carol"}))
        .await
        .unwrap()
        .expect(200)
        .unwrap();
    fixture.refused("admin", "kubectl get secrets -n payments --as carol", "Forbidden");

    fixture.ok("admin", "charter grant deny alice -p kubernetes.role.edit --on namespace:prod/payments");
    becomes(&fixture, SECRETS, false).await;
    let (ids, _) = fixture.request(600).await;
    becomes(&fixture, "/api/v1/nodes", true).await;
    let revoked = fixture.revoke(&ids).await;
    becomes(&fixture, "/api/v1/nodes", false).await;
    fixture.wait_for_end("revocation, with the webhook", revoked).await;

    fixture.request(600).await;
    becomes(&fixture, "/api/v1/nodes", true).await;
    fixture.server = None;
    let killed = Instant::now();
    becomes(&fixture, "/api/v1/nodes", false).await;
    fixture.wait_for_end("the webhook, with Charter killed", killed).await;
    fixture.ok("bob", "kubectl get secrets -n payments");
}

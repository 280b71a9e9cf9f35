//! Clusters and laptops as companies have them.

use super::{
    fixture::{Fixture, SETTINGS},
    site::create,
};
use serde_json::json;
use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Instant,
};
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    net::{TcpListener, TcpStream},
};

const GROUPS: &str = "
namespace_groups:
  teams: {labels: {kind: team}, roles: [edit]}
  secret: {labels: {kind: secret}, roles: [edit, view]}
";

fn escalate(flags: &str) -> String {
    format!("kubectl escalate {flags} --duration 1h --reason INC-42")
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn new_namespace_is_offered_by_its_label() {
    let fixture = Fixture::start_with(&format!("{SETTINGS}{GROUPS}")).await;
    fixture.ok(
        "admin",
        "charter request eligibility give user:bob --self-service --role kubernetes-edit --on folder:kubernetes-prod/teams
         kubectl create namespace team-a; kubectl create namespace team-b
         kubectl label namespace team-a team-b kube-escalate-roles kind=team",
    );
    let targets = fixture.prints("bob", "kubectl escalate targets", "ns/team-b").await;
    assert_eq!(targets.lines().count(), 3, "{targets}");
    fixture.ok("bob", &escalate("--to edit -n team-a"));
    fixture.ok("bob", "kubectl get secrets -n team-a");
    fixture.refused("bob", "kubectl get secrets -n team-b", "Forbidden");
    fixture.refused("bob", &escalate("--to edit -n payments"), "you may not escalate");

    for (namespace, role) in [("default", "edit"), ("team-a", "view"), ("kube-escalate-roles", "edit")] {
        let owner = json!({"apiVersion": "batch/v1", "kind": "Job", "name": "x", "uid": "x"});
        let binding = json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding",
            "metadata": {
                "name": "own", "namespace": namespace,
                "labels": {"kube-escalate/managed": "true"}, "ownerReferences": [owner],
            },
            "roleRef": {"kind": "ClusterRole", "name": role}, "subjects": [{"kind": "User", "name": "bob"}],
        });
        fixture.refused("connector", &create(&binding), "do not offer this role there");
    }
    fixture.ok(
        "admin",
        "charter object create folder:other; charter object create cluster:other --in folder:other",
    );
    let foreign =
        fixture.ok("connector", "charter object create namespace:other/x --in folder:kubernetes-prod/teams");
    assert!(foreign.contains("an external id needs the permission to create platform-wide"), "{foreign}");
    fixture.refused(
        "connector",
        "charter grant allow bob -p kubernetes.role.edit --on namespace:prod/team-b",
        "forbidden",
    );

    fixture.ok("admin", "kubectl label namespace team-a kind=secret --overwrite");
    fixture.prints("bob", "kubectl get secrets -n team-a", "Forbidden").await;
    fixture.refused(
        "admin",
        "charter-kubernetes check",
        "until it is moved to folder:kubernetes-prod/secret",
    );
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn cluster_wide_roles_are_usable_and_nothing_lasts() {
    let settings =
        SETTINGS.replace("[cluster-admin]", "[cluster-admin, admin]").replace("end_access", "keep_access");
    let fixture = Fixture::start_with(&settings).await;
    for scope in ["cluster:prod", "namespace:prod/payments"] {
        fixture.ok(
            "admin",
            &format!("charter request eligibility give user:alice --self-service --role kubernetes-admin --on {scope}"),
        );
    }
    let bind =
        "kubectl create rolebinding mine -n payments --clusterrole admin --user alice --dry-run=server";
    let outlasts = "would outlast the escalation";
    fixture.ok("admin", "kubectl create rolebinding standing -n payments --clusterrole admin --user bob");
    fixture.ok("alice", &escalate("--to admin -n payments"));
    fixture.prints("alice", bind, outlasts).await;
    fixture.refused("alice", "kubectl set subject rolebinding standing -n payments --user alice", outlasts);
    fixture.refused("alice", "kubectl create role mine -n payments --verb get --resource secrets", outlasts);
    fixture.ok("bob", bind);

    fixture.refused("alice", "kubectl escalate shell -- true", "no such cluster-wide escalation");
    fixture.ok("alice", &escalate("--to admin"));
    fixture.refused("alice", &format!("kubectl escalate shell -- {bind}"), outlasts);
    fixture.ok("alice", &escalate("--to cluster-admin"));
    let inside = "kubectl get nodes && kubectl escalate revoke && echo $KUBECONFIG > used";
    fixture.ok("alice", &format!("kubectl escalate shell --role cluster-admin <<<'{inside}'"));
    fixture.ok("alice", "test -s used; test ! -e \"$(cat used)\"");
    fixture.wait_for_end("revocation from the shell", Instant::now()).await;

    fixture.apply(&format!("{settings}cluster_wide: binding"));
    fixture.prints("alice", &escalate("--to admin"), "Resource: ClusterRoleBinding/").await;
    fixture.refused("alice", bind, outlasts);
    fixture.apply(&format!("{settings}cluster_wide: binding\nallow_rbac_changes: true"));
    fixture.prints("alice", bind, "created").await;
    fixture
        .ok("alice", "kubectl escalate --to cluster-admin --duration 10s --reason INC-42; kubectl get nodes");
    fixture.prints("alice", "kubectl get nodes", "Forbidden").await;
}

/// Gives alice's terminal a certificate with another name.
fn call_alice(fixture: &Fixture, name: &str) {
    let subject = name.replace('/', "\\/");
    fixture.ok(
        "admin",
        &format!(
            "openssl req -x509 -key alice.key -out alice.crt -subj '/CN={subject}' -CA ca.crt -CAkey ca.key"
        ),
    );
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn names_are_those_of_managed_clusters_and_can_require_a_link() {
    let fixture = Fixture::start_with(&format!("{SETTINGS}require_link: true")).await;
    fixture.ok("alice", "charter escalate --to kubernetes-edit --for 1h --reason INC-42");
    let status =
        "kubectl get configmap charter-kubernetes-status -n kube-escalate -o yaml | tr -s ' \\n' ' '";
    fixture.prints("alice", status, "name is not linked").await;
    fixture.refused("alice", "kubectl escalate targets --kubeconfig bob.kubeconfig", "knows you as `bob`");
    assert_eq!(fixture.access().await, [false; 2]);

    let names = json!({"login_name": "Alice@corp.example", "external_id": "alice"});
    fixture.admin.patch("/api/v1/users/alice", &names).await.unwrap().expect(200).unwrap();
    let eks = "arn:aws:sts::111122223333:assumed-role/Dev/";
    for (user_name, prefix, name) in [
        ("external_id", "", "alice"),
        ("login_name", "", "Alice@corp.example"),
        ("login_name", eks, "Alice@corp.example"),
    ] {
        fixture
            .apply(&format!("{SETTINGS}require_link: true\nuser_name: {user_name}\nuser_prefix: '{prefix}'"));
        call_alice(&fixture, &format!("{prefix}{name}"));
        fixture.refused("alice", "kubectl get secrets -n payments", "Forbidden");
        fixture.ok("alice", "kubectl escalate targets");
        fixture.prints("alice", "kubectl auth can-i get secrets -n payments", "yes").await;
    }

    // The connector finds the account by that name too.
    let direct = format!("direct: {{users: ['{eks}Alice@corp.example'], cluster_roles: [cluster-admin]}}");
    fixture.apply(&format!("{SETTINGS}user_name: login_name\nuser_prefix: '{eks}'\n{direct}"));
    fixture.ok("admin", "charter-kubernetes register");
    fixture.prints("alice", &escalate("--direct --to cluster-admin"), "✓ Escalated").await;
    fixture.prints("admin", "charter escalate history --user alice", "needs review").await;
}

/// Tunnels every `CONNECT` to the API server, whichever host it names.
async fn serve_proxy(listener: TcpListener, api: String, tunnels: Arc<AtomicUsize>) {
    loop {
        let mut client = BufReader::new(listener.accept().await.unwrap().0);
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") && client.read_line(&mut head).await.unwrap() > 0 {}
        let mut server = TcpStream::connect(&api).await.unwrap();
        tunnels.fetch_add(1, Ordering::SeqCst);
        tokio::spawn(async move {
            client.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await?;
            tokio::io::copy_bidirectional(&mut client, &mut server).await
        });
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn guarded_cluster_works_behind_a_proxy() {
    let mut fixture = Fixture::start_with(&format!("{SETTINGS}job_image: images.example/pause")).await;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let proxy = format!("http://{}", listener.local_addr().unwrap());
    let api = fixture.ok("admin", "kubectl config view -o jsonpath='{.clusters[0].cluster.server}'");
    let tunnels = Arc::new(AtomicUsize::new(0));
    tokio::spawn(serve_proxy(listener, api.replace("https://", ""), Arc::clone(&tunnels)));
    fixture.ok("alice", &format!("HTTPS_PROXY={proxy} NO_PROXY=127.0.0.0/8 kubectl escalate targets"));
    assert_eq!(tunnels.load(Ordering::SeqCst), 0);
    fixture.ok("alice", &format!("HTTPS_PROXY={proxy} kubectl escalate targets"));
    assert_ne!(tunnels.load(Ordering::SeqCst), 0);

    // The connector reaches the cluster as the administrator does. Its token is replaced as the manual says.
    fixture.connector = None;
    fixture.ok("admin", &format!(
        "cat accounts.crt ca.crt > outer.crt; cp admin.kubeconfig outer.kubeconfig; cp connector.kubeconfig old
         kubectl delete secret charter-kubernetes -n kube-escalate; export KUBECONFIG=outer.kubeconfig
         kubectl config set-cluster test --proxy-url {proxy} --certificate-authority outer.crt
         charter-kubernetes kubeconfig > connector.kubeconfig
         grep -qF \"$(base64 -w0 outer.crt)\" connector.kubeconfig"
    ));
    let before = tunnels.load(Ordering::SeqCst);
    fixture.apply(&format!("{SETTINGS}job_image: images.example/pause\nreaders: [staff]"));
    fixture.start_connector(&[]);
    fixture.escalate(600).await;
    assert!(tunnels.load(Ordering::SeqCst) > before);
    assert_eq!(
        fixture.managed("jobs")[0]["spec"]["template"]["spec"]["containers"][0]["image"],
        "images.example/pause"
    );
    let read = "kubectl get configmap kube-escalate-config -n kube-escalate";
    fixture.refused("bob", read, "Forbidden");
    fixture.ok("admin", &format!("{read} --as bob --as-group staff"));
    fixture.prints("connector", &format!("{read} --kubeconfig old"), "must be logged in").await;
}

//! Each row of kube-escalate's security model, quoted, for escalations through Charter.

use super::fixture::{AS_CLUSTER_ADMIN, Fixture, LEASE, SETTINGS, TARGETS, TIMEOUT_SECONDS};
use charter_tests::{DatabaseKind, Installation, eventually};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

/// The flags of the plug-in for the namespace, and for the cluster.
const FLAGS: [&str; 2] = ["--to edit -n payments", "--to cluster-admin"];

fn escalate(flags: &str) -> String {
    format!("kubectl escalate {flags} --duration 1h --reason INC-42")
}

/// "Requester read from SelfSubjectReview — populated by the API server, never from CLI arguments"
#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn tamper_proof_identity() {
    let fixture = Fixture::start().await;
    for flags in FLAGS {
        fixture.refused(
            "alice",
            &escalate(&format!("{flags} --kubeconfig bob.kubeconfig")),
            "knows you as `bob`",
        );
        fixture.refused("alice", &escalate(&format!("{flags} --as bob")), "unexpected argument");
        assert!(fixture.ok("alice", &escalate(flags)).starts_with("✓ Escalated  requester=alice  role="));
    }
    assert_eq!(fixture.access().await, [true; 2]);
    fixture.refused("bob", "kubectl get secrets -n payments", "Forbidden");
    fixture.refused("bob", &format!("kubectl --as {AS_CLUSTER_ADMIN} get nodes"), "cannot impersonate");

    // Where the cluster uses external ids, a username means another user.
    fixture.write("prod.yaml", &format!("{SETTINGS}user_name: external_id\nuser_prefix: b"));
    fixture.ok("admin", "charter-kubernetes manifests prod.yaml | kubectl apply -f -");
    fixture.wait_for_end("the user has no name in the cluster", Instant::now()).await;
    fixture.refused("alice", "kubectl escalate targets --kubeconfig bob.kubeconfig", "knows you as `bob`");
    fixture
        .admin
        .patch("/api/v1/users/alice", &json!({"external_id": "ob"}))
        .await
        .unwrap()
        .expect(200)
        .unwrap();
    fixture.ok("alice", "kubectl escalate targets --kubeconfig bob.kubeconfig");
    eventually("bob is bound", TIMEOUT_SECONDS, async || {
        fixture.run("bob", "kubectl get secrets -n payments").0
    })
    .await
    .unwrap();
    assert_eq!(fixture.access().await, [false; 2]);
}

/// "Reconciler requeues at the exact effective-expiry instant; no polling gap"
#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn automatic_expiry() {
    let fixture = Fixture::start().await;
    let (_, end) = fixture.escalate(18).await;
    fixture.stays([true; 2], (end - Duration::from_secs(4)).duration_since(Instant::now())).await;
    fixture.wait_for_end("expiry", end).await;
    assert!(fixture.events("EscalationExpired", 2).await.starts_with("Warning"));
    fixture.events("EscalationInterrupted", 0).await;
    eventually("the Jobs are gone", TIMEOUT_SECONDS, async || fixture.managed("jobs").is_empty())
        .await
        .unwrap();
}

fn binding(namespace: &str, role: &str, metadata: Value) -> String {
    let mut binding = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": metadata,
        "roleRef": {"kind": "ClusterRole", "name": role}, "subjects": [{"kind": "User", "name": "bob"}],
    });
    binding["metadata"]["name"] = json!("own");
    format!("kubectl create -n {namespace} -f - <<<'{binding}'")
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn connector_needs_few_rights_no_database_and_no_crd() {
    let mut fixture = Fixture::start().await;
    fixture.escalate(600).await;
    no_database(&mut fixture).await;
    least_privilege_operator(&fixture);
    no_crd(&fixture);
}

/// "the operator can never create a binding". Ours creates them, so it is held to the offered roles and to Jobs.
fn least_privilege_operator(fixture: &Fixture) {
    let labels = json!({"kube-escalate/managed": "true"});
    let owners = json!([{"apiVersion": "batch/v1", "kind": "Job", "name": "x", "uid": "x"}]);
    let right = json!({"labels": labels, "ownerReferences": owners});
    let job = "kubectl create job own --image none -n kube-escalate-roles --dry-run=client -o yaml";
    for (script, cause) in [
        (binding("payments", "cluster-admin", right.clone()), "not currently held"),
        (binding("kube-escalate-roles", "edit", right.clone()), "not currently held"),
        (binding("default", "edit", right), "cannot create"),
        (binding("payments", "edit", json!({"ownerReferences": owners})), "has the label"),
        (binding("payments", "edit", json!({"labels": labels})), "is owned by one Job"),
        (
            "kubectl create clusterrolebinding own --clusterrole cluster-admin --user bob".to_owned(),
            "cannot create",
        ),
        ("kubectl delete clusterrolebinding cluster-admin".to_owned(), "has the label"),
        (
            format!(
                "{job} | kubectl label --local -f - -o yaml kube-escalate/managed=true | kubectl create -f -"
            ),
            "no pod",
        ),
        ("kubectl get secrets -n payments".to_owned(), "Forbidden"),
        ("charter user create eve".to_owned(), "forbidden"),
        (
            "charter grant allow bob --role kubernetes-edit --on namespace:prod/payments".to_owned(),
            "forbidden",
        ),
    ] {
        fixture.refused("connector", &script, cause);
    }
    // kubectl reads what it patches, which the connector has no need to.
    fixture.ok(
        "admin",
        "kubectl create clusterrole reads --verb get --resource rolebindings
         kubectl create clusterrolebinding reads --clusterrole reads --serviceaccount kube-escalate:charter-kubernetes",
    );
    for metadata in fixture.managed("rolebindings").iter().map(|binding| &binding["metadata"]) {
        let patch = json!({"metadata": {"ownerReferences": null}});
        let name = &metadata["name"];
        let namespace = &metadata["namespace"];
        let script = format!("kubectl patch rolebinding {name} -n {namespace} --type merge -p '{patch}'");
        fixture.refused("connector", &script, "keeps its user and its Job");
    }
}

/// "Operator clamps any requested expires-at beyond maxDuration (default 24h) on every reconcile"
#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn ttl_ceiling() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let mut fixture = Fixture::install(&format!("{SETTINGS}max_duration: 12s"), installation).await;
    fixture.start_connector(&[]);
    let mut end = Instant::now();
    for flags in FLAGS {
        end = Instant::now() + Duration::from_secs(12);
        assert!(fixture.ok("alice", &escalate(flags)).contains("the maximum shortens it to 12s"));
    }
    assert!(fixture.events("EscalationClamped", 2).await.starts_with("Warning"));
    fixture.wait_for_end("the maximum of the cluster", end).await;
    fixture.events("EscalationExpired", 2).await;
    // Charter still calls them active.
    fixture.stays([false; 2], Duration::from_secs(3)).await;
    fixture.ok("alice", &escalate(FLAGS[0]));
}

/// "The TTL/deletion guarantee has no availability dependency on an admission component"
#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn no_admission_webhook() {
    let mut fixture = Fixture::start().await;
    fixture.ok("admin", "kubectl delete validatingadmissionpolicies,validatingadmissionpolicybindings --all");
    assert_eq!(
        fixture
            .ok("admin", "kubectl get validatingwebhookconfigurations,mutatingwebhookconfigurations -o name"),
        ""
    );
    fixture.refused("admin", "charter-kubernetes check", "problem  admission policies");
    let (_, end) = fixture.escalate(9).await;
    fixture.connector = None;
    fixture.server = None;
    fixture.wait_for_end("expiry, with the connector and Charter killed", end).await;
}

/// "Uses standard rbac.authorization.k8s.io/v1"
fn no_crd(fixture: &Fixture) {
    assert_eq!(fixture.ok("admin", "kubectl get customresourcedefinitions,pods -A -o name"), "");
    let bindings = fixture.managed("rolebindings,clusterrolebindings");
    let kinds: Vec<String> =
        bindings.iter().map(|it| format!("{} {}", it["apiVersion"], it["kind"])).collect();
    assert_eq!(kinds, [r#""rbac.authorization.k8s.io/v1" "RoleBinding""#; 2]);

    fixture.write(
        "prod.yaml",
        &format!("{SETTINGS}deployment: {{image: charter-kubernetes, server: 'https://charter.example'}}"),
    );
    fixture.ok("admin", "kubectl label namespace kube-escalate pod-security.kubernetes.io/warn=restricted");
    let applied = fixture.ok("admin", "charter-kubernetes manifests prod.yaml | kubectl apply -f -");
    assert!(applied.contains("deployment.apps/charter-kubernetes created"), "{applied}");
    // kubectl warns when it takes over a Lease that the connector has created again.
    let mut warnings = applied.lines().filter(|line| line.contains("Warning"));
    assert!(warnings.all(|warning| warning.contains("resource leases/")), "{applied}");
}

/// "All state lives in Kubernetes etcd"
async fn no_database(fixture: &mut Fixture) {
    let uids = |fixture: &Fixture| {
        fixture.managed("rolebindings").iter().map(|it| it["metadata"]["uid"].clone()).collect()
    };
    let before: Vec<Value> = uids(fixture);
    fixture.connector = None;
    // Manifests of an earlier release have no Lease.
    fixture.ok("admin", "kubectl delete lease charter-kubernetes -n kube-escalate");
    fixture.start_connector(&[("HOME", "/nonexistent".to_owned())]);
    fixture.stays([true; 2], LEASE + Duration::from_secs(2)).await;
    assert_eq!(uids(fixture), before);
}

/// "Every expiry, revocation, and clamp emits a Kubernetes Event; requester and reason are stored as annotations"
#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn audit_trail() {
    let fixture = Fixture::start().await;
    fixture.ok("admin", "charter group create on-call; charter group add on-call alice");
    let (ids, _) = fixture.escalate(600).await;
    for object in fixture.managed("jobs,rolebindings") {
        let annotation =
            |name: &str| object["metadata"]["annotations"][format!("kube-escalate/{name}")].to_string();
        assert_eq!(
            ["requester", "reason", "original-groups"].map(annotation),
            ["\"alice\"", "\"INC-42\"", "\"on-call\""]
        );
        assert!(annotation("expires-at").ends_with("Z\""));
        assert_eq!(object["metadata"]["finalizers"].is_array(), object["kind"] == "Job");
    }
    assert_eq!(fixture.ok("admin", "kubectl escalate status --all").matches("\nalice ").count(), 2);
    assert!(
        fixture
            .ok("bob", "kubectl escalate status --all")
            .ends_with("No active escalations that you may see.\n")
    );
    let labels = [r#"role="edit",namespace="ns/payments""#, r#"role="cluster-admin",namespace="cluster""#];
    for labels in labels {
        fixture.metric(&format!("kube_escalate_active_escalations{{user=\"alice\",{labels}}} 1")).await;
    }
    fixture.wait_for_end("revocation", fixture.revoke(&ids).await).await;
    let events = fixture.events("EscalationRevoked", 2).await;
    assert!(events.contains("Normal   alice → edit (ns/payments): revoked by ada: enough"), "{events}");
    for labels in labels {
        let all = [
            ("active_escalations", 0),
            ("escalations_total", 1),
            ("revoked_total", 1),
            ("duration_seconds_count", 1),
        ];
        for (name, value) in all {
            fixture.metric(&format!("kube_escalate_{name}{{user=\"alice\",{labels}}} {value}")).await;
        }
    }
}

/// "kube-escalate enforces no allow-list of who may escalate to what". Here Charter does, within what RBAC allows.
#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn rbac_boundary() {
    let fixture = Fixture::start().await;
    assert_eq!(fixture.ok("bob", "kubectl escalate targets"), "You may not escalate to any role.\n");
    for flags in FLAGS {
        fixture.refused("bob", &escalate(flags), "you may not escalate");
    }
    // A role of Charter gives what its permissions say, whatever its name is.
    fixture.ok(
        "admin",
        "charter role create kubernetes-view --scope object -p kubernetes.cluster.read
         charter request eligibility give user:alice --self-service --role kubernetes-view --on cluster:prod",
    );
    fixture.refused("alice", &escalate("--to kubernetes-view"), "do not offer this role");
    fixture.escalate(600).await;
    assert!(!fixture.may_get("/api/v1/namespaces/default/secrets", None).await);
    for (role, scope) in TARGETS {
        fixture.ok(
            "admin",
            &format!("charter grant deny alice -p {} --on {scope}", role.replacen('-', ".role.", 1)),
        );
    }
    fixture.wait_for_end("a deny", Instant::now()).await;
    assert!(fixture.events("EscalationRevoked", 2).await.contains("no longer allowed"));
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn ceiling_on_a_part_of_a_role_removes_its_binding() {
    let fixture = Fixture::start().await;
    for (role, _) in TARGETS {
        fixture.ok("admin", &format!("charter role edit {role} --add core.grant.read"));
    }
    fixture.ok("admin", "charter group create contractors\ncharter group add contractors alice");
    fixture.escalate(600).await;
    fixture
        .ok("admin", "charter ceiling set partly --on global --never contractors -p core.grant.read --yes");
    fixture.wait_for_end("a ceiling", Instant::now()).await;
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn escalated_user_cannot_prolong_their_access() {
    let mut fixture = Fixture::start().await;
    fixture.ok(
        "admin",
        "charter request eligibility give user:alice --self-service --role kubernetes-admin --on namespace:prod/payments",
    );
    fixture.ok("alice", &escalate("--to admin -n payments"));
    fixture.escalate(600).await;
    for (as_whom, namespace) in
        [(String::new(), "payments"), (format!("--as {AS_CLUSTER_ADMIN}"), "kube-escalate-roles")]
    {
        let name =
            format!("$(kubectl {as_whom} get jobs -n {namespace} -o jsonpath='{{.items[0].metadata.name}}')");
        for change in [
            r#"patch job NAME -p '{"spec":{"activeDeadlineSeconds":9999}}'"#,
            r#"patch job NAME -p '{"spec":{"suspend":true}}'"#,
            "label job NAME kube-escalate/managed-",
            "delete job NAME --cascade=orphan",
            r#"patch rolebinding NAME --type merge -p '{"metadata":{"ownerReferences":null}}'"#,
            r#"patch rolebinding NAME --type merge -p '{"metadata":{"finalizers":["a.b/c"]}}'"#,
        ] {
            let script = format!("kubectl {as_whom} -n {namespace} {}", change.replace("NAME", &name));
            fixture.refused("alice", &script, "only Charter's connector");
        }
    }
    fixture.connector = None;
    // A binding waits for what it owns, which the cluster finds by the uid alone.
    let uid = fixture.ok(
        "alice",
        "kubectl get rolebindings -n payments -l kube-escalate/managed -o jsonpath={.items[0].metadata.uid}",
    );
    let owner =
        json!({"apiVersion": "v1", "kind": "Pod", "name": "x", "uid": uid, "blockOwnerDeletion": true});
    let metadata = json!({"name": "stays", "namespace": "payments", "ownerReferences": [owner]});
    let dependent = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata});
    fixture.refused("alice", &super::site::create(&dependent), "can't own other objects");
    // A Job waits for its pods, and a finalizer keeps a pod.
    for job in fixture.managed("jobs").iter().filter(|job| job["metadata"]["namespace"] == "payments") {
        let name = &job["metadata"]["name"];
        let uid = &job["metadata"]["uid"];
        let create = |mut metadata: Value| {
            (metadata["generateName"], metadata["finalizers"]) = (json!("stays-"), json!(["a.b/c"]));
            let spec = json!({"containers": [{"name": "a", "image": "a"}]});
            let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec});
            format!("kubectl create -n payments -f - <<<'{pod}'")
        };
        fixture.refused(
            "alice",
            &create(json!({"labels": job["spec"]["selector"]["matchLabels"]})),
            "no pod may",
        );
        let owner =
            json!({"apiVersion": "batch/v1", "kind": "Job", "name": name, "uid": uid, "controller": true});
        let labels = json!({"batch.kubernetes.io/controller-uid": uid});
        fixture.ok("alice", &create(json!({"labels": labels, "ownerReferences": [owner]})));
    }
    fixture.wait_for_end("the connector is killed, and its user works against the end", Instant::now()).await;
}

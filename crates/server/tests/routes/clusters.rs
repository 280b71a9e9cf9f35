//! What the connector of a cluster and its plug-in send, and their part of the tests of all routes.

use crate::support::Api;
use serde_json::{Value, json};

const CLUSTER_USER: &str = "oidc:nina@example.org";

/// Creates a cluster and a role of this name, and makes a user eligible.
async fn register(api: &Api, name: &str, user: &str) {
    let key = "kubernetes.cluster.manage";
    let catalog = json!({
        "permissions": [
            {"key": key, "object_types": ["cluster"]}, {"key": "kubernetes.role.edit", "object_types": ["cluster"]},
        ],
        "object_types": [{"name": "cluster", "read": key, "create": key, "manage": key}],
    });
    api.admin("PUT", "/catalog/kubernetes", catalog).await.ok(200);
    api.admin("POST", "/objects", json!({"type": "cluster", "name": name, "external_id": name}))
        .await
        .ok(201);
    let role = json!({"slug": name, "scope": "object", "permissions": ["kubernetes.role.edit"]});
    api.admin("POST", "/roles", role).await.ok(201);
    let eligibility = json!({"subject": format!("user:{user}"), "role": name, "scope": format!("cluster:{name}"), "rules": {"approvals": 0}});
    api.admin("POST", "/eligibilities", eligibility).await.ok(200);
}

async fn escalate(api: &Api, secret: &str, role: &str) -> String {
    let request = json!({"role": role, "seconds": 600, "reason": "INC-42"});
    api.by(secret, "POST", "/escalations", request).await.ok(201).body["id"].as_str().unwrap().to_owned()
}

fn report(cluster: &str) -> Value {
    json!({
        "id": "6f1c2a9e-3b7d-4c58-9a10-5d2e8f4b7c31", "scope": cluster, "cluster_user": CLUSTER_USER, "role": "edit",
        "reason": "INC-42", "began_at": "2026-03-01T03:00:00Z", "expires_at": "2026-03-01T04:00:00Z",
    })
}

/// Returns the id in the path and the body with which the user `boss` succeeds on the route with this last segment.
pub(crate) async fn prepare(api: &Api, boss: &str, last: &str, name: &str) -> (String, Value) {
    register(api, name, "boss").await;
    let cluster = format!("cluster:{name}");
    let body = match last {
        "confirm-end" => return (escalate(api, boss, name).await, json!({"reason": "deleted"})),
        "direct-escalations" => report(&cluster),
        "cluster-links" => json!({"cluster": cluster, "name": CLUSTER_USER}),
        _ => json!({"cluster": cluster, "user": api.id_of("boss"), "name": CLUSTER_USER}),
    };
    (String::new(), body)
}

struct Cluster {
    api: Api,
    nina: String,
    connector: String,
}

impl Cluster {
    async fn new() -> Self {
        let api = Api::new().await;
        let nina = api.user("nina").await;
        let connector = api.user("connector").await;
        register(&api, "prod", "nina").await;
        api.grant("user:connector", &["core.escalation.read", "core.escalation.report"], "cluster:prod")
            .await;
        Self { api, nina, connector }
    }

    async fn send(&self, path: &str, body: &Value) -> Value {
        self.api.by(&self.connector, "POST", path, body.clone()).await.ok(200).body
    }

    async fn list(&self, state: &str) -> Value {
        let path = format!("/escalations?state={state}");
        self.api.by(&self.connector, "GET", &path, Value::Null).await.ok(200).body["items"].take()
    }

    async fn assert_name_is_not_logged(&self) {
        for event in self.api.control.events(charter_events::Offset::ZERO, 1_000).await.unwrap() {
            assert!(!String::from_utf8_lossy(&event.payload).contains(CLUSTER_USER));
        }
    }
}

#[tokio::test]
async fn direct_escalation_of_a_suspended_user_must_end() {
    let cluster = Cluster::new().await;
    let api = &cluster.api;
    let mut report = report("cluster:prod");
    report["user"] = json!(api.id_of("nina"));
    let receipt = cluster.send("/direct-escalations", &report).await;
    let head = api.head();
    assert_eq!(cluster.send("/direct-escalations", &report).await, json!({"id": receipt["id"]}));
    api.unchanged_since(head);
    let listed = &cluster.list("active").await[0];
    assert_eq!(listed["direct"]["record"], report["id"]);
    assert_eq!(listed["role_permissions"], json!([]));
    assert_eq!(listed["user"]["username"], "nina");

    api.admin("POST", "/users/nina/suspend", Value::Null).await.ok(200);

    assert!(cluster.send("/direct-escalations", &report).await["must_end"].is_string());
    assert_eq!(cluster.list("unconfirmed").await[0]["id"], receipt["id"]);
    report["ended_at"] = "2026-03-01T03:10:00Z".into();
    cluster.send("/direct-escalations", &report).await;
    assert_eq!(cluster.list("unreviewed").await[0]["end_confirmed"], true);
    cluster.assert_name_is_not_logged().await;
}

#[tokio::test]
async fn revocation_is_open_until_the_cluster_confirms_it() {
    let cluster = Cluster::new().await;
    let path = format!("/escalations/{}", escalate(&cluster.api, &cluster.nina, "prod").await);

    let revoked = cluster.api.by(&cluster.nina, "POST", &format!("{path}/revoke"), json!({})).await.ok(200);

    assert_eq!(revoked.body["end_confirmed"], false);
    assert_eq!(cluster.list("unconfirmed").await[0]["id"], revoked.body["id"]);
    assert_eq!(cluster.list("open").await[0]["id"], revoked.body["id"]);
    assert_eq!(cluster.send(&format!("{path}/confirm-end"), &json!({})).await["end_confirmed"], true);
    assert_eq!(cluster.list("open").await, json!([]));
}

#[tokio::test]
async fn link_is_for_one_user_and_name_and_reveals_no_cluster() {
    let cluster = Cluster::new().await;
    let api = &cluster.api;
    register(api, "hidden", "ada").await;
    let link = async |object: &str, name: &str| {
        api.by(&cluster.nina, "POST", "/cluster-links", json!({"cluster": object, "name": name}))
            .await
            .ok(200)
            .body
    };
    let question =
        |object: &str, user: &str| json!({"cluster": object, "user": api.id_of(user), "name": CLUSTER_USER});
    let is_linked = async |user: &str| {
        cluster.send("/cluster-links/check", &question("cluster:prod", user)).await["linked"] == true
    };
    assert!(!is_linked("nina").await);

    assert_eq!(link("cluster:prod", CLUSTER_USER).await, json!({"linked": true}));

    assert!(is_linked("nina").await);
    assert!(!is_linked("ada").await);
    for object in ["cluster:hidden", "cluster:missing"] {
        assert_eq!(link(object, CLUSTER_USER).await, json!({"linked": false}));
        let checked =
            api.by(&cluster.connector, "POST", "/cluster-links/check", question(object, "ada")).await;
        checked.refused(404, "not_found");
    }
    link("cluster:prod", "another").await;
    assert!(!is_linked("nina").await);
    cluster.assert_name_is_not_logged().await;
}

#[tokio::test]
async fn user_reads_the_names_that_a_cluster_may_know_them_by() {
    let api = Api::new().await;
    let new = json!({"username": "nina", "login_name": "nina@example.org", "external_id": "00u1"});
    api.admin("POST", "/users", new).await.ok(201);
    let nina = api.token(api.id_of("nina"), None).await;

    let me = api.by(&nina, "GET", "/user/me", Value::Null).await.ok(200).body;

    assert_eq!(me["names"], json!({"login_name": "nina@example.org", "external_id": "00u1"}));
    assert_eq!(api.admin("GET", "/user/me", Value::Null).await.body["names"], json!({}));
    assert_eq!(api.admin("GET", "/users/nina", Value::Null).await.body["login_name"], "nina@example.org");
}

//! SCIM and AuthZEN on two servers of one installation. A change on one server applies on the other: at once for
//! requests that name its version, and after a short time for all others.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test")]

use charter_tests::{Caller, DatabaseKind, Fleet, Installation, PASSWORD, Response, eventually};
use reqwest::Method;
use serde_json::{Value, json};

const USER: &str = "urn:ietf:params:scim:schemas:core:2.0:User";
const GROUP: &str = "urn:ietf:params:scim:schemas:core:2.0:Group";
const PATCH: &str = "urn:ietf:params:scim:api:messages:2.0:PatchOp";
/// How long a revocation may take to apply on the other server. The limit is generous, because the machine may be busy.
const SOON_SECONDS_MAX: u64 = 10;

struct TwoServers {
    fleet: Fleet,
    admin_a: Caller,
    admin_b: Caller,
}

impl TwoServers {
    async fn start() -> Self {
        let fleet = Fleet::start(Installation::new(DatabaseKind::Postgres).unwrap(), 2).await.unwrap();
        let admin_a = fleet.admin(0).unwrap();
        let admin_b = fleet.admin(1).unwrap();
        Self { fleet, admin_a, admin_b }
    }
}

/// Sends a request that is answered at the version of an earlier response or a later one.
async fn send_after(
    caller: &Caller,
    earlier: &Response,
    method: Method,
    path: &str,
    body: Option<Value>,
) -> Response {
    let request = caller.request(method, path).header("policy-version-min", earlier.version.unwrap());
    let request = match body {
        Some(body) => request.header("content-type", "application/scim+json").body(body.to_string()),
        None => request,
    };
    caller.send(request).await.unwrap()
}

async fn patch_if_match(caller: &Caller, etag: &str, path: &str, body: &Value) -> Response {
    let request = caller.request(Method::PATCH, path).header("if-match", etag).json(body);
    caller.send(request).await.unwrap()
}

fn patch(operations: &Value) -> Value {
    json!({"schemas": [PATCH], "Operations": operations})
}

fn id(response: &Response) -> &str {
    response.text("id").unwrap()
}

async fn create_user(caller: &Caller, name: &str) -> Response {
    let new = json!({"schemas": [USER], "userName": name});
    caller.post("/scim/v2/Users", &new).await.unwrap().expect(201).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=protocols"]
async fn scim_change_on_one_server_is_found_on_the_other() {
    let servers = TwoServers::start().await;
    let created = create_user(&servers.admin_a, "alice@example.com").await;
    let user_path = format!("/scim/v2/Users/{}", id(&created));

    let found =
        send_after(&servers.admin_b, &created, Method::GET, &user_path, None).await.expect(200).unwrap();
    assert_eq!(
        (&found.body["meta"]["version"], &found.etag),
        (&created.body["meta"]["version"], &created.etag)
    );
    let renamed = patch(&json!([{"op": "replace", "path": "displayName", "value": "Alice"}]));
    let changed = patch_if_match(&servers.admin_b, found.etag.as_deref().unwrap(), &user_path, &renamed)
        .await
        .expect(200)
        .unwrap();
    assert_ne!(changed.etag, found.etag);

    // The first server refuses the old ETag, even if the request names no version: changes are checked against the head
    // of the log.
    let stale = patch(&json!([{"op": "replace", "path": "displayName", "value": "Eve"}]));
    patch_if_match(&servers.admin_a, created.etag.as_deref().unwrap(), &user_path, &stale)
        .await
        .expect(412)
        .unwrap();
    let found =
        send_after(&servers.admin_a, &changed, Method::GET, &user_path, None).await.expect(200).unwrap();
    assert_eq!((&found.body["displayName"], &found.etag), (&json!("Alice"), &changed.etag));

    let team = json!({"schemas": [GROUP], "displayName": "Ops", "members": [{"value": id(&created)}]});
    let team = servers.admin_a.post("/scim/v2/Groups", &team).await.unwrap().expect(201).unwrap();
    let path = format!("/scim/v2/Groups/{}", id(&team));
    let at_other = send_after(&servers.admin_b, &team, Method::GET, &path, None).await.expect(200).unwrap();
    assert_eq!(at_other.body["members"], team.body["members"]);

    let deleted = servers.admin_b.delete(&user_path).await.unwrap().expect(204).unwrap();
    send_after(&servers.admin_a, &deleted, Method::GET, &user_path, None).await.expect(404).unwrap();
    let left = send_after(&servers.admin_a, &deleted, Method::GET, &path, None).await.expect(200).unwrap();
    assert!(left.body["members"].as_array().is_none_or(Vec::is_empty), "{left:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=protocols"]
async fn name_created_on_two_servers_at_once_exists_once() {
    let servers = TwoServers::start().await;
    for round in 0..20 {
        let new = json!({"schemas": [USER], "userName": format!("User{round}@example.com")});
        let (a, b) = tokio::join!(
            servers.admin_a.post("/scim/v2/Users", &new),
            servers.admin_b.post("/scim/v2/Users", &new)
        );
        let mut statuses = [a.unwrap().status, b.unwrap().status];
        statuses.sort_unstable();
        assert_eq!(statuses, [201, 409], "round {round}");
    }
    servers.fleet.catch_up().await.unwrap();
    let listed = servers.admin_b.get("/scim/v2/Users?filter=userName%20sw%20%22user%22").await.unwrap();
    assert_eq!(listed.expect(200).unwrap().body["totalResults"], 20);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=protocols"]
async fn user_deactivated_on_one_server_is_refused_on_the_other() {
    let servers = TwoServers::start().await;
    let created = create_user(&servers.admin_a, "bob@example.com").await;
    let path = format!("/api/v1/users/{}/credential-reset", id(&created));
    let reset =
        servers.admin_b.post(&path, &json!({"password": PASSWORD})).await.unwrap().expect(204).unwrap();
    let bob = servers.fleet.server(1).unwrap().sign_in("bob@example.com", PASSWORD).await.unwrap();
    send_after(&bob, &reset, Method::GET, "/api/v1/user/me", None).await.expect(200).unwrap();

    let off = patch(&json!([{"op": "replace", "value": {"active": false}}]));
    let off = send_after(
        &servers.admin_a,
        &reset,
        Method::PATCH,
        &format!("/scim/v2/Users/{}", id(&created)),
        Some(off),
    )
    .await;
    let off = off.expect(200).unwrap();
    assert_eq!(off.body["active"], false);

    send_after(&bob, &off, Method::GET, "/api/v1/user/me", None).await.expect(401).unwrap();
    for _ in 0..50 {
        bob.get("/api/v1/user/me").await.unwrap().expect(401).unwrap();
    }
}

/// Whether AuthZEN allows `bob` to read the folder. At the version of an earlier response, a batch and a search must
/// give the same result.
async fn is_allowed(caller: &Caller, earlier: Option<&Response>) -> bool {
    let send = async |path: &str, body: Value| {
        let request = caller.request(Method::POST, &format!("/access/v1/{path}")).json(&body);
        let request = match earlier {
            Some(earlier) => request.header("policy-version-min", earlier.version.unwrap()),
            None => request,
        };
        caller.send(request).await.unwrap().expect(200).unwrap().body
    };
    let bob = json!({"type": "user", "id": "bob"});
    let question = json!({"subject": bob, "action": {"name": "core.folder.read"},
                          "resource": {"type": "folder", "id": "eu"}});
    let one = send("evaluation", question.clone()).await["decision"].as_bool().unwrap();
    if earlier.is_some() {
        let batch = send("evaluations", json!({"evaluations": [question, question]})).await;
        assert_eq!(batch["evaluations"], json!([{"decision": one}, {"decision": one}]));
        let search = json!({"subject": {"type": "user"}, "action": question["action"],
                            "resource": question["resource"]});
        let found = send("search/subject", search).await;
        assert_eq!(found["results"].as_array().unwrap().contains(&bob), one, "{found}");
    }
    one
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=protocols"]
async fn authzen_denies_what_was_revoked_on_another_server() {
    let servers = TwoServers::start().await;
    let folder = json!({"type": "folder", "name": "Europe", "external_id": "eu"});
    servers.admin_a.post("/api/v1/objects", &folder).await.unwrap().expect(201).unwrap();
    let bob = servers
        .admin_a
        .post("/api/v1/users", &json!({"username": "bob"}))
        .await
        .unwrap()
        .expect(201)
        .unwrap();
    let team = json!({"schemas": [GROUP], "displayName": "Ops", "members": []});
    let team = servers.admin_a.post("/scim/v2/Groups", &team).await.unwrap().expect(201).unwrap();
    let team = format!("/scim/v2/Groups/{}", id(&team));
    let grant = |subject: &str| json!({"subject": subject, "permissions": ["core.folder.read"], "scope": "folder:eu"});
    servers.admin_a.post("/api/v1/grants", &grant("group:ops")).await.unwrap().expect(201).unwrap();
    for round in 0..20 {
        // The permission comes from a direct grant, or from membership in a group that an identity provider manages.
        let (granted, path) = if round % 2 == 0 {
            let granted = servers
                .admin_a
                .post("/api/v1/grants", &grant("user:bob"))
                .await
                .unwrap()
                .expect(201)
                .unwrap();
            let path = format!("/api/v1/grants/{}", id(&granted));
            (granted, path)
        } else {
            let add = patch(&json!([{"op": "add", "path": "members", "value": [{"value": id(&bob)}]}]));
            (
                send_after(&servers.admin_a, &bob, Method::PATCH, &team, Some(add))
                    .await
                    .expect(200)
                    .unwrap(),
                team.clone(),
            )
        };
        assert!(is_allowed(&servers.admin_b, Some(&granted)).await, "round {round}");

        let revoked = if round % 2 == 0 {
            servers.admin_a.delete(&path).await.unwrap().expect(204).unwrap()
        } else {
            let none = patch(&json!([{"op": "replace", "path": "members", "value": []}]));
            send_after(&servers.admin_a, &bob, Method::PATCH, &path, Some(none)).await.expect(200).unwrap()
        };

        assert!(!is_allowed(&servers.admin_a, None).await, "round {round}, where it was revoked");
        if round % 4 < 2 {
            assert!(!is_allowed(&servers.admin_b, Some(&revoked)).await, "round {round}, by its version");
        } else {
            eventually("the other server denies it", SOON_SECONDS_MAX, async || {
                !is_allowed(&servers.admin_b, None).await
            })
            .await
            .unwrap();
        }
        for _ in 0..5 {
            assert!(!is_allowed(&servers.admin_b, None).await, "round {round}, once it was seen");
        }
    }
}

//! Escalations over HTTP and AuthZEN, and their part of the tests of all routes.

use crate::route_fixture::{ADMIN, PreparedRequest, RouteFixture};
use crate::support::Api;
use charter_http::RouteRule;
use serde_json::{Value, json};

const REASON: &str = "the lobby is down for all players";

/// Creates the role `name`, and makes a user eligible for it. The group of the same name has one approver.
pub(crate) async fn make_eligible(
    api: &Api,
    name: &str,
    [user, approver]: [&str; 2],
    mut rules: Value,
) -> Value {
    api.admin(
        "POST",
        "/roles",
        json!({"slug": name, "scope": "both", "permissions": ["minecraft.server.restart"]}),
    )
    .await
    .ok(201);
    api.admin("POST", "/groups", json!({"slug": name})).await.ok(201);
    api.admin("PUT", &format!("/groups/{name}/members/{approver}"), Value::Null).await.ok(204);
    rules["approvers"] = name.into();
    let eligibility =
        json!({"subject": format!("user:{user}"), "role": name, "scope": "folder:eu", "rules": rules});
    api.admin("POST", "/eligibilities", eligibility).await.ok(200).body
}

pub(crate) async fn prepare_row(
    fixture: &RouteFixture,
    row: &RouteRule,
    mut prepared: PreparedRequest,
) -> PreparedRequest {
    let (id, body) =
        prepare(&fixture.api, fixture.secrets[ADMIN].as_ref().unwrap(), row.path, prepared.n).await;
    prepared.set("{id}", id);
    prepared.body = (row.method == "POST").then_some(body);
    prepared
}

/// Returns the id in the path and the body with which the user `boss` succeeds on a route.
pub(crate) async fn prepare(api: &Api, boss: &str, path: &str, number: usize) -> (String, Value) {
    let name = format!("e{number}");
    let last = path.rsplit('/').next().unwrap();
    if matches!(last, "direct-escalations" | "confirm-end" | "cluster-links" | "check") {
        return crate::clusters::prepare(api, boss, last, &name).await;
    }
    let id = |row: Value| row["id"].as_str().unwrap().to_owned();
    let is_own = !matches!(last, "approve" | "deny" | "review");
    let (users, requester) =
        if is_own { (["boss", "ada"], boss) } else { (["ada", "boss"], api.admin.as_str()) };
    let is_break_glass = matches!(last, "review" | "changes" | "decisions");
    let rules =
        if is_break_glass { json!({"break_glass": true}) } else { json!({"activation_seconds": 600}) };
    let eligibility = id(make_eligible(api, &name, users, rules).await);
    let request = json!({"role": name, "seconds": 60, "reason": REASON, "break_glass": is_break_glass});
    match last {
        _ if path.contains("eligibilities") => {
            return (
                eligibility,
                json!({"subject": "user:ada", "role": name, "scope": "global", "rules": {"approvals": 0}}),
            );
        }
        "escalations" | "escalation-dry-run" => return (eligibility, request),
        // An administrator is never denied, so they have no denial to send.
        "requests" => {
            return (eligibility, submission("boss", json!({"expires_at": "2030-01-01T00:00:00Z"})));
        }
        _ => {}
    }
    let escalation = id(api.by(requester, "POST", "/escalations", request).await.ok(201).body);
    for (_, action) in
        [("activate", "approve"), ("review", "revoke")].iter().filter(|(route, _)| *route == last)
    {
        api.admin("POST", &format!("/escalations/{escalation}/{action}"), json!({})).await.ok(200);
    }
    (escalation, json!({"reason": REASON}))
}

pub(crate) fn submission(user: &str, denial: Value) -> Value {
    json!({
        "subject": {"type": "user", "id": user}, "action": {"name": "minecraft.server.restart"},
        "resource": {"type": "server", "id": "s1"}, "context": {"business_justification": REASON}, "denial": denial,
    })
}

#[tokio::test]
async fn denial_is_requested_by_its_subject_and_lifted_by_an_approval() {
    let api = Api::populated().await;
    let nina = api.user("nina").await;
    let omar = api.user("omar").await;
    let post = async |secret: &str, path: &str, body: &Value| {
        api.call("POST", &format!("/access/v1/{path}"))
            .by(secret)
            .header("host", "pdp")
            .json(body)
            .send()
            .await
    };
    let evaluate =
        async || post(&api.admin, "evaluation", &submission("nina", Value::Null)).await.ok(200).body;
    assert_eq!(evaluate().await, json!({"decision": false}));
    make_eligible(&api, "fixer", ["nina", "omar"], json!({})).await;
    let request = submission("nina", evaluate().await["context"]["access_request"].take());

    post(&api.admin, "requests", &request).await.refused(403, "forbidden");
    for (secret, pointer, value) in [
        (&omar, "/subject/id", "omar"),
        (&nina, "/resource/id", "s2"),
        (&nina, "/denial/expires_at", "2099-01-01T00:00:00Z"),
    ] {
        let mut changed = request.clone();
        *changed.pointer_mut(pointer).unwrap() = value.into();
        assert_eq!(
            post(secret, "requests", &changed).await.body["type"],
            "urn:openid:authzen:access-request:error:invalid_denial_binding"
        );
    }
    let task = post(&nina, "requests", &request).await.ok(201).body["task"].take();
    assert_eq!((&task["status"], &evaluate().await["decision"]), (&json!("pending"), &json!(false)));
    api.by(&omar, "POST", &format!("/escalations/{}/approve", task["id"].as_str().unwrap()), json!({}))
        .await
        .ok(200);
    let path = task["status_endpoint"].as_str().unwrap().strip_prefix("http://pdp").unwrap();
    let done = api.call("GET", path).by(&nina).header("host", "pdp").send().await.ok(200).body;
    assert_eq!(
        (&done["task"]["status"], &done["result"]["mode"]),
        (&json!("approved"), &json!("reevaluate"))
    );
    assert_eq!(evaluate().await, json!({"decision": true}));

    let deny = json!({"subject": "user:nina", "permissions": [request["action"]["name"]], "scope": "server:s1",
        "effect": "deny"});
    api.admin("POST", "/grants", deny).await.ok(201);
    assert_eq!(evaluate().await, json!({"decision": false}), "no escalation would help");
}

#[tokio::test]
async fn invalid_request_names_its_member() {
    let api = Api::populated().await;
    make_eligible(&api, "fixer", ["ada", "ada"], json!({"approvals": 0})).await;
    let head = api.head();
    let lengths = [json!(0), json!(-1), json!("1 month"), json!("NaN"), json!(1.5), json!(1_u64 << 53)];
    for (member, value) in lengths
        .map(|value| ("seconds", value))
        .into_iter()
        .chain([("user", json!("nina")), ("reason", json!(" "))])
    {
        let mut request = json!({"role": "fixer", "seconds": 60, "reason": REASON});
        request[member] = value;
        let reply = api.admin("POST", "/escalations", request).await;
        assert_eq!((reply.status, &reply.body["field"]), (422, &json!(member)), "{}", reply.text);
    }
    api.unchanged_since(head);
}

#[tokio::test]
async fn undo_of_a_suspension_brings_no_escalation_back() {
    let api = Api::populated().await;
    let nina = api.user("nina").await;
    make_eligible(&api, "fixer", ["nina", "ada"], json!({"approvals": 0})).await;
    api.grant("user:nina", &["core.grant.manage"], "global").await;
    let end = api
        .by(&nina, "POST", "/escalations", json!({"role": "fixer", "seconds": 600, "reason": REASON}))
        .await
        .ok(201)
        .body["ends_at"]
        .take();
    let copy = json!({"subject": "user:nina", "role": "fixer", "scope": "server:s1", "expires_at": end});
    api.by(&nina, "POST", "/grants", copy).await.ok(201);
    api.admin("POST", "/users/nina/suspend", Value::Null).await.ok(200);
    api.admin("POST", "/history/undo", json!({"offset": api.head()})).await.ok(200);
    assert_eq!(api.admin("GET", "/grants?role=fixer", Value::Null).await.body["items"], json!([]));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes long: make test SUITE=slow"]
async fn two_approvals_at_once_have_one_effect() {
    let api = Api::populated().await;
    for round in 0..10 {
        let name = format!("racer{round}");
        let secret = api.user(&name).await;
        make_eligible(&api, &name, [&name, "ada"], json!({})).await;
        for _ in 0..100 {
            let ask = || {
                api.by(
                    &secret,
                    "POST",
                    "/escalations",
                    json!({"role": name, "seconds": 600, "reason": REASON}),
                )
            };
            let mut replies = <[_; 2]>::from(tokio::join!(ask(), ask()));
            replies.sort_by_key(|reply| reply.status);
            assert_eq!([replies[0].status, replies[1].status], [201, 409]);
            for action in ["approve", "revoke"] {
                let path = format!("/escalations/{}/{action}", replies[0].body["id"].as_str().unwrap());
                let act = || api.admin("POST", &path, json!({"reason": "race"}));
                let (one, other) = tokio::join!(act(), act());
                assert_eq!((one.status.min(other.status), one.status.max(other.status)), (200, 409));
            }
        }
        let refused = api
            .by(&secret, "POST", "/escalations", json!({"role": name, "seconds": 1, "reason": REASON}))
            .await;
        assert!(refused.text.contains("100 requests in 24 hours"));
    }
}

#[tokio::test]
async fn approver_without_other_permissions_gets_counts_of_what_a_request_adds() {
    let api = Api::populated().await;
    let nina = api.user("nina").await;
    let omar = api.user("omar").await;
    for name in ["held", "denied", "apart"] {
        let server = json!({"type": "server", "name": name, "external_id": name, "parent": "folder:eu"});
        api.admin("POST", "/objects", server).await.ok(201);
    }
    api.admin("POST", "/objects/server/apart/inheritance", json!({"inherits": false})).await.ok(200);
    let restart = "minecraft.server.restart";
    api.grant("user:nina", &[restart], "server:held").await;
    let deny =
        json!({"subject": "user:nina", "permissions": [restart], "scope": "server:denied", "effect": "deny"});
    api.admin("POST", "/grants", deny).await.ok(201);
    make_eligible(&api, "fixer", ["nina", "omar"], json!({})).await;
    api.admin("PATCH", "/roles/fixer", json!({"permissions": ["minecraft.*"]})).await.ok(200);
    let wanted = json!({"role": "fixer", "seconds": 60, "reason": REASON});
    let id = api.by(&nina, "POST", "/escalations", wanted).await.ok(201).body["id"].take();
    let path = format!("/escalations/{}", id.as_str().unwrap());

    let seen = api.by(&omar, "GET", &path, Value::Null).await.ok(200);
    let permission = |verb: &str, objects: u32, new_objects: u32| {
        let key = format!("minecraft.server.{verb}");
        json!({"key": key, "description": key, "objects": objects, "new_objects": new_objects, "new_on_scope": true})
    };
    let permissions = [
        permission("create", 1, 1),
        permission("manage", 3, 3),
        permission("read", 3, 3),
        permission("restart", 2, 1),
    ];
    assert_eq!(seen.body["requested_access"], json!({"complete": true, "permissions": permissions}));
    assert!(!seen.text.contains("apart"), "{}", seen.text);
    assert_eq!(api.by(&nina, "GET", &path, Value::Null).await.ok(200).body.get("requested_access"), None);
    let approved =
        api.by(&omar, "POST", &format!("{path}/approve"), json!({"seconds": 30})).await.ok(200).body;
    assert_eq!(json!([approved["seconds"], approved["requested_seconds"]]), json!([30, 60]));
    assert_eq!(api.by(&omar, "GET", &path, Value::Null).await.ok(200).body.get("requested_access"), None);
}

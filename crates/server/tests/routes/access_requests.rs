//! Access requests through the API: who sees what of them, and that a hidden object stays hidden.

use crate::{
    integrations::Docs,
    route_fixture::{COLUMNS, PreparedRequest, RouteFixture},
    support::Api,
};
use charter_http::RouteRule;
use serde_json::{Value, json};

const RESTART: &str = "minecraft.server.restart";
const READ: &str = "minecraft.server.read";

/// Prepares a request for a server of the fixture's owner. Only its requester can withdraw one.
pub(crate) async fn prepare(
    fixture: &RouteFixture,
    row: &RouteRule,
    column: usize,
    mut prepared: PreparedRequest,
) -> PreparedRequest {
    fixture.create_owned_server(prepared.n).await;
    let ask = json!({"object": format!("server:t{}", prepared.n), "permissions": [RESTART]});
    let action = row.path.rsplit('/').next().unwrap();
    let is_own = action == "withdraw" && ["nobody", "owner", "admin"].contains(&COLUMNS[column]);
    let requester = fixture.secrets[column].as_ref().filter(|_| is_own).unwrap_or(&fixture.api.admin);
    if row.path.contains("{id}") {
        let request = fixture.api.by(requester, "POST", "/access-requests", ask.clone()).await.ok(201);
        prepared.set("{id}", request.body["id"].as_str().unwrap());
    }
    prepared.body = match (row.method, action) {
        ("POST", "access-requests") => Some(ask),
        ("POST", "grant" | "decline") => Some(json!({"reason": "as we agreed"})),
        _ => None,
    };
    prepared
}

async fn get(api: &Api, secret: &str, path: &str) -> Value {
    api.by(secret, "GET", path, Value::Null).await.ok(200).body
}

fn path_of(request: &Value) -> String {
    format!("/access-requests/{}", request["id"].as_str().unwrap())
}

/// Leaves out what differs between any two requests.
fn comparable(value: &Value, name: &str) -> Value {
    const OWN: [&str; 6] = ["id", "request", "opened_at", "lapses_at", "at", "created"];
    match value {
        Value::Object(members) => members
            .iter()
            .filter(|(member, _)| !OWN.contains(&member.as_str()))
            .map(|(member, value)| (member.clone(), comparable(value, name)))
            .collect(),
        Value::Array(items) => items.iter().map(|item| comparable(item, name)).collect(),
        Value::String(text) => text.replace(name, "NAME").into(),
        other => other.clone(),
    }
}

#[tokio::test]
async fn owner_grants_a_request_and_the_grant_names_it() {
    let api = Api::populated().await;
    let [noor, olga, other] = [api.user("noor").await, api.user("olga").await, api.user("other").await];
    api.admin("POST", "/objects/server/s1/transfer", json!({"owner": "olga"})).await.ok(200);
    api.grant("user:noor", &[READ], "server:s1").await;
    for (slug, keys) in
        [("all", json!(["minecraft.*"])), ("restarter", json!([READ, RESTART])), ("reader", json!([READ]))]
    {
        api.admin("POST", "/roles", json!({"slug": slug, "scope": "object", "permissions": keys}))
            .await
            .ok(201);
    }
    let options = get(&api, &noor, &format!("/objects/server/s1/request-options?permission={RESTART}")).await;
    let offered: Vec<_> = options["roles"].as_array().unwrap().iter().map(|it| &it["role"]["slug"]).collect();
    assert_eq!(
        (offered, &options["owner"]["username"]),
        (vec![&json!("restarter"), &json!("all")], &json!("olga"))
    );

    let ask = json!({"object": "server:s1", "role": "restarter", "seconds": 3600, "reason": "it hangs"});
    let request = api.by(&noor, "POST", "/access-requests", ask).await.ok(201).body;

    api.by(&other, "GET", &path_of(&request), Value::Null).await.refused(404, "not_found");
    for (secret, count) in [(&olga, 1), (&api.admin, 1), (&noor, 0), (&other, 0)] {
        let waiting = get(&api, secret, "/access-requests?view=to_answer").await;
        assert_eq!(waiting["items"].as_array().unwrap().len(), count);
    }
    let granted = api.by(&olga, "POST", &format!("{}/grant", path_of(&request)), json!({})).await.ok(200);
    let grant = granted.body["answer"]["grant"].as_str().unwrap();
    assert_eq!(get(&api, &olga, &format!("/grants/{grant}")).await["access_request"], request["id"]);
    let own = get(&api, &noor, "/user/me/access").await;
    assert_eq!(
        (&own["items"][0]["access_request"], &own["items"][0]["role"]["slug"]),
        (&request["id"], &json!("restarter"))
    );
    let history = api.admin("GET", "/audit?subject=user:noor&type=access_request", Value::Null).await.ok(200);
    assert_eq!(history.texts("items", "type"), ["access_request.granted", "access_request.opened"]);

    api.admin("POST", "/history/undo", json!({"offset": api.head()})).await.ok(200);
    let after = get(&api, &noor, &path_of(&request)).await;
    assert_eq!((&after["state"], &after["answer"]["grant_active"]), (&json!("granted"), &Value::Null));
}

#[tokio::test]
async fn hidden_and_missing_object_give_the_same_responses() {
    let api = Api::populated_with(crate::safe_defaults::default_config()).await;
    let noor = api.user("noor").await;
    let mut seen = Vec::new();
    for name in ["s1", "s9"] {
        let ask = json!({"object": format!("server:{name}"), "permissions": [RESTART]});
        let preview = json!({"method": "POST", "path": "/api/v1/access-requests", "body": ask, "map": true});
        let mut preview = api.by(&noor, "POST", "/commands/preview", preview).await.ok(200).body;
        preview["policy_version"].take();
        preview["map"]["policy_version"].take();
        let options = get(&api, &noor, &format!("/objects/server/{name}/request-options")).await;
        let request = api.by(&noor, "POST", "/access-requests", ask.clone()).await.ok(201).body;
        let path = path_of(&request);
        let declined = api.admin("POST", &format!("{path}/decline"), json!({"reason": "secret"})).await;
        assert_eq!(declined.status, if name == "s1" { 200 } else { 403 }, "{}", declined.text);
        let later = get(&api, &noor, &path).await;
        assert_eq!(later["state"], "pending");
        let pending = get(&api, &noor, "/access-requests?state=pending").await;
        let declined = get(&api, &noor, "/access-requests?state=declined").await;
        api.by(&noor, "POST", "/access-requests", ask).await.refused(409, "already_requested");
        let withdrawn = api.by(&noor, "POST", &format!("{path}/withdraw"), Value::Null).await.ok(200).body;
        seen.push(comparable(
            &json!([preview, options, request, later, pending, declined, withdrawn]),
            &format!("server:{name}"),
        ));
    }
    assert_eq!(seen[0], seen[1]);
}

#[tokio::test]
async fn change_of_a_role_that_ended_a_request_can_be_undone() {
    let api = Api::populated().await;
    let noor = api.user("noor").await;
    api.admin("POST", "/roles", json!({"slug": "reader", "scope": "object", "permissions": [READ]}))
        .await
        .ok(201);
    let ask = json!({"object": "server:s1", "role": "reader"});
    let request = api.by(&noor, "POST", "/access-requests", ask).await.ok(201).body;
    let role = json!({"permissions": [READ, RESTART]}).to_string();
    let patch = api.call("PATCH", "/roles/reader").by(&api.admin).header("if-match", "*");
    patch.raw("application/merge-patch+json", role.as_bytes()).send().await.ok(200);

    api.admin("POST", "/history/undo", json!({"offset": api.head()})).await.ok(200);

    assert_eq!(get(&api, &noor, &path_of(&request)).await["lapse_cause"], "role_grew");
}

#[tokio::test]
async fn integration_knows_only_the_requests_in_its_folder() {
    let docs = Docs::new().await;
    let api = &docs.api;
    let outside = json!({"object": "server:s1", "permissions": [RESTART]});
    let own = api.admin("POST", "/access-requests", outside.clone()).await.ok(201).body;
    docs.send_for("ada", "GET", &path_of(&own), Value::Null).await.refused(404, "not_found");
    docs.send_for("ada", "POST", &format!("{}/withdraw", path_of(&own)), Value::Null)
        .await
        .refused(404, "not_found");
    let sent = docs.send_for("ada", "POST", "/access-requests", outside).await.ok(201).body;
    assert_eq!((&sent["hidden"], &sent["object"]), (&json!(true), &Value::Null));

    let ask = json!({"object": "doc:plan", "role": "editor"});
    docs.send("POST", "/access-requests", ask.clone()).await.refused(403, "integration_boundary");
    let request = docs.send_for("bob", "POST", "/access-requests", ask).await.ok(201).body;
    let listed = docs.send("GET", "/access-requests", Value::Null).await.ok(200);
    assert_eq!(listed.ids("items"), [request["id"].as_str().unwrap()]);
    let grant = format!("{}/grant", path_of(&request));
    docs.send_for("ada", "POST", &grant, json!({})).await.refused(404, "not_found");
    assert_eq!(docs.send_for("alice", "POST", &grant, json!({})).await.ok(200).body["state"], "granted");
}

#[tokio::test]
async fn own_access_names_groups_and_denies_and_no_hidden_object() {
    let api = Api::populated().await;
    let noor = api.user("noor").await;
    api.admin("POST", "/groups", json!({"slug": "crew"})).await.ok(201);
    api.admin("PUT", "/groups/crew/members/noor", Value::Null).await.ok(204);
    api.grant("group:crew", &["core.folder.read", READ, RESTART], "folder:eu").await;
    for scope in ["folder:eu", "server:s2"] {
        let deny =
            json!({"subject": "user:noor", "permissions": [RESTART], "scope": scope, "effect": "deny"});
        api.admin("POST", "/grants", deny).await.ok(201);
    }
    api.grant("group:crew", &[RESTART], "server:s2").await;

    let own = get(&api, &noor, "/user/me/access").await;

    assert_eq!(
        (&own["total"], &own["objects"], &own["groups"][0]["slug"]),
        (&json!(2), &json!(2), &json!("crew"))
    );
    let [allow, deny] = [&own["items"][0], &own["items"][1]];
    assert_eq!(
        (&allow["group"]["slug"], &allow["denied"], &allow["objects"]),
        (&json!("crew"), &json!([RESTART]), &json!(1))
    );
    assert_eq!((&deny["effect"], &deny["scope"]["object"]["name"]), (&json!("deny"), &json!("Europe")));
    let first = get(&api, &noor, "/user/me/access?limit=1").await;
    let rest =
        get(&api, &noor, &format!("/user/me/access?limit=1&cursor={}", first["next"].as_str().unwrap()))
            .await;
    assert_eq!((&first["items"][0], &rest["items"][0], &rest["next"]), (allow, deny, &Value::Null));
    let limited = api.token(api.id_of("noor"), Some(&[READ])).await;
    api.by(&limited, "GET", "/user/me/access", Value::Null).await.refused(403, "token_too_narrow");
}

#[tokio::test]
async fn waiting_requests_of_an_integration_count_against_its_quota_of_grants() {
    let docs = Docs::new().await;
    let usage =
        get(&docs.api, &docs.api.admin, "/integrations/docs").await["usage"]["grants"].as_u64().unwrap();
    assert!(usage >= 1, "the grants fill the quota, and must still leave room for a request");
    let change = docs.api.call("PATCH", "/integrations/docs").by(&docs.api.admin);
    change.json(&json!({"quota": {"grants": 1}})).send().await.ok(200);
    let ask = |object| json!({"object": object, "permissions": ["docs.doc.read"]});

    let first = docs.send_for("bob", "POST", "/access-requests", ask("doc:plan")).await.ok(201).body;
    let refused = docs.send_for("alice", "POST", "/access-requests", ask("doc:other")).await;
    assert_eq!(refused.code(), "quota_exceeded");

    docs.send_for("bob", "POST", &format!("{}/withdraw", path_of(&first)), Value::Null).await.ok(200);
    docs.send_for("alice", "POST", "/access-requests", ask("doc:other")).await.ok(201);
}

#[tokio::test]
async fn reason_can_be_required() {
    let config =
        charter_control::Config::default().with(|it| it.engine.limits.access_requests_need_reason = true);
    let api = Api::populated_with(config).await;
    let noor = api.user("noor").await;
    let ask = |reason| json!({"object": "server:s1", "permissions": [READ], "reason": reason});

    assert_eq!(get(&api, &noor, "/objects/server/s1/request-options").await["needs_reason"], true);
    for empty in ["", " \u{a0}"] {
        api.by(&noor, "POST", "/access-requests", ask(empty)).await.refused(422, "empty");
    }
    api.by(&noor, "POST", "/access-requests", ask("Players are stuck")).await.ok(201);
}

#[tokio::test]
async fn built_in_roles_are_not_offered() {
    let api = Api::populated().await;
    let noor = api.user("noor").await;
    assert_eq!(get(&api, &noor, "/objects/server/s1/request-options").await["roles"], json!([]));
}

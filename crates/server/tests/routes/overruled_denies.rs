//! A change that overrules a deny says so first, in its preview and in its response.

use crate::support::Api;
use serde_json::{Value, json};

const RESTART: &str = "minecraft.server.restart";
const WARNING: &str = "this overrules the deny for Contractors on Europe";

/// Carl sees the servers in Europe, and is denied restarting them as a contractor.
async fn with_denied_contractor() -> Api {
    let api = Api::populated().await;
    api.user_without_token("carl").await;
    for group in [json!({"slug": "contractors", "name": "Contractors"}), json!({"slug": "crew"})] {
        api.admin("POST", "/groups", group.clone()).await.ok(201);
        let path = format!("/groups/{}/members/carl", group["slug"].as_str().unwrap());
        api.admin("PUT", &path, Value::Null).await.ok(204);
    }
    api.grant("user:carl", &["minecraft.server.read"], "folder:eu").await;
    let deny = json!({"subject": "group:contractors", "permissions": [RESTART], "scope": "folder:eu", "effect": "deny"});
    api.admin("POST", "/grants", deny).await.ok(201);
    api
}

fn allow(subject: &str, scope: &str) -> Value {
    json!({"subject": subject, "permissions": [RESTART], "scope": scope})
}

async fn preview(api: &Api, secret: &str, method: &str, path: &str, body: &Value) -> Value {
    let change = json!({"method": method, "path": format!("/api/v1{path}"), "body": body});
    api.by(secret, "POST", "/commands/preview", change).await.ok(200).body
}

#[tokio::test]
async fn every_way_to_grant_warns_before_and_after() {
    let mut later = allow("user:carl", "folder:eu");
    later["not_before"] = "2100-01-01T00:00:00Z".into();
    for (path, body, warnings) in [
        ("/grants", allow("user:carl", "server:s1"), "/warnings/0"),
        ("/grants", later, "/warnings/0"),
        ("/grants/batch", json!({"issue": [allow("group:crew", "server:s1")]}), "/issued/0/warnings/0"),
        ("/changes", json!({"changes": [{"grant": allow("user:carl", "server:s1")}]}), "/warnings/0"),
    ] {
        let api = with_denied_contractor().await;
        let previewed = preview(&api, &api.admin, "POST", path, &body).await;
        assert_eq!(previewed["warnings"][0], WARNING, "{body}");
        assert_eq!(previewed["summary"]["overruled"]["denies"][0]["subject"]["group"]["slug"], "contractors");
        let response = api.admin("POST", path, body).await;
        assert_eq!(response.body.pointer(warnings), Some(&json!(WARNING)), "{}", response.text);
    }
}

#[tokio::test]
async fn deny_that_still_wins_or_no_longer_applies_is_not_called_overruled() {
    let api = with_denied_contractor().await;
    api.grant("user:carl", &[RESTART], "global").await;
    for (method, path, body) in [
        ("POST", "/grants", allow("group:crew", "folder:eu")),
        ("POST", "/grants", allow("user:carl", "server:s2")),
        ("DELETE", "/groups/contractors/members/carl", Value::Null),
        ("POST", "/objects/server/s1/move", json!({"parent": null})),
    ] {
        assert_eq!(
            preview(&api, &api.admin, method, path, &body).await["summary"]["overruled"],
            Value::Null,
            "{path}"
        );
    }
}

#[tokio::test]
async fn requester_and_owner_learn_of_the_deny_without_its_hidden_names() {
    let api = with_denied_contractor().await;
    let carl = api.token(api.id_of("carl"), None).await;
    let olga = api.user("olga").await;
    api.admin("POST", "/objects/server/s1/transfer", json!({"owner": "olga"})).await.ok(200);
    let hidden = "this overrules a deny that you may not see";
    let two_subjects = json!({"issue": [allow("group:crew", "server:s1"), allow("user:ada", "server:s1")]});
    assert_eq!(preview(&api, &olga, "POST", "/grants/batch", &two_subjects).await["warnings"][0], hidden);

    let asked = api
        .by(&carl, "POST", "/access-requests", json!({"object": "server:s1", "permissions": [RESTART]}))
        .await;

    assert_eq!(asked.body["overrules_deny"], true);
    let path = format!("/access-requests/{}/grant", asked.body["id"].as_str().unwrap());
    assert_eq!(preview(&api, &olga, "POST", &path, &json!({})).await["warnings"][0], hidden);
    assert_eq!(api.by(&olga, "POST", &path, json!({})).await.ok(200).body["warnings"], json!([hidden]));
}

#[tokio::test]
async fn approver_of_an_escalation_is_told() {
    let api = with_denied_contractor().await;
    let carl = api.token(api.id_of("carl"), None).await;
    crate::escalations::make_eligible(&api, "fixer", ["carl", "ada"], json!({})).await;
    let request = json!({"role": "fixer", "seconds": 60, "reason": "the lobby is down for all players"});
    let asked = api.by(&carl, "POST", "/escalations", request).await.ok(201).body;
    let path = format!("/escalations/{}", asked["id"].as_str().unwrap());

    assert_eq!(api.admin("GET", &path, Value::Null).await.body["requested_access"]["overrules_deny"], true);
    assert_eq!(
        api.admin("POST", &format!("{path}/approve"), json!({})).await.body["warnings"],
        json!([WARNING])
    );
}

//! What a command is recorded to be for: the apply of a set, or an undo. No caller can claim that by a reason alone.

use crate::support::{Api, Reply};
use serde_json::{Value, json};

const KEY: &str = "minecraft.server.restart";

fn grant_to(user: &str) -> Value {
    json!({"subject": format!("user:{user}"), "permissions": [KEY], "scope": "server:s2"})
}

async fn apply(api: &Api, secret: &str, set: &str, user: &str) -> Reply {
    let batch = json!({"issue": [grant_to(user)], "set": set});
    api.call("POST", "/grants/batch").by(secret).header("x-reason", "review 7").json(&batch).send().await
}

async fn issue_with_reason(api: &Api, secret: &str, reason: &str, user: &str) -> Reply {
    api.call("POST", "/grants").by(secret).header("x-reason", reason).json(&grant_to(user)).send().await
}

/// Returns the events after an offset.
async fn events_after(api: &Api, offset: u64) -> Vec<Value> {
    let text = api.admin("GET", &format!("/events?after={offset}"), Value::Null).await.ok(200).text;
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

#[tokio::test]
async fn apply_needs_the_permission_on_its_set() {
    let api = Api::populated().await;
    let manager = api.user("manager").await;
    api.user_without_token("bob").await;
    api.grant("user:manager", &["core.grant.manage", KEY], "global").await;
    let web = json!({"type": "acl-set", "name": "Web", "external_id": "web"});

    let head = api.head();
    api.by(&manager, "POST", "/objects", web.clone()).await.refused(403, "forbidden");
    apply(&api, &manager, "web", "bob").await.refused(403, "forbidden");
    api.unchanged_since(head);

    api.admin("POST", "/objects", web).await.ok(201);
    api.grant("user:manager", &["core.acl.apply"], "acl-set:web").await;
    apply(&api, &manager, "default", "bob").await.refused(403, "forbidden");
    apply(&api, &manager, "web", "bob").await.ok(200);

    let entries = api.admin("GET", "/audit?q=acl+set", Value::Null).await.ok(200);
    assert_eq!(entries.texts("items", "type"), ["grant.issued", "history.set_applied"]);
    for (member, value) in [("set", "web"), ("reason", "review 7"), ("given_reason", "review 7")] {
        assert_eq!(entries.texts("items", member), [value; 2]);
    }
}

#[tokio::test]
async fn no_reason_changes_how_a_command_is_read() {
    let api = Api::populated().await;
    let earlier = api.head();
    let reasons =
        [format!("undoes {earlier}"), format!("undoes {earlier}: a mistake"), "acl set web".to_owned()];
    for (number, reason) in reasons.iter().enumerate() {
        let user = format!("user{number}");
        api.user_without_token(&user).await;

        issue_with_reason(&api, &api.admin, reason, &user).await.ok(201);

        let commands = api.admin("GET", "/audit/commands", Value::Null).await.ok(200).body;
        let commands = commands["items"].as_array().unwrap();
        let main = &commands[0]["main"];
        assert_eq!((&commands[0]["action"], &main["reason"]), (&json!("single"), &json!(reason)));
        assert_eq!([&main["undoes"], &main["set"], &main["given_reason"]], [&Value::Null; 3]);
        assert!(commands.iter().all(|command| command.get("undone_by").is_none()));
    }
}

#[tokio::test]
async fn events_state_the_purpose() {
    let api = Api::populated().await;
    api.user_without_token("bob").await;
    let before = api.head().get();
    apply(&api, &api.admin, "web", "bob").await.ok(200);
    let applied = api.head().get();
    api.admin("POST", "/history/undo", json!({"offset": applied})).await.ok(200);

    let events = events_after(&api, before).await;
    let types: Vec<&Value> = events.iter().map(|event| &event["type"]).collect();
    assert_eq!(types, ["history.set_applied", "grant.issued", "history.undone", "grant.revoked"]);
    assert_eq!(events[0]["payload"], json!({"set": "web"}));
    assert_eq!(events[2]["payload"], json!({"first": before + 1, "last": applied}));
    assert_eq!(events[2].get("reason"), None);
    let entries = api.admin("GET", "/audit?limit=1", Value::Null).await.ok(200);
    assert_eq!(entries.body["items"][0]["undoes"], before + 1);
}

#[tokio::test]
async fn trail_of_a_request_follows_its_grant_through_undos() {
    let api = Api::populated().await;
    let bob = api.user("bob").await;
    api.grant("user:bob", &["minecraft.server.read"], "server:s2").await;
    let ask = json!({"object": "server:s2", "permissions": [KEY]});
    let request = api.by(&bob, "POST", "/access-requests", ask).await.ok(201).body["id"].clone();
    let id = request.as_str().unwrap();
    api.admin("POST", &format!("/access-requests/{id}/grant"), json!({})).await.ok(200);
    let newest_of_trail = async || {
        let path = format!("/audit?q={id}&type=grant&limit=1");
        api.admin("GET", &path, Value::Null).await.ok(200).body["items"][0].clone()
    };
    for _ in 0..2 {
        let grant = newest_of_trail().await["grant"].clone();
        api.admin("DELETE", &format!("/grants/{}", grant.as_str().unwrap()), Value::Null).await.ok(204);
        let revoked = api.head().get();

        api.admin("POST", "/history/undo", json!({"offset": revoked})).await.ok(200);

        let newest = newest_of_trail().await;
        assert_eq!((&newest["type"], &newest["approval"]["request"]), (&json!("grant.issued"), &request));
        assert_eq!(newest["approval"]["approved_by"][0]["username"], "ada");
        let link = json!({"grant": newest["grant"], "restores": grant});
        assert_eq!(events_after(&api, revoked).await[2]["payload"], link);
    }
}

#[tokio::test]
async fn undo_does_not_bring_back_a_grant_whose_successor_was_revoked() {
    let api = Api::populated().await;
    api.user_without_token("bob").await;
    let wide = api.grant("user:bob", &[KEY, "minecraft.server.read"], "server:s2").await;
    let narrowed = json!({"issue": [grant_to("bob")], "revoke": [wide]});
    let successor =
        api.admin("POST", "/grants/batch", narrowed).await.ok(200).texts("issued", "id").remove(0);
    let narrowed_at = api.head();
    api.admin("DELETE", &format!("/grants/{successor}"), Value::Null).await.ok(204);

    let head = api.head();
    let refused = api.admin("POST", "/history/undo", json!({"offset": narrowed_at})).await;

    assert_eq!(refused.code(), "not_undoable");
    api.unchanged_since(head);
}

//! What a command is recorded to be for: the apply of a set, or an undo. No caller can claim that by a reason alone.

use crate::support::{Api, Reply};
use charter_control::Config;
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
async fn apply_needs_the_permission_on_its_set_in_either_form() {
    let api = Api::populated().await;
    let manager = api.user("manager").await;
    for name in ["bob", "carol"] {
        api.user_without_token(name).await;
    }
    api.grant("user:manager", &["core.grant.manage", KEY], "global").await;
    let web = json!({"type": "acl-set", "name": "Web", "external_id": "web"});

    let head = api.head();
    api.by(&manager, "POST", "/objects", web.clone()).await.refused(403, "forbidden");
    apply(&api, &manager, "web", "bob").await.refused(403, "forbidden");
    for reason in ["acl set web", "acl set other: a back door"] {
        issue_with_reason(&api, &manager, reason, "bob").await.refused(403, "forbidden");
    }
    assert_eq!(issue_with_reason(&api, &manager, "undoes +7", "bob").await.code(), "invalid_state");
    api.unchanged_since(head);

    api.admin("POST", "/objects", web).await.ok(201);
    api.grant("user:manager", &["core.acl.apply"], "acl-set:web").await;
    apply(&api, &manager, "default", "bob").await.refused(403, "forbidden");
    apply(&api, &manager, "web", "bob").await.ok(200);
    issue_with_reason(&api, &manager, "acl set web", "carol").await.ok(201);

    let entries = api.admin("GET", "/audit?limit=2", Value::Null).await.ok(200);
    assert_eq!(entries.texts("items", "set"), ["web", "web"]);
    assert_eq!(entries.texts("items", "reason"), ["acl set web", "acl set web: review 7"]);
    assert_eq!(entries.body["items"][1]["given_reason"], "review 7");
}

#[tokio::test]
async fn events_state_the_purpose_only_once_the_operator_allows_them() {
    for is_allowed in [false, true] {
        let config = Config::default().with(|config| config.engine.limits.writes_history_events = is_allowed);
        let api = Api::populated_with(config).await;
        api.user_without_token("bob").await;
        let before = api.head().get();
        apply(&api, &api.admin, "web", "bob").await.ok(200);
        let applied = api.head().get();
        api.admin("POST", "/history/undo", json!({"offset": applied})).await.ok(200);

        let events = events_after(&api, before).await;
        let types: Vec<&Value> = events.iter().map(|event| &event["type"]).collect();
        if is_allowed {
            assert_eq!(types, ["history.set_applied", "grant.issued", "history.undone", "grant.revoked"]);
            assert_eq!(events[0]["payload"], json!({"set": "web"}));
            assert_eq!(events[2]["payload"], json!({"first": before + 1, "last": applied}));
        } else {
            assert_eq!(types, ["grant.issued", "grant.revoked"]);
        }
        let entries = api.admin("GET", "/audit?limit=1", Value::Null).await.ok(200);
        assert_eq!(entries.body["items"][0]["undoes"], before + 1);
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

//! A preview shows nothing that its caller may not read.

use crate::support::{Api, PASSWORD};
use serde_json::{Value, json};
use std::collections::BTreeSet;

#[tokio::test]
async fn preview_hides_what_its_caller_may_not_read() {
    let api = Api::populated().await;
    let carol = api.user("carol").await;
    api.user_without_token("dave").await;
    api.admin("POST", "/groups", json!({"slug": "crew"})).await.ok(201);
    api.admin("PUT", "/groups/crew/members/dave", Value::Null).await.ok(204);
    for scope in ["server:s1", "server:s2"] {
        api.grant("group:crew", &["minecraft.server.restart"], scope).await;
    }
    // `carol` manages groups and may restart both servers, but may read neither them nor the access of others.
    api.grant("user:carol", &["core.group.manage", "core.group.delete", "core.grant.manage"], "global").await;
    for scope in ["server:s1", "server:s2"] {
        api.grant("user:carol", &["minecraft.server.restart", "core.grant.manage"], scope).await;
    }
    let previewed = api.preview(&carol, "DELETE", "/groups/crew", &Value::Null).await.ok(200);
    assert_eq!(previewed.texts("events", "type"), ["group.deleted"], "the caller may not know the members");
    assert_eq!(previewed.body["event_count"], 1);
    assert_eq!(previewed.body["changes"], json!([]));
    // The preview shows effects on a user whom the caller names, and on the caller.
    let dave = format!("/groups/crew/members/{}", api.id_of("dave"));
    let previewed = api.preview(&carol, "DELETE", &dave, &Value::Null).await.ok(200);
    assert_eq!(previewed.texts("events", "type"), ["group.member_removed"]);
    api.admin("PUT", "/groups/crew/members/carol", Value::Null).await.ok(204);
    let previewed = api.preview(&carol, "DELETE", "/groups/crew", &Value::Null).await.ok(200);
    assert_eq!(previewed.texts("events", "type"), ["group.member_removed", "group.deleted"]);
    api.admin("DELETE", "/groups/crew/members/carol", Value::Null).await.ok(204);
    // It shows changed access where the caller may evaluate others, and ended grants where the caller may read grants.
    api.grant("user:carol", &["minecraft.server.read", "core.decision.read", "core.grant.read"], "server:s1")
        .await;
    let previewed = api.preview(&carol, "DELETE", "/groups/crew", &Value::Null).await.ok(200);
    let types = previewed.texts("events", "type");
    assert_eq!(types.iter().filter(|name| *name == "grant.ended").count(), 1, "{types:?}");
    let changes = previewed.body["changes"].as_array().unwrap();
    assert_eq!(changes.len(), 1, "{changes:?}");
    assert_eq!(changes[0]["scope"]["object"]["external_id"], "s1");
    assert_eq!(changes[0]["change"], "lost");
    assert_eq!(changes[0]["before"]["allowed"], true);
    let all = api.preview(&api.admin, "DELETE", "/groups/crew", &Value::Null).await.ok(200);
    assert_eq!(all.body["changes"].as_array().unwrap().len(), 2);
    assert!(all.texts("events", "type").contains(&"group.member_removed".to_owned()));
}

/// A moved object inherits from its new parent, so that the caller needs permission to evaluate others there.
#[tokio::test]
async fn preview_of_move_hides_access_the_caller_may_not_read() {
    let api = Api::populated().await;
    let us = json!({"type": "folder", "name": "America", "external_id": "us"});
    api.admin("POST", "/objects", us).await.ok(201);
    let carol = api.user("carol").await;
    api.user_without_token("dave").await;
    // The owner of a folder holds everything in it, so a caller who moves an object there has to hold that, too.
    let all = json!({"slug": "all", "scope": "object", "permissions": ["*"]});
    api.admin("POST", "/roles", all).await.ok(201);
    let all = json!({"subject": "user:carol", "role": "all", "scope": "folder:eu"});
    api.admin("POST", "/grants", all).await.ok(201);
    api.grant("user:carol", &["minecraft.server.create"], "folder:us").await;
    api.grant("user:dave", &["minecraft.server.restart"], "folder:us").await;
    let path = "/objects/server/s1/move";
    let moved = json!({"parent": "folder:us"});
    let visible_changes = async || {
        let previewed = api.preview(&carol, "POST", path, &moved).await.ok(200);
        let changes = previewed.body["changes"].as_array().unwrap().clone();
        let rows = changes.iter().filter(|row| row["scope"]["object"]["external_id"] == "s1");
        let text = |value: &Value| value.as_str().unwrap().to_owned();
        rows.map(|row| format!("{} {}", text(&row["user"]["username"]), text(&row["permission"])))
            .collect::<BTreeSet<_>>()
    };
    // The caller sees what they lose themselves, but not that `dave` may restart the server there.
    let visible = visible_changes().await;
    assert!(visible.contains("carol minecraft.server.read"), "{visible:?}");
    assert!(visible.iter().all(|row| row.starts_with("carol ")), "{visible:?}");
    // With permission to evaluate others there, the caller sees it.
    api.grant("user:carol", &["minecraft.server.read", "core.decision.read"], "folder:us").await;
    assert!(visible_changes().await.contains("dave minecraft.server.restart"));
}

/// The keyed tag of a name is the same for every user with that name. A tag in a preview could be searched for in the
/// log, and would reveal which events are about an erased user.
#[tokio::test]
async fn preview_has_neither_encrypted_names_nor_their_tags() {
    let api = Api::populated().await;
    api.user_without_token("dave").await;
    for (method, path, body) in [
        ("POST", "/users", json!({"username": "erased", "login_name": "x@y", "password": PASSWORD})),
        ("POST", "/users", json!({"username": "erased", "kind": "service", "external_id": "42"})),
        ("PATCH", "/users/dave", json!({"username": "erased"})),
    ] {
        let previewed = api.preview(&api.admin, method, path, &body).await.ok(200);
        let about = &previewed.body["events"][0];
        assert!(about["type"].as_str().unwrap().starts_with("user."), "{about}");
        assert_eq!(about["payload"]["profile"], "[sealed]", "{method} {path}");
        assert!(about["payload"]["user"].is_string());
        let made = api.by(&api.admin, method, path, body).await;
        assert!(made.status < 300, "{}", made.text);
        let (name, payload) = api.events_after(api.head().get() - 2).await.pop().unwrap();
        let profile = if name.starts_with("user.") { payload["profile"].clone() } else { Value::Null };
        for tag in profile.as_object().into_iter().flat_map(|profile| profile.values()) {
            assert!(!previewed.text.contains(tag.as_str().unwrap()), "{method} {path}: {tag}");
        }
        let user = payload["user"].as_str().unwrap();
        // The next change uses the name again.
        let other = json!({"username": format!("u{}", &user[30..])});
        api.admin("PATCH", &format!("/users/{user}"), other).await.ok(200);
    }
}

/// Each of 1,001 members may restart 20 servers through the group: far more than a preview lists.
#[tokio::test]
async fn owner_does_not_learn_the_members_of_a_group() {
    let api = Api::populated().await;
    let owner = api.user("olga").await;
    api.user_without_token("bob").await;
    api.admin("POST", "/groups", json!({"slug": "board", "name": "Board"})).await.ok(201);
    api.admin("PUT", "/groups/board/members/bob", Value::Null).await.ok(204);
    api.grant(
        "user:olga",
        &["core.grant.manage", "core.decision.read", "minecraft.server.read"],
        "server:s2",
    )
    .await;
    let share =
        json!({"subject": "group:board", "permissions": ["minecraft.server.read"], "scope": "server:s2"});
    let request = json!({"method": "POST", "path": "/api/v1/grants", "body": share});

    let hidden = api.by(&owner, "POST", "/commands/preview", request.clone()).await.ok(200);
    assert_eq!((&hidden.body["others_hidden"], &hidden.body["changes"]), (&json!(true), &json!([])));

    api.grant("user:olga", &["core.group.read"], "global").await;
    let shown = api.by(&owner, "POST", "/commands/preview", request).await.ok(200);
    assert_eq!(shown.body["others_hidden"], Value::Null);
    assert_eq!(shown.body["changes"][0]["user"]["username"], "bob");
}

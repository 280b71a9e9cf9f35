//! A resource that the caller may not know looks exactly like one that does not exist.
use crate::support::{Api, Reply};
use serde_json::{Value, json};

fn assert_same_response(existing: &Reply, missing: &Reply, about: &str) {
    assert_eq!(existing.status, missing.status, "{about}: {} / {}", existing.text, missing.text);
    assert_eq!(existing.text_without_name(), missing.text_without_name(), "{about}");
    let names = |reply: &Reply| {
        let mut names: Vec<String> = reply.headers.keys().map(ToString::to_string).collect();
        names.sort();
        names
    };
    assert_eq!(names(existing), names(missing), "{about}");
}

#[tokio::test]
async fn hidden_object_looks_missing_on_every_route() {
    let api = Api::populated().await;
    let carol = api.user("carol").await;
    // The caller has these permissions on another object, so all gates pass.
    let keys = [
        "minecraft.server.read",
        "minecraft.server.manage",
        "minecraft.server.create",
        "core.object.move",
        "core.object.transfer",
        "core.grant.manage",
        "core.grant.read",
        "core.decision.read",
    ];
    let own = json!({"type": "server", "name": "Mine", "external_id": "own"});
    api.admin("POST", "/objects", own).await.ok(201);
    api.grant("user:carol", &keys, "server:own").await;
    for (method, path, body) in [
        ("GET", "/objects/server/ID", Value::Null),
        ("PATCH", "/objects/server/ID", json!({"name": "x"})),
        ("DELETE", "/objects/server/ID", Value::Null),
        ("POST", "/objects/server/ID/transfer", json!({"owner": "carol"})),
        ("POST", "/objects/server/ID/move", json!({"parent": null})),
        ("POST", "/objects/server/ID/inheritance", json!({"inherits": false})),
        ("GET", "/objects/server/ID/access", Value::Null),
        ("GET", "/grants?scope=server:ID", Value::Null),
        (
            "POST",
            "/grants",
            json!({"subject": "user:carol", "permissions": ["minecraft.server.read"], "scope": "server:ID"}),
        ),
        ("POST", "/check", json!({"permission": "minecraft.server.read", "object": "server:ID"})),
        (
            "POST",
            "/check",
            json!({"user": "ada", "permission": "minecraft.server.read", "object": "server:ID"}),
        ),
        (
            "POST",
            "/check/batch",
            json!({"checks": [{"permission": "minecraft.server.read", "object": "server:ID"}]}),
        ),
        ("POST", "/explain", json!({"permission": "minecraft.server.read", "object": "server:ID"})),
        ("POST", "/effective", json!({"object": "server:ID"})),
        ("POST", "/effective", json!({"user": "ada", "object": "server:ID"})),
        ("POST", "/who-can", json!({"permission": "minecraft.server.read", "object": "server:ID"})),
    ] {
        let request = |id: &str| {
            let body = if body.is_null() {
                Value::Null
            } else {
                serde_json::from_str(&body.to_string().replace("ID", id)).unwrap()
            };
            let path = path.replace("ID", id);
            let api = &api;
            let carol = &carol;
            async move { api.by(carol, method, &path, body).await }
        };
        let existing = request("s1").await;
        let missing = request("s9").await;
        let other_kind = request("eu").await;
        assert_eq!(existing.status, 404, "{method} {path}: {}", existing.text);
        assert_same_response(&existing, &missing, path);
        assert_same_response(&existing, &other_kind, path);
        if method != "DELETE" {
            let own = request("own").await;
            assert!([200, 201, 403, 409].contains(&own.status), "{method} {path} {}", own.text);
        }
    }
}

#[tokio::test]
async fn parent_is_hidden_from_caller_without_read_permission() {
    let api = Api::populated().await;
    let carol = api.user("carol").await;
    api.grant("user:carol", &["minecraft.server.read", "minecraft.server.manage"], "server:s1").await;
    let shown = api.by(&carol, "GET", "/objects/server/s1", Value::Null).await.ok(200);
    assert_eq!(shown.body["parent"], Value::Null);
    api.grant("user:carol", &["core.folder.read"], "folder:eu").await;
    let shown = api.by(&carol, "GET", "/objects/server/s1", Value::Null).await.ok(200);
    assert_eq!(shown.body["parent"]["external_id"], "eu");
}

#[tokio::test]
async fn object_list_holds_only_objects_that_a_check_allows() {
    let api = Api::populated().await;
    let carol = api.user("carol").await;
    for (number, name) in ["a", "b", "c", "d", "e", "f"].into_iter().enumerate() {
        let object = json!({"type": "server", "name": name, "external_id": name, "parent": "folder:eu"});
        api.admin("POST", "/objects", object).await.ok(201);
        if number % 2 == 0 {
            api.grant("user:carol", &["minecraft.server.read"], &format!("server:{name}")).await;
        }
    }
    for limit in [1, 2, 3, 4] {
        let first = api.by(&carol, "GET", &format!("/objects?limit={limit}"), Value::Null).await.ok(200);
        assert_eq!(first.texts("items", "name"), ["a", "c", "e"][..limit.min(3)]);
        assert_eq!(
            first.body["next"].is_string(),
            limit < 3,
            "a cursor only if the caller may see more rows"
        );
    }
    let folder = api.by(&carol, "GET", "/objects?parent=folder:eu", Value::Null).await;
    folder.refused(404, "not_found");
    let none = api.by(&carol, "GET", "/objects?type=folder", Value::Null).await.ok(200);
    assert_eq!(none.body["items"], json!([]));
    api.by(&carol, "GET", "/objects?type=boat", Value::Null).await.refused(404, "not_found");
    for name in ["a", "b", "s1", "s2"] {
        let check = json!({"permission": "minecraft.server.read", "object": format!("server:{name}")});
        let reply = api.by(&carol, "POST", "/check", check).await;
        assert_eq!(reply.status == 200, name == "a", "{name}");
    }
}

#[tokio::test]
async fn unknown_username_looks_like_user_without_grants() {
    let api = Api::populated().await;
    let carol = api.user("carol").await;
    api.user_without_token("dave").await;
    api.user_without_token("erin").await;
    api.admin("POST", "/users/erin/suspend", Value::Null).await.ok(200);
    api.grant("user:carol", &["minecraft.server.read", "core.decision.read"], "server:s1").await;
    for (path, extra) in [
        ("/check", json!({"permission": "minecraft.server.restart"})),
        ("/explain", json!({"permission": "minecraft.server.restart"})),
        ("/effective", json!({})),
    ] {
        let mut texts = Vec::new();
        for user in ["dave", "erin", "ghost"] {
            let mut body = extra.clone();
            body["user"] = json!(user);
            body["object"] = json!("server:s1");
            let reply = api.by(&carol, "POST", path, body).await.ok(200);
            let mut shown = reply.body.clone();
            shown.as_object_mut().unwrap().remove("at");
            if let Some(decision) = shown.get_mut("decision") {
                decision.as_object_mut().unwrap().remove("at");
            }
            texts.push(shown.to_string());
        }
        assert_eq!(texts[0], texts[2], "{path}");
        assert_eq!(texts[1], texts[2], "{path}");
    }
    let body = json!({"user": "ghost", "permission": "minecraft.server.restart", "object": "server:s1"});
    api.admin("POST", "/check", body).await.refused(404, "not_found");
    let elsewhere = json!({"user": "ada", "permission": "core.user.read"});
    let reply = api.by(&carol, "POST", "/check", elsewhere).await.refused(403, "forbidden");
    assert_eq!(reply.body["missing"], json!(["core.decision.read"]));
}

#[tokio::test]
async fn global_collection_refuses_existing_and_missing_alike() {
    let api = Api::populated().await;
    api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    let carol = api.user("carol").await;
    // A role with core permissions on one object passes the gates, but grants nothing globally.
    let role = json!({"slug": "odd", "scope": "object", "permissions": ["core.*"]});
    api.admin("POST", "/roles", role).await.ok(201);
    let grant = json!({"subject": "user:carol", "role": "odd", "scope": "server:s2"});
    api.admin("POST", "/grants", grant).await.ok(201);
    let head = api.head();
    for (method, path, existing_id, body) in [
        ("GET", "/users/", "ada", Value::Null),
        ("PATCH", "/users/", "ada", json!({"username": "x"})),
        ("POST", "/users/ID/suspend", "ada", Value::Null),
        ("POST", "/users/ID/reactivate", "ada", Value::Null),
        ("POST", "/users/ID/schedule-deletion", "ada", json!({})),
        ("POST", "/users/ID/restore", "ada", Value::Null),
        ("POST", "/users/ID/handover", "ada", json!({"password": "long enough"})),
        ("POST", "/users/ID/credential-reset", "ada", json!({"password": "long enough"})),
        ("GET", "/roles/", "viewer", Value::Null),
        ("PATCH", "/roles/", "viewer", json!({"name": "x"})),
        ("DELETE", "/roles/", "viewer", Value::Null),
        ("GET", "/groups/", "ops", Value::Null),
        ("PATCH", "/groups/", "ops", json!({"name": "x"})),
        ("DELETE", "/groups/", "ops", Value::Null),
        ("GET", "/groups/ID/members", "ops", Value::Null),
        ("PUT", "/groups/ID/members/carol", "ops", Value::Null),
        ("DELETE", "/groups/ID/members/carol", "ops", Value::Null),
        ("PUT", "/groups/ops/members/ID", "ada", Value::Null),
        ("DELETE", "/groups/ops/members/ID", "ada", Value::Null),
    ] {
        let full =
            |id: &str| if path.contains("ID") { path.replace("ID", id) } else { format!("{path}{id}") };
        let existing = api.by(&carol, method, &full(existing_id), body.clone()).await;
        let missing = api.by(&carol, method, &full("missing"), body).await;
        assert_eq!(
            (existing.status, existing.code()),
            (403, "forbidden"),
            "{method} {path}: {}",
            existing.text
        );
        assert_same_response(&existing, &missing, path);
    }
    api.unchanged_since(head);
}

#[tokio::test]
async fn changes_of_group_members_do_not_reveal_usernames() {
    let api = Api::new().await;
    let manager = api.user("manager").await;
    let new = json!({"username": "alice", "external_id": "staff-7"});
    let alice = api.admin("POST", "/users", new).await.ok(201).body["id"].as_str().unwrap().to_owned();
    api.user_without_token("bob").await;
    for slug in ["ops", "held"] {
        api.admin("POST", "/groups", json!({"slug": slug})).await.ok(201);
    }
    api.grant("group:held", &["core.role.read"], "global").await;
    api.grant("user:manager", &["core.group.manage"], "global").await;
    api.admin("PUT", "/groups/ops/members/bob", Value::Null).await.ok(204);
    let missing_id = "00000000-0000-7000-8000-000000000000";
    let request = async |method: &str, group: &str, user: &str| {
        api.by(&manager, method, &format!("/groups/{group}/members/{user}"), Value::Null).await
    };
    let head = api.head();
    for method in ["PUT", "DELETE"] {
        for group in ["ops", "held"] {
            // By name: an unknown user, existing users, and a user who is in the group already.
            let ghost = request(method, group, "ghost").await.refused(403, "forbidden");
            assert_eq!(ghost.body["missing"], json!(["core.user.read"]));
            assert_eq!(ghost.body["field"], "user");
            for name in ["alice", "staff-7", "bob"] {
                assert_same_response(&request(method, group, name).await, &ghost, name);
            }
        }
    }
    // By id: a group that the caller may add no members to, and the removal of a user who is not a member.
    assert_same_response(
        &request("PUT", "held", &alice).await,
        &request("PUT", "held", missing_id).await,
        "held",
    );
    let existing = request("DELETE", "ops", &alice).await.ok(204);
    assert_same_response(&existing, &request("DELETE", "ops", missing_id).await, "not in it");
    api.unchanged_since(head);
    // The caller may name a user whose id they know, and themselves.
    request("PUT", "ops", &alice).await.ok(204);
    request("PUT", "ops", "manager").await.ok(204);
    request("DELETE", "ops", "manager").await.ok(204);
    api.grant("user:manager", &["core.user.read"], "global").await;
    request("DELETE", "ops", "alice").await.ok(204);
    request("PUT", "ops", "ghost").await.refused(404, "not_found");
    request("DELETE", "ops", "ghost").await.refused(404, "not_found");
}

#[tokio::test]
async fn hidden_grant_looks_missing() {
    let api = Api::populated().await;
    let carol = api.user("carol").await;
    api.user_without_token("dave").await;
    api.grant("user:carol", &["minecraft.server.read", "core.grant.read"], "server:s2").await;
    let hidden = api.grant("user:dave", &["minecraft.server.read"], "server:s1").await;
    let visible = api.grant("user:dave", &["minecraft.server.read"], "server:s2").await;
    let own = api.grant("user:carol", &["minecraft.server.restart"], "server:s1").await;
    let none = "00000000-0000-7000-8000-000000000000";
    for method in ["GET", "DELETE"] {
        let existing =
            api.by(&carol, method, &format!("/grants/{hidden}"), Value::Null).await.refused(404, "not_found");
        let missing =
            api.by(&carol, method, &format!("/grants/{none}"), Value::Null).await.refused(404, "not_found");
        assert_same_response(&existing, &missing, method);
    }
    api.by(&carol, "GET", &format!("/grants/{visible}"), Value::Null).await.ok(200);
    api.by(&carol, "GET", &format!("/grants/{own}"), Value::Null).await.ok(200);
    let listed = api.by(&carol, "GET", "/grants?subject=user:dave", Value::Null).await.ok(200);
    assert_eq!(listed.ids("items"), [visible.as_str()]);
    let ghost = api.by(&carol, "GET", "/grants?subject=user:ghost", Value::Null).await.ok(200);
    assert_eq!(ghost.body["items"], json!([]));
    let reply =
        api.by(&carol, "DELETE", &format!("/grants/{visible}"), Value::Null).await.refused(403, "forbidden");
    assert_eq!(reply.body["missing"], json!(["core.grant.manage"]));
    api.by(&carol, "DELETE", &format!("/grants/{own}"), Value::Null).await.ok(204);
}

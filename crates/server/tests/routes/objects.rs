//! `/objects`: everything that grants can apply to.

use crate::support::Api;
use serde_json::{Value, json};

#[tokio::test]
async fn object_is_created_shown_renamed_moved_and_deleted() {
    let api = Api::populated().await;
    let made = api.admin("GET", "/objects/server/s1", Value::Null).await.ok(200);
    assert_eq!((&made.body["type"], &made.body["name"]), (&json!("server"), &json!("One")));
    assert_eq!(made.body["parent"]["external_id"], "eu");
    assert_eq!(made.body["owner"]["username"], "ada");
    let permissions = made.body["permissions"].as_array().unwrap();
    assert!(permissions.contains(&json!("minecraft.server.restart")));
    assert!(!permissions.contains(&json!("minecraft.report.read")), "it can't be granted on a server");
    assert!(!permissions.contains(&json!("core.folder.create")), "it can't be granted on a server");

    let renamed = api.admin("PATCH", "/objects/server/s1", json!({"name": "First"})).await.ok(200);
    assert_eq!((&renamed.body["name"], &renamed.body["external_id"]), (&json!("First"), &json!("s1")));
    let cleared = api.admin("PATCH", "/objects/server/s1", json!({"external_id": null})).await.ok(200);
    assert_eq!(cleared.body["external_id"], cleared.body["id"]);
    let id = cleared.body["id"].as_str().unwrap().to_owned();
    api.admin("GET", "/objects/server/s1", Value::Null).await.refused(404, "not_found");
    let moved =
        api.admin("POST", &format!("/objects/server/{id}/move"), json!({"parent": null})).await.ok(200);
    assert_eq!(moved.body["parent"], Value::Null);
    api.admin("DELETE", &format!("/objects/server/{id}"), Value::Null).await.ok(204);
    api.admin("GET", &format!("/objects/server/{id}"), Value::Null).await.refused(404, "not_found");
}

#[tokio::test]
async fn object_row_has_the_permissions_of_its_caller() {
    let api = Api::populated().await;
    let bob = api.user("bob").await;
    api.grant("user:bob", &["minecraft.server.read", "minecraft.server.restart"], "folder:eu").await;
    api.grant("user:bob", &["minecraft.server.read"], "server:s2").await;
    let listed = api.by(&bob, "GET", "/objects", Value::Null).await.ok(200);
    let rows: Vec<(&str, &Value)> = listed.body["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| (row["name"].as_str().unwrap(), &row["permissions"]))
        .collect();
    let both = json!(["minecraft.server.read", "minecraft.server.restart"]);
    assert_eq!(rows, [("One", &both), ("Two", &json!(["minecraft.server.read"]))]);
}

#[tokio::test]
async fn folder_that_is_not_empty_can_not_be_deleted() {
    let api = Api::populated().await;
    let head = api.head();
    api.admin("DELETE", "/objects/folder/eu", Value::Null).await.refused(409, "not_empty");
    api.unchanged_since(head);
}

#[tokio::test]
async fn transfer_moves_the_access_of_the_owner() {
    let api = Api::populated().await;
    let bob = api.user("bob").await;
    api.by(&bob, "GET", "/objects/server/s2", Value::Null).await.refused(404, "not_found");
    let given = api.admin("POST", "/objects/server/s2/transfer", json!({"owner": "bob"})).await.ok(200);
    assert_eq!(given.body["owner"]["username"], "bob");
    let shown = api.by(&bob, "GET", "/objects/server/s2", Value::Null).await.ok(200);
    assert!(shown.body["permissions"].as_array().unwrap().contains(&json!("minecraft.server.manage")));
    let detached =
        api.by(&bob, "POST", "/objects/server/s2/inheritance", json!({"inherits": false})).await.ok(200);
    assert_eq!(detached.body["inherits"], false);
}

#[tokio::test]
async fn refused_write_on_readable_object_names_the_permission() {
    let api = Api::populated().await;
    let bob = api.user("bob").await;
    api.grant("user:bob", &["minecraft.server.read"], "server:s1").await;
    api.grant("user:bob", &["minecraft.server.manage"], "server:s2").await;
    let head = api.head();
    let reply =
        api.by(&bob, "PATCH", "/objects/server/s1", json!({"name": "x"})).await.refused(403, "forbidden");
    assert_eq!(reply.body["missing"], json!(["minecraft.server.manage"]));
    let reply = api.by(&bob, "DELETE", "/objects/server/s1", Value::Null).await.refused(403, "forbidden");
    assert_eq!(reply.body["missing"], json!(["minecraft.server.manage"]));
    api.unchanged_since(head);
}

#[tokio::test]
async fn access_page_has_own_and_inherited_grants_and_states() {
    let api = Api::populated().await;
    for name in ["bob", "carol"] {
        api.user_without_token(name).await;
    }
    api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    api.grant("group:ops", &["minecraft.server.restart", "minecraft.server.read"], "folder:eu").await;
    api.grant("user:bob", &["minecraft.server.read"], "server:s1").await;
    let deny = |subject: &str| {
        let keys = ["minecraft.server.restart"];
        json!({"subject": subject, "permissions": keys, "scope": "server:s1", "effect": "deny"})
    };
    api.admin("POST", "/grants", deny("user:carol")).await.ok(201);
    api.admin("POST", "/grants", deny("group:ops")).await.ok(201);
    let keys = ["minecraft.server.read"];
    let folder_only =
        json!({"subject": "user:carol", "permissions": keys, "scope": "folder:eu", "affects": "self_only"});
    api.admin("POST", "/grants", folder_only).await.ok(201);

    let access = api.admin("GET", "/objects/server/s1/access", Value::Null).await.ok(200);
    let own = access.body["own"].as_array().unwrap();
    assert_eq!(own.len(), 4, "the owner's, bob's and two denies: {}", access.text);
    assert_eq!(own[0]["owner_grant"], true);
    let inherited = access.body["inherited"].as_array().unwrap();
    let scopes: Vec<&Value> = inherited.iter().map(|grant| &grant["scope"]["kind"]).collect();
    assert_eq!(scopes, ["object", "object", "global"], "{}", access.text);
    let state = |who: &str, key: &str| {
        let subject =
            access.body["subjects"].as_array().unwrap().iter().find(|row| {
                row["subject"]["user"]["username"] == who || row["subject"]["group"]["slug"] == who
            });
        let keys = subject.unwrap()["permissions"].as_array().unwrap().clone();
        keys.into_iter().find(|row| row["permission"] == key).unwrap()["state"].clone()
    };
    assert_eq!(state("bob", "minecraft.server.read"), "allowed");
    assert_eq!(state("bob", "minecraft.server.restart"), "not_set");
    assert_eq!(state("carol", "minecraft.server.restart"), "denied");
    assert_eq!(state("ops", "minecraft.server.restart"), "denied");
    assert_eq!(state("ops", "minecraft.server.read"), "allowed");
    assert_eq!(state("ada", "minecraft.server.manage"), "allowed");

    let mut seen = Vec::new();
    let mut path = "/objects/server/s1/access?limit=2".to_owned();
    loop {
        let page = api.admin("GET", &path, Value::Null).await.ok(200);
        seen.extend(page.ids("own"));
        seen.extend(page.ids("inherited"));
        match page.body["next"].as_str() {
            Some(next) => path = format!("/objects/server/s1/access?limit=2&cursor={next}"),
            None => break,
        }
    }
    let mut all_grants = access.ids("own");
    all_grants.extend(access.ids("inherited"));
    assert_eq!(seen, all_grants);
}

#[tokio::test]
async fn access_page_without_inheritance_has_no_inherited_grants() {
    let api = Api::populated().await;
    api.user_without_token("bob").await;
    api.grant("user:bob", &["minecraft.server.read"], "folder:eu").await;
    api.admin("POST", "/objects/server/s1/inheritance", json!({"inherits": false})).await.ok(200);
    let access = api.admin("GET", "/objects/server/s1/access", Value::Null).await.ok(200);
    assert_eq!((&access.body["inherits"], &access.body["inherited"]), (&json!(false), &json!([])));
}

#[tokio::test]
async fn refused_write_is_403_on_readable_and_404_on_hidden_object() {
    let api = Api::populated().await;
    let bob = api.user("bob").await;
    api.grant("user:bob", &["minecraft.server.read"], "server:s1").await;
    for (method, body) in [("PATCH", json!({"name": "x"})), ("DELETE", Value::Null)] {
        let known = api.by(&bob, method, "/objects/server/s1", body.clone()).await.refused(403, "forbidden");
        assert_eq!(known.body["missing"], json!(["minecraft.server.manage"]));
        api.by(&bob, method, "/objects/server/s2", body).await.refused(404, "not_found");
    }
}

#[tokio::test]
async fn permissions_of_object_rows_agree_with_effective_ones() {
    let api = Api::populated().await;
    let carol = api.user("carol").await;
    for name in ["a", "b", "c", "d"] {
        let server = json!({"type": "server", "name": name, "external_id": name, "parent": "folder:eu"});
        api.admin("POST", "/objects", server).await.ok(201);
    }
    api.grant("user:carol", &["minecraft.server.read", "minecraft.server.restart"], "folder:eu").await;
    api.grant("user:carol", &["minecraft.server.manage", "core.grant.read"], "server:b").await;
    let deny = json!({"subject": "user:carol", "permissions": ["minecraft.server.restart"], "scope": "server:c",
        "effect": "deny"});
    api.admin("POST", "/grants", deny).await.ok(201);
    api.admin("POST", "/objects/server/d/inheritance", json!({"inherits": false})).await.ok(200);
    let limited = api.token(api.id_of("carol"), Some(&["minecraft.server.*"])).await;
    let catalog = api.admin("GET", "/permissions?object_type=server", Value::Null).await.ok(200);
    let applicable = catalog.texts("items", "key");
    for secret in [&carol, &limited, &api.admin] {
        let listed = api.by(secret, "GET", "/objects?type=server", Value::Null).await.ok(200);
        let rows = listed.body["items"].as_array().unwrap();
        assert!(rows.len() >= 4, "{}", listed.text);
        for row in rows {
            let name = row["external_id"].as_str().unwrap();
            let effective = json!({"object": format!("server:{name}")});
            let effective = api.by(secret, "POST", "/effective", effective).await.ok(200);
            let allowed = effective.body["permissions"].as_array().unwrap().iter();
            let allowed =
                allowed.filter(|row| row["state"] == "allowed").map(|row| row["permission"].clone());
            let applies = |key: &Value| applicable.iter().any(|applies| key == applies.as_str());
            let allowed: Vec<Value> = allowed.filter(applies).collect();
            assert_eq!(row["permissions"], json!(allowed), "{name}");
            let alone = api.by(secret, "GET", &format!("/objects/server/{name}"), Value::Null).await.ok(200);
            assert_eq!(&alone.body, row, "{name}");
        }
    }
}

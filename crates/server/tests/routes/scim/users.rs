//! Users through `/scim/v2/Users`.

use super::{PATCH, Provider, ScimReply, USER, percent_encode, scim_path};
use crate::support::{Api, PASSWORD};
use serde_json::{Value, json};

fn full_user() -> Value {
    json!({
        "schemas": [USER, "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"],
        "userName": "Alice@Example.com",
        "externalId": "00u1",
        "displayName": "Alice Smith",
        "name": {"givenName": "Alice", "familyName": "Smith"},
        "emails": [
            {"value": "alice@home.example", "type": "home"},
            {"value": "alice@example.com", "type": "work", "primary": true}
        ],
        "active": true,
        "title": "Engineer",
        "groups": [],
        "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User": {"department": "Ops"}
    })
}

#[tokio::test]
async fn user_is_created_changed_suspended_and_deleted() {
    let api = Api::new().await;
    let provider = Provider::admin(&api).await;
    let made = provider.send("POST", "/Users", full_user()).await.ok(201);
    assert_eq!(made.header("content-type"), "application/scim+json");
    let id = made.body["id"].as_str().unwrap().to_owned();
    let at = format!("Users/{id}");
    assert_eq!(made.header("location"), scim_path(&at));
    let expected = json!({
        "schemas": [USER], "id": id, "userName": "Alice@Example.com", "externalId": "00u1",
        "displayName": "Alice Smith", "active": true,
        "emails": [{"value": "alice@example.com", "type": "work"}],
        "meta": made.body["meta"],
    });
    assert_eq!(made.body, expected);
    assert_eq!(made.body["meta"]["version"], made.header("etag"));
    assert_eq!(made.body["meta"]["location"], made.header("location"));
    assert_eq!(provider.get(&at).await.ok(200).body, expected);

    let native = api.admin("GET", &format!("/users/{id}"), Value::Null).await.ok(200);
    assert_eq!(native.body["login_name"], "Alice@Example.com");
    assert_eq!(
        (&native.body["username"], &native.body["kind"]),
        (&json!("alice-example.com"), &json!("person"))
    );

    let off =
        provider.patch(&at, json!([{"op": "Replace", "path": "active", "value": "False"}])).await.ok(200);
    assert_eq!(off.body["active"], false);
    let native = api.admin("GET", &format!("/users/{id}"), Value::Null).await.ok(200);
    assert_eq!(native.body["status"], "suspended");
    let on = provider.patch(&at, json!([{"op": "replace", "value": {"active": true}}])).await.ok(200);
    assert_eq!(on.body["active"], true);

    provider.call("DELETE", &at).send().await.ok(204);
    for method in ["GET", "DELETE"] {
        provider.call(method, &at).send().await.scim_error(404, None);
    }
    provider.send("PUT", &at, full_user()).await.scim_error(404, None);
    provider
        .patch(&at, json!([{"op": "replace", "path": "active", "value": true}]))
        .await
        .scim_error(404, None);
    assert!(!provider.found_ids("/Users").await.contains(&id));
    let native = api.admin("GET", &format!("/users/{id}"), Value::Null).await.ok(200);
    assert_eq!(native.body["status"], "awaiting_deletion");
    api.admin("POST", &format!("/users/{id}/restore"), Value::Null).await.ok(200);
    assert_eq!(provider.get(&at).await.ok(200).body["userName"], "Alice@Example.com");
}

#[tokio::test]
async fn user_name_signs_in_and_is_taken_in_any_case() {
    let api = Api::new().await;
    let provider = Provider::admin(&api).await;
    let id = provider.user("Alice@Example.com").await;
    let reset = json!({"password": PASSWORD});
    api.admin("POST", &format!("/users/{id}/credential-reset"), reset).await.ok(204);
    let sign_in = json!({"username": "aLICE@example.COM", "password": PASSWORD});
    api.call("POST", "/session").json(&sign_in).send().await.ok(201);
    let head = api.head();
    for taken in
        ["Alice@Example.com", "alice@example.com", "ALICE@EXAMPLE.COM", "ada", "ADA", "alice-example.com"]
    {
        let again = json!({"schemas": [USER], "userName": taken});
        provider.send("POST", "/Users", again).await.scim_error(409, Some("uniqueness"));
    }
    api.unchanged_since(head);
}

/// Names that look alike are distinct or refused: none is changed into that of another user.
#[tokio::test]
async fn lookalike_user_name_is_distinct_or_refused() {
    let api = Api::new().await;
    let provider = Provider::admin(&api).await;
    let admin = provider.user("admin").await;
    let mut seen = vec![admin.clone()];
    for name in ["\u{430}dmin", "admin\u{200b}", "file", "\u{fb01}le", "caf\u{e9}", "admin."] {
        let id = provider.user(name).await;
        assert!(!seen.contains(&id), "{name:?}");
        let by_name = provider
            .found_ids(&format!("/Users?filter={}", percent_encode(&format!("userName eq {}", json!(name)))))
            .await;
        assert_eq!(by_name, [id.as_str()], "{name:?}");
        assert_eq!(provider.get(&format!("Users/{id}")).await.ok(200).body["userName"], name);
        seen.push(id);
    }
    let head = api.head();
    let long = "a".repeat(129);
    for (name, status, scim_type) in [
        ("Admin", 409, "uniqueness"),
        ("cafe\u{301}", 409, "uniqueness"),
        ("ADMIN", 409, "uniqueness"),
        ("admin ", 409, "uniqueness"),
        (" admin", 409, "uniqueness"),
        ("", 400, "invalidValue"),
        ("ad\0min", 400, "invalidValue"),
        ("ad\nmin", 400, "invalidValue"),
        (&long, 400, "invalidValue"),
        (&admin, 400, "invalidValue"),
    ] {
        let user = json!({"schemas": [USER], "userName": name});
        provider.send("POST", "/Users", user).await.scim_error(status, Some(scim_type));
    }
    api.unchanged_since(head);
}

/// An external id that looks like a name or id of another user never identifies that user.
#[tokio::test]
async fn external_id_like_another_name_is_distinct_or_refused() {
    let api = Api::new().await;
    let provider = Provider::admin(&api).await;
    let bob = json!({"schemas": [USER], "userName": "bob", "emails": [{"value": "bob@example.com"}]});
    let bob = provider.send("POST", "/Users", bob).await.ok(201).body["id"].as_str().unwrap().to_owned();
    let group = provider.group("Operators", &[&bob]).await;
    for (number, external) in ["1", "bob@example.com", "Bob"].iter().enumerate() {
        let new = json!({"schemas": [USER], "userName": format!("new-{number}"), "externalId": external});
        let made = provider.send("POST", "/Users", new).await.ok(201);
        assert_ne!(made.body["id"], bob.as_str());
        assert!(made.body.get("groups").is_none(), "{}", made.text);
    }
    let head = api.head();
    for (external, status, scim_type) in [
        (bob.as_str(), 400, "invalidValue"),
        ("bob", 409, "uniqueness"),
        ("ada", 409, "uniqueness"),
        ("1", 409, "uniqueness"),
    ] {
        let new = json!({"schemas": [USER], "userName": "another", "externalId": external});
        provider.send("POST", "/Users", new).await.scim_error(status, Some(scim_type));
    }
    api.unchanged_since(head);
    assert_eq!(provider.get(&format!("/Groups/{group}")).await.ok(200).members(), [bob.as_str()]);
}

#[tokio::test]
async fn only_canonical_spelling_of_id_finds_a_user() {
    let api = Api::new().await;
    let provider = Provider::admin(&api).await;
    let id = provider.user("bob").await;
    provider.get(&format!("Users/{id}")).await.ok(200);
    for other in [
        id.to_uppercase(),
        id.replace('-', ""),
        "bob".to_owned(),
        format!("%7B{id}%7D"),
        format!("{id}%20"),
        format!("%2e%2e%2f{id}"),
        format!("{id};a=b"),
        format!("{id}%00"),
    ] {
        provider.get(&format!("Users/{other}")).await.scim_error(404, None);
    }
}

#[tokio::test]
async fn replacement_clears_omitted_attributes_except_active() {
    let api = Api::new().await;
    let provider = Provider::admin(&api).await;
    let id =
        provider.send("POST", "/Users", full_user()).await.ok(201).body["id"].as_str().unwrap().to_owned();
    let at = format!("Users/{id}");
    let put = json!({"schemas": [USER], "id": "ignored", "userName": "alice@new.example",
                     "name": {"formatted": "Alice S."}});
    provider.send("PUT", &at, put.clone()).await.ok(200);
    provider.patch(&at, json!([{"op": "replace", "path": "active", "value": false}])).await.ok(200);
    let now = provider.send("PUT", &at, put.clone()).await.ok(200);
    let expected = json!({"schemas": [USER], "id": id, "userName": "alice@new.example", "displayName": "Alice S.",
                          "active": false, "meta": now.body["meta"]});
    assert_eq!(now.body, expected);
    let head = api.head();
    assert_eq!(provider.send("PUT", &at, put).await.ok(200).body, expected);
    api.unchanged_since(head);
}

#[tokio::test]
async fn each_patch_operation_takes_effect() {
    assert_patches([
        (json!([{"op": "add", "path": "displayName", "value": "A"}]), "displayName", json!("A")),
        (json!([{"op": "REPLACE", "path": "DISPLAYNAME", "value": "B"}]), "displayName", json!("B")),
        (
            json!([{"op": "replace", "path": format!("{USER}:displayName"), "value": "C"}]),
            "displayName",
            json!("C"),
        ),
        (
            json!([{"op": "replace", "value": {format!("{USER}:displayName"): "D"}}]),
            "displayName",
            json!("D"),
        ),
        (json!([{"op": "remove", "path": "displayName"}]), "displayName", Value::Null),
        (json!([{"op": "replace", "path": "name.formatted", "value": "E"}]), "displayName", json!("E")),
        (json!([{"op": "remove", "path": "displayName"}]), "displayName", Value::Null),
        (
            json!([{"op": "add", "value": {"name.givenName": "F", "name.familyName": "G"}}]),
            "displayName",
            json!("F G"),
        ),
        (json!([{"op": "replace", "path": "name.givenName", "value": "H"}]), "displayName", json!("F G")),
        (json!([{"op": "add", "path": "externalId", "value": "x1"}]), "externalId", json!("x1")),
        (json!([{"op": "remove", "path": "externalId"}]), "externalId", Value::Null),
    ])
    .await;
}

#[tokio::test]
async fn patch_of_emails_takes_effect_and_unknown_ones_are_ignored() {
    assert_patches([
        (
            json!([{"op": "add", "path": "emails[type eq \"work\"].value", "value": "a@b.c"}]),
            "emails",
            json!([{"value": "a@b.c", "type": "work"}]),
        ),
        (
            json!([{"op": "add", "path": "emails", "value": [{"value": "home@b.c", "type": "home"}]}]),
            "emails",
            json!([{"value": "a@b.c", "type": "work"}]),
        ),
        (
            json!([{"op": "add", "path": "emails", "value": {"value": "b@b.c", "primary": true}}]),
            "emails",
            json!([{"value": "b@b.c", "type": "work"}]),
        ),
        (
            json!([{"op": "remove", "path": "emails[value eq \"other@b.c\"]"}]),
            "emails",
            json!([{"value": "b@b.c", "type": "work"}]),
        ),
        (
            json!([{"op": "remove", "path": "emails[value eq \"B@b.c\" and type eq \"WORK\"]"}]),
            "emails",
            Value::Null,
        ),
        (
            json!([{"op": "replace", "path": "emails", "value": [{"value": "c@b.c"}]}]),
            "emails",
            json!([{"value": "c@b.c", "type": "work"}]),
        ),
        (json!([{"op": "replace", "path": "emails", "value": []}]), "emails", Value::Null),
        (
            json!([{"op": "replace", "path": "userName", "value": "alice@x.example"}]),
            "userName",
            json!("alice@x.example"),
        ),
        (
            json!([{"op": "add", "path": "title", "value": "Dr"},
                {"op": "replace", "path": "phoneNumbers[type eq \"mobile\"].value", "value": "1"},
                {"op": "add", "path": "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:department",
                 "value": "x"}]),
            "userName",
            json!("alice@x.example"),
        ),
    ])
    .await;
}

/// Applies patches to a user one after the other, and asserts the value that an attribute has after each.
async fn assert_patches(steps: impl IntoIterator<Item = (Value, &'static str, Value)>) {
    let api = Api::new().await;
    let provider = Provider::admin(&api).await;
    let id = provider.user("alice").await;
    let at = format!("Users/{id}");
    for (operations, attribute, expected) in steps {
        let label = operations.to_string();
        let now = provider.patch(&at, operations).await.ok(200);
        assert_eq!(now.body.get(attribute).cloned().unwrap_or_default(), expected, "{label}: {}", now.text);
        assert_eq!(provider.get(&at).await.ok(200).body, now.body, "{label}");
    }
}

#[tokio::test]
async fn patch_with_one_invalid_operation_changes_nothing() {
    let api = Api::new().await;
    let provider = Provider::admin(&api).await;
    let id = provider.user("alice").await;
    provider.user("bob").await;
    let at = format!("Users/{id}");
    let head = api.head();
    let first = json!({"op": "replace", "path": "displayName", "value": "Changed"});
    for (operation, status, scim_type) in [
        (json!({"op": "replace", "path": "userName", "value": "BOB"}), 409, "uniqueness"),
        (json!({"op": "replace", "path": "nothing", "value": "x"}), 400, "invalidPath"),
        (json!({"op": "replace", "path": "displayName]", "value": "x"}), 400, "invalidPath"),
        (json!({"op": "replace", "path": "displayName.x", "value": "x"}), 400, "invalidPath"),
        (json!({"op": "replace", "path": "displayName[value eq \"x\"]", "value": "x"}), 400, "invalidPath"),
        (json!({"op": "replace", "path": "emails[x eq \"x\"].value", "value": "x"}), 400, "invalidPath"),
        (json!({"op": "replace", "path": "", "value": "x"}), 400, "invalidPath"),
        (json!({"op": "remove"}), 400, "noTarget"),
        (json!({"op": "remove", "path": "userName"}), 400, "mutability"),
        (json!({"op": "remove", "path": "active"}), 400, "mutability"),
        (json!({"op": "replace", "path": "id", "value": "x"}), 400, "mutability"),
        (json!({"op": "add", "path": "groups", "value": []}), 400, "mutability"),
        (json!({"op": "replace", "path": "active", "value": "perhaps"}), 400, "invalidValue"),
        (json!({"op": "replace", "path": "displayName", "value": 7}), 400, "invalidValue"),
        (json!({"op": "replace", "path": "displayName", "value": "x\u{7}"}), 400, "invalidValue"),
        (json!({"op": "replace", "path": "emails", "value": [{"value": "no address"}]}), 400, "invalidValue"),
        (json!({"op": "replace", "path": "displayName"}), 400, "invalidValue"),
        (json!({"op": "replace", "value": "x"}), 400, "invalidValue"),
        (json!({"op": "move", "path": "displayName", "value": "x"}), 400, "invalidSyntax"),
        (json!({"op": "add", "path": "displayName", "value": "x", "more": 1}), 400, "invalidSyntax"),
        (json!("add"), 400, "invalidSyntax"),
    ] {
        let label = operation.to_string();
        let reply = provider.patch(&at, json!([first, operation])).await;
        assert_eq!(reply.status, status, "{label}: {}", reply.text);
        reply.scim_error(status, Some(scim_type));
    }
    for body in [
        json!({"schemas": [PATCH], "Operations": []}),
        json!({"schemas": [PATCH]}),
        json!({"schemas": [USER], "Operations": [first]}),
        json!({"Operations": [first]}),
        json!({"schemas": [PATCH], "Operations": first}),
        json!({"schemas": [PATCH], "Operations": vec![first.clone(); 1_001]}),
    ] {
        provider.send("PATCH", &at, body).await.scim_error(400, Some("invalidSyntax"));
    }
    api.unchanged_since(head);
}

#[tokio::test]
async fn inactive_user_is_created_and_suspended_in_one_command() {
    let api = Api::new().await;
    let provider = Provider::admin(&api).await;
    let before = api.head();
    let new = json!({"schemas": [USER], "userName": "later", "active": false});
    let made = provider.send("POST", "/Users", new).await.ok(201);
    assert_eq!(made.body["active"], false);
    let events = api.control.events(before, 100).await.unwrap();
    let commands: std::collections::BTreeSet<_> =
        events.iter().map(|event| event.command.command_id).collect();
    assert_eq!(commands.len(), 1, "{events:?}");
    let types: Vec<_> = events.iter().map(|event| event.type_name.clone()).collect();
    assert!(
        types.contains(&"user.registered".to_owned()) && types.contains(&"user.suspended".to_owned()),
        "{types:?}"
    );
}

#[tokio::test]
async fn services_and_users_awaiting_deletion_are_not_found() {
    let api = Api::new().await;
    let provider = Provider::admin(&api).await;
    let service = json!({"username": "robot", "kind": "service"});
    let robot = api.admin("POST", "/users", service).await.ok(201).body["id"].as_str().unwrap().to_owned();
    provider.get(&format!("Users/{robot}")).await.scim_error(404, None);
    provider.call("DELETE", &format!("Users/{robot}")).send().await.scim_error(404, None);
    assert!(!provider.found_ids("/Users").await.contains(&robot));
    assert!(
        provider
            .found_ids(&format!("/Users?filter={}", percent_encode("userName eq \"robot\"")))
            .await
            .is_empty()
    );
    // A replacement of members leaves those in the group that a provider can't see.
    let group = provider.group("Robots", &[]).await;
    api.admin("PUT", &format!("/groups/{group}/members/robot"), Value::Null).await.ok(204);
    let at = format!("/Groups/{group}");
    assert!(provider.get(&at).await.ok(200).members().is_empty());
    provider.patch(&at, json!([{"op": "replace", "path": "members", "value": []}])).await.ok(200);
    let native = api.admin("GET", &format!("/groups/{group}"), Value::Null).await.ok(200);
    assert_eq!(native.body["members"], 1);
    let add = json!([{"op": "add", "path": "members", "value": [{"value": robot}]}]);
    provider.patch(&at, add).await.scim_error(400, Some("invalidValue"));
}

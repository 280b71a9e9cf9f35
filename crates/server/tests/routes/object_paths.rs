//! Objects of the same name: their paths, the search by words, and the order with folders first.

use crate::support::Api;
use serde_json::{Value, json};

/// Two regions with the same names in them: `<region> / Production / Lobbies / Lobby 1 and Lobby 2`.
async fn two_regions() -> Api {
    let api = Api::new().await;
    api.admin("PUT", "/catalog/minecraft", crate::support::catalog()).await.ok(200);
    for (region, name) in [("eu", "Europe"), ("na", "North America")] {
        for (object_type, id, name, parent) in [
            ("folder", "", name, None),
            ("folder", "-p", "Production", Some("")),
            ("server", "-a", "Arena", Some("-p")),
            ("folder", "-l", "Lobbies", Some("-p")),
            ("server", "-2", "Lobby 2", Some("-l")),
            ("server", "-1", "Lobby 1", Some("-l")),
        ] {
            let object = json!({"type": object_type, "external_id": format!("{region}{id}"), "name": name,
                                "parent": parent.map(|parent| format!("folder:{region}{parent}"))});
            api.admin("POST", "/objects", object).await.ok(201);
        }
    }
    api
}

async fn found(api: &Api, secret: &str, query: &str) -> Vec<String> {
    let reply = api.by(secret, "GET", &format!("/objects?{query}"), Value::Null).await.ok(200);
    let ids = reply.texts("items", "external_id");
    assert_eq!(reply.body["total"], ids.len(), "{query}");
    ids
}

#[tokio::test]
async fn path_names_only_the_folders_that_the_caller_sees() {
    let api = two_regions().await;
    let bob = api.user("bob").await;
    let grant = api.grant("user:bob", &["minecraft.server.read"], "server:eu-1").await;
    let whole = json!(["Europe", "Production", "Lobbies"]);
    assert_eq!(api.admin("GET", "/objects/server/eu-1", Value::Null).await.ok(200).body["path"], whole);
    let grant = api.admin("GET", &format!("/grants/{grant}"), Value::Null).await.ok(200);
    assert_eq!(grant.body["scope"]["object"]["path"], whole);
    assert_eq!(api.admin("GET", "/objects/folder/eu", Value::Null).await.ok(200).body.get("path"), None);

    let seen = api.by(&bob, "GET", "/objects/server/eu-1", Value::Null).await.ok(200);
    assert_eq!(seen.body["path"], json!([null]));
    assert_eq!(found(&api, &bob, "words=lobby").await, ["eu-1"]);
    assert!(found(&api, &bob, "words=production%20lobby").await.is_empty());

    api.grant("user:bob", &["core.folder.read"], "folder:eu-l").await;
    let seen = api.by(&bob, "GET", "/objects/server/eu-1", Value::Null).await.ok(200);
    assert_eq!(seen.body["path"], json!([null, "Lobbies"]));
}

/// Returns the path of each object in a list, by its external id.
fn paths_of(rows: &Value) -> Value {
    let rows = rows.as_array().unwrap().iter();
    rows.map(|row| (row["external_id"].as_str().unwrap(), row["path"].clone())).collect()
}

#[tokio::test]
async fn rows_of_a_list_share_their_folders_but_not_what_is_hidden() {
    let api = two_regions().await;
    let bob = api.user("bob").await;
    api.grant("user:bob", &["minecraft.server.read"], "global").await;
    api.grant("user:bob", &["core.folder.read"], "folder:eu-l").await;
    api.grant("user:bob", &["core.folder.read"], "folder:na").await;
    let hides = json!({"subject": "user:bob", "permissions": ["core.folder.read"], "scope": "folder:na-p",
                       "effect": "deny", "affects": "self_only"});
    api.admin("POST", "/grants", hides).await.ok(201);
    let expected = json!({
        "eu-a": [null], "eu-1": [null, "Lobbies"], "eu-2": [null, "Lobbies"], "na-a": ["North America", null],
        "na-1": ["North America", null, "Lobbies"], "na-2": ["North America", null, "Lobbies"],
    });

    let question = json!({"type": "server", "permission": "minecraft.server.read"});
    let allowed = api.by(&bob, "POST", "/allowed-objects", question).await.ok(200);
    let listed = api.by(&bob, "GET", "/objects?type=server", Value::Null).await.ok(200);

    assert_eq!(paths_of(&allowed.body["objects"]), expected);
    assert_eq!(paths_of(&listed.body["items"]), expected);
}

#[tokio::test]
async fn page_of_allowed_objects_is_written_as_its_type_writes_it_and_has_the_ids_of_the_short_page() {
    let api = two_regions().await;
    let name = "\"\\ 馬";
    let odd = json!({"type": "folder", "name": name, "external_id": "odd", "parent": "folder:eu"});
    api.admin("POST", "/objects", odd).await.ok(201);
    api.admin("POST", "/objects", json!({"type": "server", "name": name, "parent": "folder:odd"}))
        .await
        .ok(201);

    for (object_type, limit) in [("server", 100), ("server", 1), ("folder", 100)] {
        let question = json!({"type": object_type, "permission": "minecraft.server.read", "limit": limit});
        let page = api.admin("POST", "/allowed-objects", question.clone()).await.ok(200);
        let short = api.admin("POST", "/allowed-objects/short", question).await.ok(200);

        let typed: charter_api_types::AllowedObjectsResponse = serde_json::from_str(&page.text).unwrap();
        assert_eq!(serde_json::to_string(&typed).unwrap(), page.text);
        assert_eq!(typed.objects.last().unwrap().name == name, limit > 1);
        assert_eq!(short.body["external_ids"], json!(page.texts("objects", "external_id")));
        for member in ["complete", "all", "policy_version", "does_not_apply"] {
            assert_eq!(short.body.get(member), page.body.get(member), "{member}");
        }
        assert_eq!(short.body["next"].is_string(), limit == 1);
    }
}

#[tokio::test]
async fn words_are_searched_in_names_and_paths_also_in_the_past() {
    let api = two_regions().await;
    assert_eq!(found(&api, &api.admin, "words=EUROPE%20lobby").await, ["eu-1", "eu-2"]);
    assert_eq!(found(&api, &api.admin, "words=europe").await, ["eu"]);
    assert_eq!(found(&api, &api.admin, "words=america%20%2F%20production").await, ["na-p"]);
    assert_eq!(found(&api, &api.admin, "words=lobb&type=folder").await.len(), 2);

    let before = api.head();
    api.admin("DELETE", "/objects/server/eu-2", Value::Null).await.ok(204);
    assert_eq!(
        found(&api, &api.admin, &format!("words=europe%20lobby&as_of={before}")).await,
        ["eu-1", "eu-2"]
    );

    let first = api.admin("GET", "/objects?words=lobby&limit=2", Value::Null).await.ok(200);
    assert_eq!(
        (first.texts("items", "name"), &first.body["total"]),
        (vec!["Lobby 1".to_owned(); 2], &json!(3))
    );
    let next = format!("/objects?words=lobby&limit=2&cursor={}", first.body["next"].as_str().unwrap());
    let second = api.admin("GET", &next, Value::Null).await.ok(200);
    assert_eq!(
        (second.texts("items", "external_id"), second.body.get("next")),
        (vec!["na-2".to_owned()], None)
    );

    let many = format!("words={}", "a%20".repeat(21));
    for refused in ["words=%20", "words=a&q=a", "words=a&sort=name", many.as_str()] {
        assert_eq!(
            api.admin("GET", &format!("/objects?{refused}"), Value::Null).await.status,
            400,
            "{refused}"
        );
    }
}

#[tokio::test]
async fn folders_come_first_and_then_names() {
    let api = two_regions().await;
    assert_eq!(found(&api, &api.admin, "sort=folders_first&parent=folder:eu-p").await, ["eu-l", "eu-a"]);
    assert_eq!(found(&api, &api.admin, "sort=folders_first&parent=folder:eu-l").await, ["eu-1", "eu-2"]);
    assert_eq!(found(&api, &api.admin, "sort=folders_first&parent=none").await, ["eu", "na"]);
}

#[tokio::test]
async fn pages_of_any_size_have_the_same_order_also_among_equal_names() {
    let api = two_regions().await;
    let all = found(&api, &api.admin, "words=-").await;
    assert_eq!(all.len(), 10);
    for limit in 1..=4 {
        let mut paged = Vec::new();
        let mut cursor = Some(String::new());
        while let Some(start) = cursor {
            let page = api
                .admin("GET", &format!("/objects?words=-&limit={limit}{start}"), Value::Null)
                .await
                .ok(200);
            assert_eq!(page.body["total"], all.len());
            paged.extend(page.texts("items", "external_id"));
            cursor = page.body["next"].as_str().map(|next| format!("&cursor={next}"));
        }
        assert_eq!(paged, all, "{limit}");
    }
}

#[tokio::test]
async fn searches_find_the_same_once_the_names_are_indexed() {
    let api = two_regions().await;
    let queries = [
        "words=lobby",
        "words=europe%20lobby%201",
        "words=america%20production",
        "words=lobb%20europe",
        "words=eur&parent=none",
        "words=na-2",
        "q=OBBY%202",
        "q=eu-&type=folder",
    ];
    let search = async |query: &str| {
        api.admin("GET", &format!("/objects?{query}"), Value::Null)
            .await
            .ok(200)
            .texts("items", "external_id")
    };
    let mut before = Vec::new();
    for query in queries {
        before.push(search(query).await);
    }
    // The index begins with the first full block of objects.
    let filler = |number| json!({"object": {"type": "server", "external_id": format!("x{number}")}});
    api.admin("POST", "/changes", json!({"changes": (0..512).map(filler).collect::<Vec<_>>()})).await.ok(200);
    for (query, expected) in queries.into_iter().zip(before) {
        assert!(!expected.is_empty(), "{query}");
        assert_eq!(search(query).await, expected, "{query}");
    }
    assert!(search("words=lobby&parent=none").await.is_empty());
}

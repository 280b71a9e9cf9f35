//! `/audit`: events in readable form.

use crate::support::Api;
use serde_json::{Value, json};

/// Returns the offsets of a page's entries.
fn offsets(body: &Value) -> Vec<u64> {
    body["items"].as_array().unwrap().iter().map(|entry| entry["offset"].as_u64().unwrap()).collect()
}

async fn read(api: &Api, query: &str) -> Value {
    api.admin("GET", &format!("/audit{query}"), Value::Null).await.ok(200).body
}

fn types(body: &Value) -> Vec<&str> {
    body["items"].as_array().unwrap().iter().map(|entry| entry["type"].as_str().unwrap()).collect()
}

#[tokio::test]
async fn entry_names_actor_target_scope_change_and_reason() {
    let api = Api::populated().await;
    api.user_without_token("bob").await;
    let grant =
        json!({"subject": "user:bob", "permissions": ["minecraft.server.read"], "scope": "server:s1"});
    let call = api.call("POST", "/grants").by(&api.admin).json(&grant);
    call.header("x-reason", "Night shift").header("x-request-id", "r-1").send().await.ok(201);
    let entry = &read(&api, "?limit=1").await["items"][0];
    assert_eq!(entry["offset"], api.head().get());
    assert_eq!((&entry["type"], &entry["via"]), (&json!("grant.issued"), &json!("api")));
    assert_eq!((&entry["reason"], &entry["request_id"]), (&json!("Night shift"), &json!("r-1")));
    assert_eq!(
        (&entry["actor"]["kind"], &entry["actor"]["user"]["username"]),
        (&json!("user"), &json!("ada"))
    );
    assert_eq!(entry["user"]["username"], "bob");
    assert_eq!(
        (&entry["object"]["reference"], &entry["object"]["name"]),
        (&json!("server:s1"), &json!("One"))
    );
    assert_eq!(entry["object"]["path"], json!(["Europe"]));
    assert_eq!(entry["scope"], "object");
    assert_eq!(entry["new"], json!({"effect": "allow", "permissions": ["minecraft.server.read"]}));
    assert_eq!(entry.get("old"), None);
}

#[tokio::test]
async fn entry_has_current_name_or_last_name_of_deleted_object() {
    let api = Api::populated().await;
    api.user_without_token("bob").await;
    api.admin("PATCH", "/users/bob", json!({"username": "robert"})).await.ok(200);
    let registered = read(&api, "?subject=user:robert&type=user.registered").await;
    assert_eq!(registered["items"][0]["user"]["username"], "robert");
    api.admin("PATCH", "/objects/server/s2", json!({"name": "Second"})).await.ok(200);
    let created = read(&api, "?object=server:s2&type=object.created").await;
    let object = &created["items"][0]["object"];
    assert_eq!((&object["name"], &object["historical_name"]), (&json!("Second"), &json!("Two")));
    assert_eq!(created["items"][0]["new"]["owner"]["username"], "ada");
    api.admin("DELETE", "/objects/server/s2", Value::Null).await.ok(204);
    let id = object["id"].as_str().unwrap();
    let gone = read(&api, &format!("?object=server:{id}&type=object")).await;
    assert_eq!(types(&gone), ["object.deleted", "object.renamed", "object.created"]);
    assert_eq!(gone["items"][0]["object"], json!({"id": id, "name": "Second"}));
}

#[tokio::test]
async fn entries_are_filtered_and_newest_first() {
    let api = Api::populated().await;
    api.user("bob").await;
    api.admin("POST", "/groups", json!({"slug": "crew", "name": "Night Shift"})).await.ok(201);
    api.admin("PUT", "/groups/crew/members/bob", Value::Null).await.ok(204);
    api.grant("group:crew", &["core.user.read"], "global").await;
    let all = read(&api, "?limit=500").await;
    let every = offsets(&all);
    assert_eq!(every, (1..=api.head().get()).rev().collect::<Vec<_>>());
    for (query, found) in [
        ("?subject=user:bob", vec!["group.member_added", "credential.token_issued", "user.registered"]),
        ("?subject=group:crew", vec!["grant.issued", "group.member_added", "group.created"]),
        ("?subject=group:crew&actor=ada&type=group", vec!["group.member_added", "group.created"]),
        ("?actor=bob&type=credential", vec!["credential.token_issued"]),
        ("?q=NIGHT+shift", vec!["grant.issued", "group.member_added", "group.created"]),
        ("?q=core.user.read&type=grant", vec!["grant.issued"]),
        ("?q=nowhere", vec![]),
        ("?actor=module:minecraft", vec![]),
        ("?actor=system&type=installation", vec!["installation.format_changed", "installation.created"]),
        ("?to=1", vec!["installation.created"]),
        ("?to=1999-01-01T00:00:00Z", vec![]),
    ] {
        let body = read(&api, query).await;
        assert_eq!(types(&body), found, "{query}");
    }
    let recorded_at = all["items"][2]["recorded_at"].as_str().unwrap();
    let until = offsets(&read(&api, &format!("?limit=500&to={}", recorded_at.replace('+', "%2B"))).await);
    assert!(until.contains(&every[2]) && until.last() == Some(&1), "{until:?}");
    assert_eq!(offsets(&read(&api, &format!("?limit=500&from={}", every[2])).await), every[..3]);
}

#[tokio::test]
async fn system_work_is_found_by_the_user_who_requested_it() {
    let api = Api::populated().await;
    let olga = api.user("olga").await;
    api.grant("user:olga", &["core.projection.read", "core.projection.rebuild"], "global").await;
    let begun =
        api.by(&olga, "POST", "/projections/directory/rebuild", json!({"switch": true})).await.ok(202);
    let at = format!("/operations/{}", begun.body["id"].as_str().unwrap());
    for _ in 0..5_000 {
        let state = api.by(&olga, "GET", &at, Value::Null).await.ok(200).body["state"].clone();
        if state != "running" {
            assert_eq!(state, "done");
            break;
        }
        tokio::time::sleep(std::time::Duration::from_millis(1)).await;
    }
    let found = read(&api, "?actor=olga&type=operations").await;
    assert_eq!(types(&found), ["operations.projection_rebuilt"]);
    let entry = &found["items"][0];
    assert_eq!(
        (&entry["actor"]["kind"], &entry["new"]["asked_by"]["username"]),
        (&json!("system"), &json!("olga"))
    );
    assert_eq!(types(&read(&api, "?actor=system&type=operations").await), ["operations.projection_rebuilt"]);
    assert_eq!(types(&read(&api, "?actor=ada&type=operations").await), Vec::<&str>::new());
}

#[tokio::test]
async fn pages_are_consistent_while_events_are_appended() {
    let api = Api::populated().await;
    let before = api.head().get();
    let mut seen = Vec::new();
    let mut path = "?limit=7".to_owned();
    loop {
        let body = read(&api, &path).await;
        seen.extend(offsets(&body));
        let Some(next) = body["next"].as_str() else { break };
        path = format!("?limit=7&cursor={next}");
        api.admin("PATCH", "/objects/server/s2", json!({"name": format!("Name {}", seen.len())}))
            .await
            .ok(200);
    }
    assert_eq!(seen, (1..=before).rev().collect::<Vec<_>>());
    let foreign = path.replace("?limit=7", "?type=grant&limit=7");
    api.admin("GET", &format!("/audit{foreign}"), Value::Null).await.refused(400, "invalid_cursor");
}

#[tokio::test]
async fn auditor_of_one_object_sees_only_its_entries() {
    let api = Api::populated().await;
    let bob = api.user("bob").await;
    api.by(&bob, "GET", "/audit", Value::Null).await.refused(403, "forbidden");
    api.grant("user:bob", &["core.audit.read"], "server:s1").await;
    api.by(&bob, "GET", "/audit", Value::Null).await.refused(403, "forbidden");
    api.by(&bob, "GET", "/audit?object=server:s2", Value::Null).await.refused(404, "not_found");
    let all = api.by(&bob, "GET", "/audit?object=server:s1", Value::Null).await.ok(200).body;
    assert_eq!(types(&all), ["grant.issued", "grant.issued", "object.created"]);
    assert_eq!(all["items"][0]["object"]["path"], json!([null]));
    let created = &all["items"][2]["new"];
    assert_eq!((created.get("parent"), created.get("parent_name")), (None, None));
    let response = read(&api, "?object=server:s1&type=object.created").await;
    assert_eq!(response["items"][0]["new"]["parent_name"], "Europe");
    let id = all["items"][0]["object"]["id"].as_str().unwrap().to_owned();
    api.admin("DELETE", "/objects/server/s1", Value::Null).await.ok(204);
    let gone = format!("/audit?object=server:{id}");
    api.by(&bob, "GET", &gone, Value::Null).await.refused(403, "forbidden");
}

#[tokio::test]
async fn auditor_of_one_object_can_not_search_for_hidden_folders() {
    let api = Api::populated().await;
    let bob = api.user("bob").await;
    api.grant("user:bob", &["core.audit.read"], "server:s1").await;
    api.admin("POST", "/objects/server/s1/move", json!({"parent": null})).await.ok(200);
    let moved = read(&api, "?object=server:s1&q=europe&type=object.moved").await;
    assert_eq!(moved["items"][0]["old"]["parent_name"], "Europe");
    let shown = api.by(&bob, "GET", "/audit?object=server:s1&type=object.moved", Value::Null).await.ok(200);
    assert_eq!(types(&shown.body), ["object.moved"]);
    assert!(!shown.text.contains("Europe"), "{}", shown.text);
    for guess in ["europe", "asia"] {
        let path = format!("/audit?object=server:s1&q={guess}");
        let response = api.by(&bob, "GET", &path, Value::Null).await.refused(403, "forbidden").body;
        assert_eq!((&response["field"], &response["missing"]), (&json!("q"), &json!(["core.audit.read"])));
    }
    api.grant("user:bob", &["core.audit.read"], "global").await;
    let found = api.by(&bob, "GET", "/audit?object=server:s1&q=europe", Value::Null).await.ok(200).body;
    assert_eq!(types(&found), ["object.moved"]);
}

#[tokio::test]
async fn unknown_user_or_future_range_is_refused_with_detail() {
    let api = Api::populated().await;
    let bob = api.user("bob").await;
    for (query, field, detail) in [
        ("actor=nobdy", "actor", "no user `nobdy`, or you can't see it"),
        ("actor=user:nobdy", "actor", "no user `nobdy`, or you can't see it"),
        ("subject=user:nobdy", "subject", "no user `nobdy`, or you can't see it"),
        ("subject=group:crw", "subject", "no group `crw`, or you can't see it"),
    ] {
        let response =
            api.admin("GET", &format!("/audit?{query}"), Value::Null).await.refused(404, "not_found");
        assert_eq!(
            (&response.body["field"], &response.body["detail"]),
            (&json!(field), &json!(detail)),
            "{query}"
        );
    }
    let head = api.head();
    let beyond = format!("from={}", api.head().get() + 1);
    for query in
        [beyond.as_str(), "from=2999-01-01T00:00:00Z", "from=9999999999999999999&to=1999-01-01T00:00:00Z"]
    {
        let response =
            api.admin("GET", &format!("/audit?{query}"), Value::Null).await.refused(422, "beyond_head");
        assert_eq!(response.body["field"], "from", "{query}");
        assert!(response.text.contains(&format!("at offset {head}")), "{}", response.text);
    }
    for query in ["from=2&to=1", "from=2026-01-02T00:00:00Z&to=2026-01-01T00:00:00Z"] {
        let response =
            api.admin("GET", &format!("/audit?{query}"), Value::Null).await.refused(422, "invalid_range");
        assert_eq!(response.body["field"], "from", "{query}");
    }
    // An auditor of one object may not learn which users exist.
    api.grant("user:bob", &["core.audit.read"], "server:s1").await;
    for query in ["actor=nobdy", "actor=ada-s-cat", "subject=user:nobdy", "subject=group:crw"] {
        let path = format!("/audit?object=server:s1&{query}");
        assert_eq!(api.by(&bob, "GET", &path, Value::Null).await.ok(200).body["items"], json!([]), "{query}");
    }
}

#[tokio::test]
async fn invalid_filter_is_refused() {
    let api = Api::populated().await;
    let long = format!("q={}", "x".repeat(201));
    for (query, field) in [
        ("type=nothing", "type"),
        ("type=grant.", "type"),
        ("from=yesterday", "from"),
        ("to=-1", "to"),
        ("subject=bob", "subject"),
        ("subject=role:viewer", "subject"),
        ("actor=module:No+Name", "actor"),
        ("q=", "q"),
        (&long, "q"),
    ] {
        let reply = api.admin("GET", &format!("/audit?{query}"), Value::Null).await;
        assert_eq!(reply.refused(400, "invalid_parameter").body["field"], field, "{query}");
    }
    api.admin("GET", "/audit?object=server:none", Value::Null).await.refused(404, "not_found");
}

#[tokio::test]
async fn search_finds_changes_about_and_by_a_user_but_not_their_address() {
    let api = Api::populated().await;
    api.user("zoe7").await;
    let profile = json!({"display_name": "Zoë Müller", "email": "hidden@example.org"});
    api.admin("PATCH", "/users/zoe7", profile).await.ok(200);
    let group = json!({"slug": "fans", "name": "Fans of Müller"});
    api.admin("POST", "/groups", group).await.ok(201);
    api.admin("PUT", "/groups/fans/members/zoe7", Value::Null).await.ok(204);
    api.admin("POST", "/users/zoe7/suspend", Value::Null).await.ok(200);
    let about = offsets(&read(&api, "?subject=user:zoe7").await);
    for text in ["ZOE7", "zoe+mull"] {
        assert_eq!(offsets(&read(&api, &format!("?q={text}")).await), about, "{text}");
    }
    let both = read(&api, "?q=muller&type=group").await;
    assert_eq!(types(&both), ["group.member_added", "group.created"]);
    assert_eq!(all_pages(&api, "q=muller").await.len(), about.len() + 1);
    assert_eq!(types(&read(&api, "?q=ada&type=user.suspended").await), ["user.suspended"]);
    assert_eq!(read(&api, "?q=hidden").await["items"], json!([]));
}

/// Returns the offsets of all entries, read two at a time.
async fn all_pages(api: &Api, query: &str) -> Vec<u64> {
    let mut seen = Vec::new();
    let mut cursor = String::new();
    loop {
        let body = read(api, &format!("?{query}&limit=2{cursor}")).await;
        seen.extend(offsets(&body));
        let Some(next) = body["next"].as_str() else { return seen };
        cursor = format!("&cursor={next}");
    }
}

#[tokio::test]
async fn inherited_history_has_what_reached_the_object_while_it_applied() {
    let api = Api::populated().await;
    let bob = api.user("bob").await;
    api.admin("POST", "/objects", json!({"type": "folder", "name": "Asia", "external_id": "asia"}))
        .await
        .ok(201);
    api.admin("POST", "/groups", json!({"slug": "crew"})).await.ok(201);
    let role = json!({"slug": "fixer", "scope": "both", "permissions": ["minecraft.server.read"]});
    api.admin("POST", "/roles", role).await.ok(201);
    let id = api.admin("GET", "/objects/server/s1", Value::Null).await.ok(200).body["id"].take();
    let from = api.head().get() + 1;
    let grant =
        |on: &str, to: &str| json!({"subject": "group:crew", "role": "fixer", "scope": on, "affects": to});
    let direct =
        |key: &str, scope: &str| json!({"subject": "user:bob", "permissions": [key], "scope": scope});
    let member = "/groups/crew/members/bob";
    let restart = "minecraft.server.restart";
    let mut expected = Vec::new();
    for (reaches, method, path, body) in [
        (false, "PUT", member, Value::Null),
        (false, "POST", "/grants", grant("folder:eu", "self_only")),
        (false, "POST", "/grants", direct(restart, "folder:asia")),
        (true, "POST", "/grants", grant("folder:eu", "children_only")),
        (true, "DELETE", member, Value::Null),
        (true, "PATCH", "/roles/fixer", json!({"permissions": [restart]})),
        (false, "PATCH", "/objects/folder/eu", json!({"name": "EU"})),
        (true, "POST", "/objects/server/s1/move", json!({"parent": "folder:asia"})),
        (false, "PUT", member, Value::Null),
        (false, "POST", "/grants", direct(restart, "folder:eu")),
        (true, "POST", "/objects/folder/asia/move", json!({"parent": "folder:eu"})),
        (true, "POST", "/grants", direct(restart, "global")),
        (true, "POST", "/objects/server/s1/inheritance", json!({"inherits": false})),
        (false, "DELETE", member, Value::Null),
        (true, "POST", "/grants", direct("core.audit.read", "server:s1")),
    ] {
        let reply = api.admin(method, path, body).await;
        assert!(reply.status < 300, "{method} {path}: {}", reply.text);
        expected.extend(reaches.then(|| api.head().get()));
    }
    expected.reverse();
    let query = format!("object=server:{}&inherited=true&from={from}", id.as_str().unwrap());
    assert_eq!(all_pages(&api, &query).await, expected);
    let refused =
        api.by(&bob, "GET", &format!("/audit?{query}"), Value::Null).await.refused(403, "forbidden");
    assert_eq!(refused.body["field"], "inherited");
    api.admin("GET", "/audit?inherited=true", Value::Null).await.refused(400, "invalid_parameter");
    let to = api.head();
    api.admin("DELETE", "/objects/server/s1", Value::Null).await.ok(204);
    assert_eq!(all_pages(&api, &format!("{query}&to={to}")).await, expected);
}

/// Makes a change, and returns the offset of its last event.
async fn change(api: &Api, method: &str, path: &str, body: Value) -> u64 {
    let reply = api.admin(method, path, body).await;
    assert!(reply.status < 300, "{method} {path}: {}", reply.text);
    api.head().get()
}

/// Turns inheritance off for `server:s1`, and returns the query for its inherited history from now on.
async fn seal_server(api: &Api) -> String {
    api.user_without_token("bob").await;
    change(api, "POST", "/groups", json!({"slug": "crew"})).await;
    let sealed = change(api, "POST", "/objects/server/s1/inheritance", json!({"inherits": false})).await;
    format!("object=server:s1&inherited=true&from={}", sealed + 1)
}

#[tokio::test]
async fn later_edit_of_a_role_removes_nothing_from_the_inherited_history() {
    let api = Api::populated().await;
    let query = seal_server(&api).await;
    let member = "/groups/crew/members/bob";
    change(
        &api,
        "POST",
        "/roles",
        json!({"slug": "wide", "scope": "global", "permissions": ["minecraft.*"]}),
    )
    .await;
    let granted =
        change(&api, "POST", "/grants", json!({"subject": "group:crew", "role": "wide", "scope": "global"}))
            .await;
    let joined = change(&api, "PUT", member, Value::Null).await;
    let left = change(&api, "DELETE", member, Value::Null).await;
    assert_eq!(all_pages(&api, &query).await, [left, joined, granted]);

    let narrowed =
        change(&api, "PATCH", "/roles/wide", json!({"permissions": ["minecraft.server.read"]})).await;
    change(&api, "PUT", member, Value::Null).await;

    assert_eq!(all_pages(&api, &query).await, [narrowed, left, joined, granted]);
}

#[tokio::test]
async fn inherited_history_has_ceilings_and_their_groups_even_without_inheritance() {
    let api = Api::populated().await;
    let query = seal_server(&api).await;
    let member = "/groups/crew/members/bob";
    change(&api, "POST", "/objects", json!({"type": "folder", "name": "Top", "external_id": "top"})).await;
    change(&api, "POST", "/objects/folder/eu/move", json!({"parent": "folder:top"})).await;
    let terms = json!({"slug": "only-crew", "scope": "folder:top", "excepts": ["crew"]});
    let ceiling = api.admin("POST", "/ceilings", terms).await.body;
    let mut expected = vec![
        api.head().get(),
        change(&api, "PUT", member, Value::Null).await,
        change(&api, "DELETE", member, Value::Null).await,
        change(&api, "POST", "/objects/folder/eu/move", json!({"parent": null})).await,
        change(&api, "POST", "/objects/folder/eu/move", json!({"parent": "folder:top"})).await,
        change(&api, "DELETE", &format!("/ceilings/{}", ceiling["id"].as_str().unwrap()), Value::Null).await,
    ];
    change(&api, "PUT", member, Value::Null).await;

    expected.reverse();
    assert_eq!(all_pages(&api, &query).await, expected);
}

#[tokio::test]
#[ignore = "writes 102,000 events: make test SUITE=slow"]
async fn inherited_history_works_after_51_000_platform_wide_grants() {
    let api = Api::populated().await;
    let query = seal_server(&api).await;
    let keys = ["minecraft.server.read"];
    api.grant("group:crew", &keys, "server:s1").await;
    let mut expected = vec![api.head().get()];
    let grant = |year| {
        let end = format!("{year}-01-01T00:00:00Z");
        json!({"subject": "user:bob", "permissions": keys, "scope": "global", "expires_at": end})
    };
    for round in 0..510 {
        change(&api, "POST", "/grants/batch", json!({"issue": Vec::from_iter((2_100..2_200).map(grant))}))
            .await;
        let bob = charter_events::Subject::User(api.id_of("bob"));
        let issued: Vec<_> = api.control.policy().grants_of(bob).map(|grant| grant.id).collect();
        change(&api, "POST", "/grants/batch", json!({"revoke": issued})).await;
        if round % 127 == 0 {
            let method = if round % 2 == 0 { "PUT" } else { "DELETE" };
            expected.insert(0, change(&api, method, "/groups/crew/members/bob", Value::Null).await);
        }
    }
    while api.admin("GET", "/audit?limit=1", Value::Null).await.body["code"] == "tables_behind" {}

    assert_eq!(all_pages(&api, &query).await, expected);
    let inheriting = read(&api, "?object=server:s2&inherited=true&limit=1").await;
    assert_eq!(offsets(&inheriting), [api.head().get()]);
}

#[tokio::test]
async fn undo_is_offered_where_its_preview_succeeds() {
    let api = Api::populated().await;
    let auditor = api.user("auditor").await;
    api.user_without_token("bob").await;
    // The auditor could give this up, which is not worth offering.
    api.grant("user:auditor", &["core.audit.read"], "global").await;
    let from = api.head().get() + 1;
    let revoked = api.grant("user:bob", &["minecraft.server.read"], "server:s1").await;
    api.grant("user:bob", &["minecraft.server.read"], "server:s2").await;
    for (method, path, body) in [
        ("DELETE", format!("/grants/{revoked}").as_str(), Value::Null),
        ("POST", "/groups", json!({"slug": "crew"})),
        ("PUT", "/groups/crew/members/bob", Value::Null),
        ("PUT", "/groups/crew/members/ada", Value::Null),
        ("DELETE", "/groups/crew/members/bob", Value::Null),
        (
            "POST",
            "/roles",
            json!({"slug": "fixer", "scope": "both", "permissions": ["minecraft.server.read"]}),
        ),
        ("PATCH", "/roles/fixer", json!({"permissions": ["minecraft.server.restart"]})),
        ("PATCH", "/objects/server/s1", json!({"name": "First"})),
        ("PATCH", "/objects/server/s1", json!({"name": "Lobby"})),
        ("POST", "/objects/server/s1/move", json!({"parent": null})),
        ("POST", "/objects", json!({"type": "folder", "name": "Asia"})),
        ("DELETE", "/objects/server/s2", Value::Null),
        ("POST", "/users", json!({"username": "carol"})),
        ("POST", "/users/carol/suspend", Value::Null),
    ] {
        let reply = api.admin(method, path, body).await;
        assert!(reply.status < 300, "{method} {path}: {}", reply.text);
    }
    for (caller, offers) in [(&api.admin, 8), (&auditor, 0)] {
        let page = api.by(caller, "GET", &format!("/audit?from={from}"), Value::Null).await.ok(200).body;
        let entries = page["items"].as_array().unwrap();
        for entry in entries {
            let of_command = |other: &&Value| other["command_id"] == entry["command_id"];
            let is_offered = entries.iter().filter(of_command).any(|other| other["undoable"] == true);
            let undo = json!({"method": "POST", "path": "/api/v1/history/undo", "body": {"offset": entry["offset"]}});
            let preview = api.by(caller, "POST", "/commands/preview", undo).await;
            assert_eq!(is_offered, preview.status == 200, "{entry}: {}", preview.text);
        }
        assert_eq!(entries.iter().filter(|entry| entry["undoable"] == true).count(), offers);
    }
}

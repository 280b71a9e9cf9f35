//! The map of access. On random installations its cells equal checks, and it names only whom "who can" names.

use crate::{
    authzen_agreement::{KEYS, RandomInstallation, USERS},
    support::Api,
};
use charter_testkit::short_or_full;
use serde_json::{Value, json};
use std::collections::BTreeSet;

const RESTART: &str = "minecraft.server.restart";

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn object_of(row: &Value) -> Value {
    let object = &row["scope"]["object"];
    let reference = object["type"].as_str().zip(object["id"].as_str());
    reference.map_or(Value::Null, |(object_type, id)| format!("{object_type}:{id}").into())
}

fn name_of(column: &Value) -> String {
    let subject = &column["subject"];
    subject["user"]["username"].as_str().or(subject["group"]["slug"].as_str()).unwrap().to_owned()
}

/// Returns the cell of the column with this name, or null.
fn cell<'a>(map: &Value, row: &'a Value, name: &str) -> &'a Value {
    let column = list(&map["columns"]).iter().position(|column| name_of(column) == name);
    list(&row["cells"])
        .iter()
        .find(|cell| cell["column"].as_u64() == column.map(|at| at as u64))
        .unwrap_or(&Value::Null)
}

fn counts(cell: &Value) -> [u64; 2] {
    ["allowed", "denied"].map(|member| cell["access"][member].as_u64().unwrap_or_default())
}

fn row<'a>(map: &'a Value, name: &str) -> &'a Value {
    list(&map["rows"]).iter().find(|row| row["scope"]["object"]["name"] == name).unwrap()
}

fn row_names(map: &Value) -> Vec<&str> {
    list(&map["rows"])
        .iter()
        .map(|row| row["scope"]["object"]["name"].as_str().unwrap_or("Platform"))
        .collect()
}

#[tokio::test]
async fn cells_equal_checks() {
    let mut totals = [0; 2];
    for seed in 0..short_or_full(5, 10) {
        let api = &RandomInstallation::new(seed).await.api;
        let mut subjects: Vec<_> =
            USERS.iter().map(|user| (format!("user:{user}"), (*user).to_owned())).collect();
        for group in ["g0", "g1"] {
            // A service is in no built-in group, so it is a member of this one alone.
            let member = format!("only-{group}");
            api.admin("POST", "/users", json!({"username": member, "kind": "service"})).await.ok(201);
            api.admin("PUT", &format!("/groups/{group}/members/{member}"), Value::Null).await.ok(204);
            subjects.push((format!("group:{group}"), member));
        }
        for ((subject, user), key) in
            subjects.iter().flat_map(|it| [None, Some(KEYS[0].0)].map(|key| (it, key)))
        {
            let map =
                api.admin("POST", "/map", json!({"subject": subject, "permission": key})).await.ok(200).body;
            assert_eq!(list(&map["rows"]).len(), 4);
            for row in list(&map["rows"]) {
                let all = api
                    .admin("POST", "/effective", json!({"user": user, "object": object_of(row)}))
                    .await
                    .ok(200);
                let is_asked =
                    |it: &&Value| key.map_or(it["does_not_apply"] != true, |key| it["permission"] == key);
                let count = |state| {
                    list(&all.body["permissions"])
                        .iter()
                        .filter(is_asked)
                        .filter(|it| it["state"] == state)
                        .count() as u64
                };
                let shown = counts(cell(&map, row, subject.split_once(':').unwrap().1));
                assert_eq!(
                    shown,
                    [count("allowed"), count("denied")],
                    "seed {seed}: {subject} {key:?} in {row}"
                );
                totals = [totals[0] + shown[0], totals[1] + shown[1]];
            }
        }
    }
    assert!(totals.iter().all(|total| *total > short_or_full(4, 10)), "{totals:?}");
}

/// Returns the users and groups that "who can" names as allowed, and the users that it names as denied.
fn named_by(who: &Value) -> [BTreeSet<String>; 2] {
    let user = |it: &Value| it["user"]["username"].as_str().unwrap().to_owned();
    let groups = list(&who["users"]).iter().flat_map(|it| list(&it["through"]));
    let groups = groups.map(|group| group["slug"].as_str().unwrap().to_owned());
    [
        list(&who["users"]).iter().map(user).chain(groups).collect(),
        list(&who["details"]["denied"]).iter().map(user).collect(),
    ]
}

#[tokio::test]
async fn map_shows_a_caller_only_what_who_can_shows() {
    let mut shown = 0;
    for seed in 0..short_or_full(5, 10) {
        let api = &RandomInstallation::new(seed).await.api;
        let reader = api.user("reader").await;
        let scope = ["global", "folder:top", "shelf:inner"][seed as usize % 3];
        api.grant("user:reader", &["core.decision.read"], scope).await;
        for (key, _) in KEYS {
            let map = api.by(&reader, "POST", "/map", json!({"permission": key})).await.ok(200).body;
            assert!(
                list(&map["grants"]).iter().all(|grant| grant["subject"]["user"]["username"] == "reader")
            );
            let mut named = BTreeSet::new();
            for row in list(&map["rows"]) {
                let question = json!({"permission": key, "object": object_of(row)});
                let who = api.by(&reader, "POST", "/who-can?details=true", question).await.ok(200).body;
                assert_eq!(row["users"], who["details"]["total"], "seed {seed}: {key} in {row}");
                let [allowed, denied] = named_by(&who);
                for name in list(&map["columns"]).iter().map(name_of) {
                    let [allows, denies] = counts(cell(&map, row, &name));
                    assert!(allows == 0 || allowed.contains(&name), "seed {seed}: {name} has {key} in {row}");
                    assert!(
                        denies == 0 || denied.contains(&name),
                        "seed {seed}: {name} is denied {key} in {row}"
                    );
                    shown += allows;
                }
                named.extend(allowed.into_iter().chain(denied));
            }
            assert!(
                list(&map["columns"]).iter().all(|column| named.contains(&name_of(column))),
                "seed {seed}: {map}"
            );
        }
    }
    assert!(shown > short_or_full(15, 40), "{shown}");
}

/// Europe has Production and Staging, and Production has Lobbies. The crew restarts servers in Production.
async fn with_tree() -> Api {
    let api = Api::populated().await;
    for (name, parent) in [("Staging", "eu"), ("Production", "eu"), ("Lobbies", "Production")] {
        let folder = json!({"type": "folder", "name": name, "external_id": name, "parent": format!("folder:{parent}")});
        api.admin("POST", "/objects", folder).await.ok(201);
    }
    api.user("noor").await;
    api.admin("POST", "/groups", json!({"slug": "crew"})).await.ok(201);
    api.admin("PUT", "/groups/crew/members/noor", Value::Null).await.ok(204);
    api.grant("group:crew", &[RESTART], "folder:Production").await;
    api
}

#[tokio::test]
async fn map_has_what_is_set_inherited_temporary_further_in_and_can_be_asked_for() {
    let api = with_tree().await;
    let past = api.head();
    let end = "2099-01-01T00:00:00Z";
    let timed = json!({"subject": "group:crew", "permissions": [RESTART], "scope": "folder:Staging", "expires_at": end});
    api.admin("POST", "/grants", timed).await.ok(201);
    api.admin("POST", "/roles", json!({"slug": "all", "scope": "object", "permissions": ["minecraft.*"]}))
        .await
        .ok(201);
    let eligibility = json!({"subject": "group:crew", "role": "all", "scope": "folder:Production", "rules": {"approvals": 0}});
    api.admin("POST", "/eligibilities", eligibility).await.ok(200);

    let map = api.admin("POST", "/map", json!({})).await.ok(200).body;

    assert_eq!(row_names(&map), ["Platform", "Europe", "Production", "Lobbies", "Staging"]);
    assert_eq!(
        (&map["gaps"], &map["rows"][0]["objects"], &row(&map, "Europe")["objects"]),
        (&json!([]), &json!(6), &json!(4))
    );
    let crew = |name| cell(&map, row(&map, name), "crew");
    assert_eq!(
        (&crew("Production")["access"]["allowed_here"], &crew("Production")["can_ask"]),
        (&json!(true), &json!("here"))
    );
    assert_eq!(
        (&crew("Lobbies")["access"]["allowed_here"], &crew("Lobbies")["can_ask"]),
        (&Value::Null, &json!("inherited"))
    );
    assert_eq!((counts(crew("Lobbies")), &crew("Staging")["access"]["until"]), ([1, 0], &json!(end)));

    let folded = api.admin("POST", "/map", json!({"depth": 1})).await.ok(200).body;
    assert_eq!(cell(&folded, row(&folded, "Europe"), "crew")["allows_inside"], 2);
    let earlier = api
        .admin("POST", &format!("/map?as_of={past}"), json!({"root": "folder:Staging"}))
        .await
        .ok(200)
        .body;
    assert_eq!(
        (row_names(&earlier), cell(&earlier, row(&earlier, "Staging"), "crew")),
        (vec!["Staging"], &Value::Null)
    );
    let activity = api.admin("GET", "/history/activity", Value::Null).await.ok(200).body;
    let events: u64 =
        list(&activity["periods"]).iter().map(|period| period["events"].as_u64().unwrap()).sum();
    assert_eq!(events, api.head().get());
}

#[tokio::test]
async fn preview_has_the_cells_that_change_and_no_member_of_a_hidden_group() {
    let api = with_tree().await;
    let preview = async |secret: &str, path: &str, body: Value| {
        let change = json!({"method": "POST", "path": format!("/api/v1{path}"), "body": body, "map": true});
        api.by(secret, "POST", "/commands/preview", change).await.ok(200).body["map"].clone()
    };
    let moved =
        preview(&api.admin, "/objects/folder/Lobbies/move", json!({"parent": "folder:Staging"})).await;
    assert_eq!(row_names(&moved), ["Platform", "Europe", "Staging", "Lobbies"]);
    let change = &cell(&moved, row(&moved, "Lobbies"), "crew")["change"];
    assert_eq!(
        (&change["lost"], &change["before"]["allowed"], &moved["column_count"]),
        (&json!(1), &json!(1), &json!(1))
    );

    let olga = api.user("olga").await;
    api.admin("POST", "/objects/folder/Staging/transfer", json!({"owner": "olga"})).await.ok(200);
    api.grant("user:noor", &["core.folder.read"], "folder:Staging").await;
    let shared = preview(
        &olga,
        "/grants",
        json!({"subject": "group:crew", "permissions": [RESTART], "scope": "folder:Staging"}),
    )
    .await;
    assert_eq!(
        (row_names(&shared), list(&shared["columns"]).iter().map(name_of).collect()),
        (vec!["Staging"], vec!["crew".to_owned()])
    );
}

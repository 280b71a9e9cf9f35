//! A list holds exactly the resources that its caller may read one by one.

use crate::support::{Api, Reply, access_table};
use charter_control::Config;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Returns each list route with the route of a single row, and whether the list can be sorted. The pairs come from the
/// access table, so that new routes are tested too.
fn pairs() -> Vec<(&'static str, &'static str, bool)> {
    let reads = || access_table().iter().filter(|row| row.method == "GET");
    let is_row_route = |list: &str, one: &str| {
        let rest = one.strip_prefix(list).and_then(|rest| rest.strip_prefix('/'));
        rest.is_some_and(|rest| rest.split('/').all(|part| part.starts_with('{') && !part.starts_with("{*")))
    };
    reads()
        .flat_map(|list| {
            let ones = reads().filter(move |one| is_row_route(list.path, one.path));
            ones.map(|one| (list.path, one.path, list.accepts("sort")))
        })
        .collect()
}

/// Returns the path of a single row.
fn row_path(one: &str, row: &Value) -> String {
    let text = |name: &str| row[name].as_str().unwrap_or_default().to_owned();
    one.replace("{tenant}/{app}", id(row))
        .replace("{type}", &text("type"))
        .replace("{id}", id(row))
        .replace("{name}", id(row))
}

/// A module and an app have only their name.
fn id(row: &Value) -> &str {
    row.get("id").unwrap_or(&row["name"]).as_str().unwrap()
}

/// Returns the rows of all pages of a list, or `None` if the list is refused.
async fn read_list(api: &Api, secret: &str, path: &str) -> Option<Vec<Value>> {
    let separator = if path.contains('?') { "&" } else { "?" };
    if path.starts_with("/scim") {
        let reply = api.by(secret, "GET", path, Value::Null).await;
        let found = rows(&reply, "Resources")?;
        let total = reply.body["totalResults"].as_u64().unwrap() as usize;
        assert_eq!(found.len(), total, "{path}: the total is the number of rows: {}", reply.text);
        return Some(found);
    }
    if path.starts_with("/api/v1/operations")
        || ["/api/v1/modules", "/api/v1/agents", "/api/v1/integrations"].contains(&path)
    {
        return rows(&api.by(secret, "GET", path, Value::Null).await, "items");
    }
    let mut found = Vec::new();
    let mut cursor = String::new();
    loop {
        let page = format!("{path}{separator}limit=3{cursor}");
        let reply = api.by(secret, "GET", &page, Value::Null).await;
        let page = rows(&reply, "items")?;
        found.extend(page);
        match reply.body["next"].as_str() {
            Some(next) => cursor = format!("&cursor={next}"),
            None => return Some(found),
        }
    }
}

fn rows(reply: &Reply, member: &str) -> Option<Vec<Value>> {
    assert!([200, 403].contains(&reply.status), "{}", reply.text);
    (reply.status == 200).then(|| reply.body[member].as_array().unwrap().clone())
}

/// Permission keys, and the scope they are granted on.
type GrantSpec = (&'static [&'static str], &'static str);

const PLATFORM_READS: &[&str] = &[
    "core.role.read",
    "core.projection.read",
    "core.module.read",
    "core.escalation.read",
    "core.agent.read",
    "core.app.read",
];

/// Returns an installation with resources of every kind, and its callers by description. Each has a few permissions on
/// some scopes, or a token with limited permissions.
async fn fixture() -> (Api, Vec<(&'static str, String)>) {
    let api = with_rows_in_every_list().await;
    let mut callers = vec![("the administrator", api.admin.clone())];
    let grants: [(&str, &[GrantSpec]); 8] = [
        ("nobody", &[]),
        (
            "reads grants on one object and has some on others",
            &[
                (&["core.grant.read"], "server:s1"),
                (&["minecraft.server.restart"], "server:s2"),
                (&["core.user.read"], "global"),
            ],
        ),
        (
            "manages grants in a folder and reads those on an object",
            &[(&["core.grant.manage"], "folder:eu"), (&["core.grant.read"], "server:s2")],
        ),
        (
            "evaluates others on one object and reads another",
            &[(&["core.decision.read"], "server:s1"), (&["minecraft.server.read"], "server:s2")],
        ),
        (
            "evaluates others everywhere, and reads one app",
            &[(&["core.decision.read"], "global"), (&["core.app.read"], "core-app:acme/b")],
        ),
        ("reads users and groups", &[(&["core.user.read", "core.group.read"], "global")]),
        (
            "reads roles, projections and folders",
            &[(PLATFORM_READS, "global"), (&["core.folder.read"], "folder:eu")],
        ),
        (
            "manages users and groups and reads neither",
            &[(&["core.user.edit", "core.group.manage", "core.user.delete"], "global")],
        ),
    ];
    for (number, (description, grants)) in grants.into_iter().enumerate() {
        let name = format!("u{number}");
        let secret = api.user(&name).await;
        for (keys, scope) in grants {
            api.grant(&format!("user:{name}"), keys, scope).await;
        }
        callers.push((description, secret));
    }
    let denied = json!({"subject": "user:u4", "permissions": ["core.decision.read"], "scope": "server:s3",
                        "effect": "deny"});
    api.admin("POST", "/grants", denied).await.ok(201);
    for permissions in
        [&["core.grant.read", "core.user.read"][..], &["minecraft.server.read", "core.group.read"]]
    {
        callers.push((
            "an administrator with a limited token",
            api.token(api.id_of("ada"), Some(permissions)).await,
        ));
    }
    api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    api.admin("PUT", "/groups/ops/members/u1", Value::Null).await.ok(204);
    api.grant("group:ops", &["minecraft.server.restart"], "server:s2").await;
    for ((_, secret), object) in callers[1..].iter().zip(["server:s1", "server:s2", "server:ghost"]) {
        let wanted = json!({"object": object, "permissions": ["minecraft.server.restart"]});
        api.by(secret, "POST", "/access-requests", wanted).await.ok(201);
    }
    api.admin("POST", "/users/u5/suspend", Value::Null).await.ok(200);
    api.admin("POST", "/users/u5/reactivate", Value::Null).await.ok(200);
    api.user_without_token("gone").await;
    api.admin("POST", "/users/gone/schedule-deletion", json!({})).await.ok(200);
    api.user_without_token("stopped").await;
    api.admin("POST", "/users/stopped/suspend", Value::Null).await.ok(200);
    api.admin("POST", "/projections/directory/rebuild", json!({"switch": true})).await.ok(202);
    (api, callers)
}

#[tokio::test]
async fn list_holds_exactly_the_rows_its_caller_may_read() {
    let (api, callers) = fixture().await;
    crate::access_reviews::start(&api, "global").await;
    crate::ceilings::create_unused(&api, 0).await;
    let known = pairs();
    for list in ["users", "roles", "groups", "objects", "grants", "operations"] {
        assert!(
            known.iter().any(|(path, ..)| *path == format!("/api/v1/{list}")),
            "{list} has a route for a single row"
        );
    }
    let mut shown = 0;
    let mut hidden = 0;
    for (list, one, sorts) in known {
        let all = read_list(&api, &api.admin, list).await.unwrap();
        assert!(!all.is_empty(), "{list} has rows");
        for (caller, secret) in &callers {
            let mut expected = BTreeSet::new();
            for row in &all {
                let reply = api.by(secret, "GET", &row_path(one, row), Value::Null).await;
                assert!([200, 403, 404].contains(&reply.status), "{caller} {one}: {}", reply.text);
                if reply.status == 200 {
                    let single = reply.body.get("recorded").unwrap_or(&reply.body);
                    assert_eq!(single["id"], row["id"], "{caller} {one}");
                    expected.insert(id(row).to_owned());
                }
            }
            shown += expected.len();
            hidden += all.len() - expected.len();
            let mut paths = vec![list.to_owned()];
            if sorts {
                paths.push(format!("{list}?sort=created"));
            }
            for path in paths {
                let rows = read_list(&api, secret, &path).await.unwrap_or_default();
                let ids: Vec<&str> = rows.iter().map(id).collect();
                let set: BTreeSet<String> = ids.iter().map(|id| (*id).to_owned()).collect();
                assert_eq!(set, expected, "{path} for {caller}");
                assert_eq!(ids.len(), set.len(), "{path} for {caller}: no row twice");
            }
        }
    }
    assert!(shown > 100 && hidden > 100, "too few cases: {shown} shown, {hidden} hidden");
}

#[tokio::test]
async fn own_grants_are_listed_without_permission_to_read_grants() {
    let (api, callers) = fixture().await;
    let (_, secret) = &callers[2];
    let own = api.by(secret, "GET", "/grants?subject=user:u1", Value::Null).await.ok(200);
    let permissions: BTreeSet<String> = own.body["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|grant| grant["permissions"][0].to_string())
        .collect();
    assert_eq!(permissions.len(), 3, "{}", own.text);
    let owner_grants = api.by(secret, "GET", "/grants?role=owner", Value::Null).await.ok(200);
    assert_eq!(
        owner_grants.ids("items").len(),
        1,
        "the grant of the owner on one object: {}",
        owner_grants.text
    );
}

async fn with_rows_in_every_list() -> Api {
    let api = Api::populated_with(Config::default().with(|config| config.decision_log.days = 1)).await;
    crate::decision_log::record_one(&api).await;
    crate::modules::register(&api).await;
    for name in ["one", "two", "three"] {
        crate::escalations::make_eligible(&api, name, ["ada", "ada"], json!({"approvals": 0})).await;
        api.admin("POST", "/escalations", json!({"role": name, "seconds": 600, "reason": "a test"}))
            .await
            .ok(201);
    }
    crate::agents::enroll(&api, "eu-1").await;
    crate::integrations::create_empty(&api, "idle-app").await;
    for name in ["acme/a", "acme/b", "acme/c", "other/a"] {
        crate::apps::deploy_twice(&api, name).await;
    }
    let own = json!({"type": "server", "name": "Three", "external_id": "s3", "parent": "folder:eu"});
    api.admin("POST", "/objects", own).await.ok(201);
    api
}

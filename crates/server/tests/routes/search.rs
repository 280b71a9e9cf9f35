//! Lists with search, order and filters: `q`, `sort` and others.

use crate::support::{Api, PASSWORD};
use charter_commands::EraseUser;
use charter_control::{Clock, Config, Request, RequestMeta, SystemClock, TablesError};
use charter_events::{Timestamp, Via};
use charter_policy::Caller;
use charter_store::{Filter, Query, SecretWrite};
use charter_tables::{DIRECTORY, Row, Value as Cell};
use serde_json::{Value, json};
use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

/// Reads all pages of a list, with `limit` rows each, and returns one member of each row.
async fn read_all_pages(api: &Api, secret: &str, path: &str, limit: usize, member: &str) -> Vec<String> {
    let mut found = Vec::new();
    let mut cursor = String::new();
    loop {
        let page = format!("{path}&limit={limit}{cursor}");
        let page = api.by(secret, "GET", &page, Value::Null).await.ok(200);
        found.extend(page.texts("items", member));
        match page.body["next"].as_str() {
            Some(next) => cursor = format!("&cursor={next}"),
            None => return found,
        }
    }
}

async fn create_groups(api: &Api) {
    for (slug, name) in [("ops", "Night shift"), ("dev", "äpfel"), ("qa", "Apples"), ("all", "everybody")] {
        api.admin("POST", "/groups", json!({"slug": slug, "name": name})).await.ok(201);
    }
}

#[tokio::test]
async fn groups_are_sorted_in_every_order_across_pages() {
    let api = Api::new().await;
    create_groups(&api).await;
    api.admin("PATCH", "/groups/ops", json!({"name": "Day shift"})).await.ok(200);
    for (sort, expected) in [
        ("name", ["dev", "qa", "ops", "all"]),
        ("-name", ["all", "ops", "qa", "dev"]),
        ("slug", ["all", "dev", "ops", "qa"]),
        ("created", ["ops", "dev", "qa", "all"]),
        ("-created", ["all", "qa", "dev", "ops"]),
        ("changed", ["dev", "qa", "all", "ops"]),
    ] {
        for limit in [1, 3, 100] {
            let found =
                read_all_pages(&api, &api.admin, &format!("/groups?sort={sort}"), limit, "slug").await;
            assert_eq!(found, expected, "{sort}, {limit} a page");
        }
    }
}

#[tokio::test]
async fn search_finds_slugs_and_names_of_groups_just_created() {
    let api = Api::new().await;
    create_groups(&api).await;
    for (text, expected) in [
        ("SHIFT", &["ops"][..]),
        ("%C3%84PF", &["dev"]),
        ("a", &["dev", "qa", "all"]),
        ("ap", &["dev", "qa"]),
        ("%25", &[]),
        ("_", &[]),
    ] {
        let found = read_all_pages(&api, &api.admin, &format!("/groups?q={text}"), 2, "slug").await;
        assert_eq!(found, expected, "{text}");
    }
    for number in 0..20 {
        let new = json!({"slug": format!("n{number}"), "name": format!("Number {number}")});
        api.admin("POST", "/groups", new).await.ok(201);
        let found =
            read_all_pages(&api, &api.admin, &format!("/groups?q=number+{number}"), 100, "slug").await;
        assert!(found.contains(&format!("n{number}")), "{number}: {found:?}");
    }
}

#[tokio::test]
async fn role_search_is_filtered_by_scope() {
    let api = Api::new().await;
    for (slug, scope) in [("watch-here", "object"), ("watch-all", "global"), ("watch-both", "both")] {
        let new = json!({"slug": slug, "scope": scope, "permissions": ["core.user.read"]});
        api.admin("POST", "/roles", new).await;
    }
    let all = read_all_pages(&api, &api.admin, "/roles?q=watch&sort=slug", 1, "slug").await;
    let global = read_all_pages(&api, &api.admin, "/roles?q=watch&sort=slug&scope=global", 1, "slug").await;
    let policy = api.control.policy();
    let fits = |slug: &String| {
        let role = policy.role(policy.role_by_slug(slug).unwrap()).unwrap();
        role.scope != charter_events::RoleScope::Object
    };
    assert!(all.len() > 1);
    assert_eq!(global, all.iter().filter(|slug| fits(slug)).cloned().collect::<Vec<_>>());
    let historical = format!("/roles?q=watch&as_of={}", api.head());
    let historical = api.admin("GET", &historical, Value::Null).await;
    assert_eq!(historical.refused(400, "invalid_parameter").body["field"], "as_of");
}

#[tokio::test]
async fn search_finds_only_objects_the_caller_may_read() {
    let api = Api::populated().await;
    for number in 0..30 {
        let new = json!({"type": "server", "name": format!("Web {number:02}"), "external_id": format!("w{number}"),
                         "parent": if number % 3 == 0 { json!("folder:eu") } else { Value::Null }});
        api.admin("POST", "/objects", new).await.ok(201);
    }
    let bob = api.user("bob").await;
    api.grant("user:bob", &["minecraft.server.read"], "folder:eu").await;
    api.grant("user:bob", &["minecraft.server.read"], "server:w1").await;
    let expected: Vec<String> =
        (0..30).filter(|n| n % 3 == 0 || *n == 1).rev().map(|n| format!("Web {n:02}")).collect();
    for limit in [1, 4, 100] {
        let found = read_all_pages(&api, &bob, "/objects?q=web&sort=-name", limit, "name").await;
        assert_eq!(found, expected, "{limit} a page");
    }
    assert_eq!(read_all_pages(&api, &api.admin, "/objects?q=web", 7, "name").await.len(), 30);
    let inside = "/objects?q=web&type=server&parent=folder:eu";
    assert_eq!(read_all_pages(&api, &api.admin, inside, 3, "name").await.len(), 10);
    api.by(&bob, "GET", inside, Value::Null).await.refused(404, "not_found");
    assert_eq!(read_all_pages(&api, &bob, "/objects?q=web&parent=none", 100, "name").await, ["Web 01"]);
    assert_eq!(read_all_pages(&api, &bob, "/objects?q=web&type=folder", 100, "name").await, [""; 0]);
    // A deleted object is missing from the next page on.
    api.admin("DELETE", "/objects/server/w1", Value::Null).await.ok(204);
    assert_eq!(read_all_pages(&api, &bob, "/objects?q=web+01", 100, "name").await, [""; 0]);
}

#[tokio::test]
async fn objects_are_filtered_by_owner() {
    let api = Api::populated().await;
    assert_eq!(
        read_all_pages(&api, &api.admin, "/objects?owner=ada", 2, "external_id").await,
        ["eu", "s1", "s2"]
    );
    assert_eq!(
        read_all_pages(&api, &api.admin, "/objects?owner=ada&sort=-type", 2, "type").await[0],
        "server"
    );
    let reply = api.admin("GET", "/objects?owner=nobody", Value::Null).await.refused(404, "not_found");
    assert_eq!(reply.body["detail"], "no user `nobody`, or you can't see it");
    let unprivileged = api.user("stranger").await;
    api.grant("user:stranger", &["core.folder.read"], "folder:eu").await;
    assert_eq!(read_all_pages(&api, &unprivileged, "/objects?owner=nobody", 2, "name").await, [""; 0]);
}

async fn create_users(api: &Api) {
    for (username, display_name, email) in [
        ("zoe", "Zoë Ångström", "z@example.org"),
        ("bob", "bob", "robert@example.org"),
        ("cleo", "Cleopatra", "queen@nile.example"),
    ] {
        let new =
            json!({"username": username, "display_name": display_name, "email": email, "password": PASSWORD});
        api.admin("POST", "/users", new).await.ok(201);
    }
    api.admin("POST", "/users", json!({"username": "robot", "kind": "service"})).await.ok(201);
    api.admin("POST", "/users/bob/suspend", Value::Null).await.ok(200);
}

#[tokio::test]
async fn users_are_found_by_any_name_and_sorted_by_the_shown_one() {
    let api = Api::new().await;
    create_users(&api).await;
    for (query, expected) in [
        ("sort=name", &["ada", "bob", "cleo", "robot", "zoe"][..]),
        ("sort=-name", &["zoe", "robot", "cleo", "bob", "ada"]),
        ("sort=-created", &["robot", "cleo", "bob", "zoe", "ada"]),
        ("sort=-changed&kind=person&status=suspended", &["bob"]),
        ("q=%C3%85NGSTR%C3%96M", &["zoe"]),
        ("q=ROB", &["bob", "robot"]),
        ("q=nile", &["cleo"]),
        ("kind=service", &["robot"]),
        ("status=active", &["ada", "zoe", "cleo", "robot"]),
        ("q=example&kind=service", &[]),
    ] {
        for limit in [1, 2, 100] {
            let found = read_all_pages(&api, &api.admin, &format!("/users?{query}"), limit, "username").await;
            assert_eq!(found, expected, "{query}, {limit} a page");
        }
    }
}

#[tokio::test]
async fn page_cursor_works_after_rename_and_contains_no_name() {
    let api = Api::new().await;
    create_users(&api).await;
    let page = api.admin("GET", "/users?sort=name&limit=2", Value::Null).await.ok(200);
    let cursor = page.body["next"].as_str().unwrap().to_owned();
    use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
    let bytes = URL_SAFE_NO_PAD.decode(&cursor).unwrap();
    assert!(!bytes.windows(3).any(|three| three == b"bob"), "the cursor has the name of the last row");
    api.admin("PATCH", "/users/bob", json!({"display_name": "zz"})).await.ok(200);
    let next =
        api.admin("GET", &format!("/users?sort=name&limit=2&cursor={cursor}"), Value::Null).await.ok(200);
    assert_eq!(next.texts("items", "username"), ["cleo", "robot"], "no row is skipped");
    let other = format!("/users?sort=-name&limit=2&cursor={cursor}");
    api.admin("GET", &other, Value::Null).await.refused(400, "invalid_cursor");
}

/// The system clock, a month ahead once the flag is set.
#[derive(Default)]
struct MonthAheadClock(AtomicBool);

impl Clock for MonthAheadClock {
    fn now(&self) -> Timestamp {
        const MONTH_MICROSECONDS: i64 = 31 * 24 * 3_600 * 1_000_000;
        let ahead = if self.0.load(Ordering::SeqCst) { MONTH_MICROSECONDS } else { 0 };
        SystemClock.now().saturating_add_micros(ahead)
    }
}

#[tokio::test]
async fn erased_user_is_not_found_by_name() {
    let clock = Arc::new(MonthAheadClock::default());
    let api = Api::with_config(Config::default().with(|config| config.engine.clock = clock.clone())).await;
    create_users(&api).await;
    assert_eq!(read_all_pages(&api, &api.admin, "/users?q=cleo", 100, "username").await, ["cleo"]);
    let user = api.id_of("cleo");
    api.admin("POST", "/users/cleo/schedule-deletion", json!({})).await.ok(200);
    let admin = api.token(api.id_of("ada"), None).await;
    clock.0.store(true, Ordering::SeqCst);
    let request = Request {
        secrets: vec![SecretWrite::DestroyUserKey { user }],
        ..Request::new(Caller::System, EraseUser { user }.into(), RequestMeta::new(Via::System))
    };
    // Housekeeping may have erased the user already.
    let _ = api.control.submit(request).await;
    let erased = api.by(&admin, "GET", &format!("/users/{user}"), Value::Null).await.ok(200);
    assert_eq!(erased.body["status"], "erased");
    for query in ["q=cleo", "q=nile", "q=queen&sort=-name"] {
        let found = read_all_pages(&api, &admin, &format!("/users?{query}"), 100, "id").await;
        assert_eq!(found, [""; 0], "{query}");
    }
    let sorted = read_all_pages(&api, &admin, "/users?sort=name", 2, "id").await;
    assert_eq!(sorted.last(), Some(&user.to_string()), "after all users with a name");
    assert_eq!(read_all_pages(&api, &admin, "/users?status=erased", 2, "id").await, [user.to_string()]);
}

#[tokio::test]
async fn invalid_search_or_order_is_refused() {
    let api = Api::populated().await;
    let long = "x".repeat(201);
    for (path, field) in [
        ("/users?sort=email".to_owned(), "sort"),
        ("/groups?sort=--name".to_owned(), "sort"),
        ("/groups?sort=".to_owned(), "sort"),
        ("/objects?sort=owner".to_owned(), "sort"),
        ("/roles?q=".to_owned(), "q"),
        ("/users?q=++".to_owned(), "q"),
        (format!("/objects?q={long}"), "q"),
        ("/users?kind=robot".to_owned(), "kind"),
        ("/users?status=asleep".to_owned(), "status"),
    ] {
        let reply = api.admin("GET", &path, Value::Null).await.refused(400, "invalid_parameter");
        assert_eq!(reply.body["field"], field, "{path}");
    }
    let unprivileged = api.user("nobody").await;
    for list in ["users", "groups", "roles"] {
        api.by(&unprivileged, "GET", &format!("/{list}?q=a"), Value::Null).await.refused(403, "forbidden");
    }
}

#[tokio::test]
async fn only_the_history_is_refused_without_tables() {
    let config = Config::default().with(|config| {
        config.projector.projections = Vec::new();
        config.engine.version_wait = Duration::from_millis(20);
    });
    let api = Api::populated_with(config).await;
    create_groups(&api).await;
    let reply = api.admin("GET", "/audit", Value::Null).await.refused(503, "tables_not_built");
    assert!(!reply.header("retry-after").is_empty());
    for (path, member, expected) in [
        ("/users?q=ada", "username", &["ada"][..]),
        ("/groups?q=ap", "slug", &["dev", "qa"]),
        ("/roles?q=admin", "slug", &["administrator"]),
        ("/objects?sort=-name", "name", &["Two", "One", "Europe"]),
        ("/objects?q=S2&owner=ada", "name", &["Two"]),
    ] {
        assert_eq!(read_all_pages(&api, &api.admin, path, 1, member).await, expected, "{path}");
    }
}

/// Returns the ids of the objects that contain a text, as the table for SQL sorts them by a column.
async fn ids_in_table(api: &Api, text: &str, column: &str) -> Vec<String> {
    let (table, columns) = DIRECTORY.table("objects").unwrap();
    let filters = vec![Filter::Contains(vec!["search"], text.to_owned())];
    let query = Query { spec: &DIRECTORY, table, filters, descending: false, after: None, limit: 100 };
    let mut rows = api.control.projector().list_rows(&query, api.head()).await.unwrap().rows;
    rows.sort_by_key(|row| row[columns.column(column).unwrap()].clone());
    let id = |row: &Row| match row[0] {
        Cell::Uuid(id) => id.to_string(),
        ref other => panic!("{other:?}"),
    };
    rows.iter().map(id).collect()
}

#[tokio::test]
async fn objects_are_found_and_sorted_as_in_their_table() {
    let config = Config::default().with(|config| config.engine.version_wait = Duration::from_secs(60));
    let api = Api::populated_with(config).await;
    let names = ["Zebra", "äpfel", "APFEL", "Straße", "馬", "apfel 2", "Éclair"];
    for (number, name) in names.iter().cycle().take(24).enumerate() {
        let object_type = if number % 3 == 0 { "folder" } else { "server" };
        let new = json!({"type": object_type, "name": name, "external_id": format!("X{number}")});
        api.admin("POST", "/objects", new).await.ok(201);
    }
    api.admin("PATCH", "/objects/server/X4", json!({"name": "Bratapfel"})).await.ok(200);
    api.admin("DELETE", "/objects/server/X8", Value::Null).await.ok(204);
    // Bob reads all objects but one, so the candidates come from Bob's grants.
    let bob = api.user("bob").await;
    api.grant("user:bob", &["minecraft.server.read", "core.folder.read"], "global").await;
    let deny = json!({"subject": "user:bob", "permissions": ["minecraft.server.read"], "scope": "server:s2",
                      "effect": "deny"});
    api.admin("POST", "/grants", deny).await.ok(201);
    let orders =
        [("name", "name_key"), ("type", "object_type"), ("created", "position"), ("changed", "changed_at")];
    for (secret, text) in [(&api.admin, "x"), (&bob, "x"), (&api.admin, "apf"), (&bob, "strasse")] {
        for (sort, column) in orders {
            let mut expected = ids_in_table(&api, text, column).await;
            assert!(expected.len() > 2, "{text}");
            for sign in ["", "-"] {
                let path = format!("/objects?q={text}&sort={sign}{sort}");
                assert_eq!(read_all_pages(&api, secret, &path, 4, "id").await, expected, "{path}");
                expected.reverse();
            }
        }
    }
}

#[tokio::test]
async fn cursor_continues_after_a_deleted_group() {
    let api = Api::new().await;
    create_groups(&api).await;
    let page = api.admin("GET", "/groups?sort=slug&limit=2", Value::Null).await.ok(200);
    api.admin("DELETE", "/groups/dev", Value::Null).await.ok(204);
    let next = format!("/groups?sort=slug&limit=2&cursor={}", page.body["next"].as_str().unwrap());
    assert_eq!(api.admin("GET", &next, Value::Null).await.ok(200).texts("items", "slug"), ["ops", "qa"]);
}

#[tokio::test]
async fn tables_behind_the_requested_version_return_no_rows() {
    let api = Api::with_config(
        Config::default().with(|config| config.engine.version_wait = Duration::from_millis(50)),
    )
    .await;
    create_groups(&api).await;
    let (table, _) = DIRECTORY.table("groups").unwrap();
    let query =
        Query { spec: &DIRECTORY, table, filters: Vec::new(), descending: false, after: None, limit: 10 };
    let head = api.head();
    let wanted = head.plus(1).unwrap();
    let mut waited = 0;
    let behind = loop {
        match api.control.projector().list_rows(&query, wanted).await.unwrap_err() {
            // The tables may still be catching up with the head.
            TablesError::Behind { at, wanted } if at == head => break wanted,
            error if waited < 100 => drop(error),
            error => panic!("{error}"),
        }
        waited += 1;
    };
    assert_eq!(behind, wanted);
    assert_eq!(api.control.projector().list_rows(&query, head).await.unwrap().rows.len(), 4);
}

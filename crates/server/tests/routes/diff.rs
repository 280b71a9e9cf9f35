//! `/history/diff`: the permissions that users gained and lost between two versions.

use crate::support::Api;
use charter_commands::EraseUser;
use charter_control::{Clock, Config, Request, RequestMeta};
use charter_events::{Timestamp, Via};
use charter_policy::Caller;
use serde_json::{Value, json};
use std::sync::{
    Arc,
    atomic::{AtomicI64, Ordering},
};

async fn rows(api: &Api, query: &str) -> Vec<String> {
    let answer = api.admin("GET", &format!("/history/diff?{query}"), Value::Null).await.ok(200);
    let changes = answer.body["changes"].as_array().unwrap().clone();
    changes
        .iter()
        .map(|row| {
            let scope = &row["scope"];
            let scope_name =
                scope["object"]["external_id"].as_str().or(scope["kind"].as_str()).unwrap().to_owned();
            let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
            let user = text(&row["user"]["username"]);
            format!("{user} {} {} {scope_name}", text(&row["change"]), text(&row["permission"]))
        })
        .collect()
}

/// `dave` may restart the servers of a folder, becomes an administrator, and then is none any more. Returns the version
/// before the first change and after each one.
async fn with_permission_changes() -> (Api, [u64; 4]) {
    let api = Api::populated().await;
    api.user_without_token("dave").await;
    let start = api.head().get();
    api.grant("user:dave", &["minecraft.server.restart"], "folder:eu").await;
    let restarts = api.head().get();
    let administrator = json!({"subject": "user:dave", "role": "administrator", "scope": "global"});
    let administrator =
        api.admin("POST", "/grants", administrator).await.ok(201).body["id"].as_str().unwrap().to_owned();
    let administers = api.head().get();
    api.admin("DELETE", &format!("/grants/{administrator}"), Value::Null).await.ok(204);
    let end = api.head().get();
    (api, [start, restarts, administers, end])
}

#[tokio::test]
async fn diff_has_gains_and_losses_in_both_directions() {
    let (api, [start, restarts, _, end]) = with_permission_changes().await;
    let gained = ["dave gained minecraft.server.restart eu", "dave gained minecraft.server.restart s1"];
    assert_eq!(rows(&api, &format!("from={start}&to={restarts}")).await, gained);
    assert_eq!(
        rows(&api, &format!("from={start}")).await,
        gained,
        "changes that were reversed in between are left out"
    );
    let reversed = rows(&api, &format!("from={end}&to={start}")).await;
    assert_eq!(reversed, gained.map(|row| row.replace("gained", "lost")));
    let path = format!("/history/diff?from={start}&to={restarts}&object=server:s1");
    let answer = api.admin("GET", &path, Value::Null).await.ok(200).body;
    let row = &answer["changes"][0];
    assert_eq!(
        (&row["before"]["reason_code"], &row["after"]["reason_code"]),
        (&json!("not_set"), &json!("grant"))
    );
    assert_eq!(row["after"]["scope"]["object"]["external_id"], "eu");
    assert_eq!(row["after"]["policy_version"], restarts);
    assert_eq!(
        (&answer["from"]["policy_version"], &answer["to"]["policy_version"]),
        (&json!(start), &json!(restarts))
    );
    let log = api.admin("GET", "/log", Value::Null).await.ok(200).body;
    let now = api.admin("GET", &format!("/history/diff?from={end}"), Value::Null).await.ok(200).body;
    assert_eq!((&now["to"]["hash"], &now["changes"]), (&log["head_hash"], &json!([])));
}

#[tokio::test]
async fn administrator_diff_has_one_row_per_key_or_one_per_scope() {
    let (api, [_, restarts, administers, end]) = with_permission_changes().await;
    let collapsed = rows(&api, &format!("from={restarts}&to={administers}")).await;
    assert!(collapsed.iter().all(|row| row.ends_with(" everywhere")), "{collapsed:?}");
    assert!(collapsed.contains(&"dave gained core.user.read everywhere".to_owned()), "{collapsed:?}");
    let query =
        format!("from={restarts}&to={administers}&every_place=true&permission=minecraft.server.restart");
    // `dave` already had the permission on the folder and the objects in it.
    assert_eq!(
        rows(&api, &query).await,
        ["dave gained minecraft.server.restart global", "dave gained minecraft.server.restart s2"]
    );
    let lost = rows(&api, &format!("from={administers}&to={end}&user=dave&object=global")).await;
    assert!(lost.iter().all(|row| row.starts_with("dave lost ") && row.ends_with(" global")), "{lost:?}");
    assert_eq!(lost.len(), collapsed.len());
}

#[tokio::test]
async fn diff_from_a_time_includes_expired_grants() {
    let (api, clock) = with_clock().await;
    let end = later(clock.now(), 60_000_000).to_string();
    let grant = json!({"subject": "user:dave", "permissions": ["core.user.read"], "scope": "global",
                       "expires_at": end});
    let made = api.admin("POST", "/grants", grant).await.ok(201);
    let issued_at = made.body["issued_at"].as_str().unwrap().to_owned();
    assert_eq!(rows(&api, &format!("from={issued_at}")).await, [""; 0]);
    clock.advance(60_000_000);
    assert_eq!(rows(&api, &format!("from={issued_at}")).await, ["dave lost core.user.read global"]);
}

#[tokio::test]
async fn erased_user_has_no_name_in_diff() {
    let (api, clock) = with_clock().await;
    let start = api.head().get();
    api.grant("user:dave", &["core.user.read"], "global").await;
    let given = api.head().get();
    let erase_at = later(clock.now(), 1_000_000).to_string();
    api.admin("POST", "/users/dave/schedule-deletion", json!({"erase_at": erase_at})).await.ok(200);
    let query = format!("from={start}&to={given}");
    assert_eq!(rows(&api, &query).await, ["dave gained core.user.read global"]);
    clock.advance(1_000_000);
    let erase = EraseUser { user: api.id_of("dave") };
    let request = Request::new(Caller::System, erase.into(), RequestMeta::new(Via::System));
    api.control.submit(request).await.unwrap();
    assert_eq!(rows(&api, &query).await, [" gained core.user.read global"]);
}

/// A clock that tests advance.
#[derive(Clone)]
struct ManualClock(Arc<AtomicI64>);

impl ManualClock {
    fn advance(&self, micros: i64) {
        self.0.fetch_add(micros, Ordering::SeqCst);
    }
}

impl Clock for ManualClock {
    fn now(&self) -> Timestamp {
        Timestamp::from_micros(self.0.load(Ordering::SeqCst)).unwrap()
    }
}

const fn later(time: Timestamp, micros: i64) -> Timestamp {
    time.saturating_add_micros(micros)
}

/// Returns an installation with the user `dave`, and its clock.
async fn with_clock() -> (Api, ManualClock) {
    let clock = ManualClock(Arc::new(AtomicI64::new(1_780_000_000_000_000)));
    let api =
        Api::with_config(Config::default().with(|config| config.engine.clock = Arc::new(clock.clone())))
            .await;
    api.user_without_token("dave").await;
    (api, clock)
}

#[tokio::test]
async fn invalid_version_name_or_limit_is_refused() {
    let (api, [start, ..]) = with_permission_changes().await;
    let head = api.head();
    for (query, status, code, field) in [
        (String::new(), 400, "invalid_parameter", "from"),
        ("from=yesterday".to_owned(), 400, "invalid_parameter", "from"),
        ("from=0".to_owned(), 422, "before_first_event", "from"),
        ("from=1999-01-01T00:00:00Z".to_owned(), 422, "before_first_event", "from"),
        (format!("from={start}&to=999999"), 422, "beyond_head", "to"),
        (format!("from={start}&names=0"), 400, "invalid_parameter", "names"),
        (format!("from={start}&lines_from=100000001"), 400, "invalid_parameter", "lines_from"),
        (format!("from={start}&rows=10001"), 400, "invalid_parameter", "rows"),
        (format!("from={start}&user=nobody"), 404, "not_found", "user"),
        (format!("from={start}&object=server:none"), 404, "not_found", "object"),
        (format!("from={start}&object=s1"), 422, "invalid_reference", "object"),
        (format!("from={start}&permission=a.b.c"), 422, "unknown_permission", "permission"),
        (format!("from={start}&permission=x"), 400, "invalid_parameter", "permission"),
        (format!("from={start}&every_place=maybe"), 400, "invalid_parameter", "every_place"),
        (format!("from={start}&as_of=3"), 400, "unsupported_parameter", "as_of"),
    ] {
        let reply =
            api.admin("GET", &format!("/history/diff?{query}"), Value::Null).await.refused(status, code);
        assert_eq!(reply.body["field"], field, "{query}");
    }
    let path = format!("/history/diff?from={start}&rows=1&user=dave");
    let reply = api.admin("GET", &path, Value::Null).await.refused(422, "diff_too_large");
    let detail = reply.body["detail"].as_str().unwrap();
    assert!(detail.contains("`object`, `permission`") && !detail.contains("`user`"), "{detail}");
    api.unchanged_since(head);
}

#[tokio::test]
async fn diff_needs_permission_to_read_the_whole_log() {
    let (api, [start, ..]) = with_permission_changes().await;
    let carol = api.user("carol").await;
    let path = format!("/history/diff?from={start}");
    api.by(&carol, "GET", &path, Value::Null).await.refused(403, "forbidden");
    api.grant("user:carol", &["core.audit.read"], "server:s1").await;
    api.by(&carol, "GET", &path, Value::Null).await.refused(403, "forbidden");
    api.grant("user:carol", &["core.audit.read"], "global").await;
    api.by(&carol, "GET", &path, Value::Null).await.ok(200);
}

/// The earlier version is replayed during writes. The current one is read once all the same, so that its hash fits.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn hash_of_diff_version_is_correct_during_writes() {
    let api = Arc::new(Api::populated().await);
    let known = api.head().get();
    let writes = Arc::clone(&api);
    let writing = tokio::spawn(async move {
        for number in 0..300 {
            writes.admin("POST", "/groups", json!({"slug": format!("g{number}")})).await.ok(201);
        }
    });
    let mut versions = Vec::new();
    while !writing.is_finished() {
        for from in known - 10..known {
            let path = format!("/history/diff?from={from}");
            let to = api.admin("GET", &path, Value::Null).await.ok(200).body["to"].clone();
            versions.push((to["policy_version"].as_u64().unwrap(), to["hash"].clone()));
        }
    }
    writing.await.unwrap();
    let events = api.control.events(charter_events::Offset::ZERO, 1_000).await.unwrap();
    for (version, hash) in versions {
        let event = events.iter().find(|event| event.offset.get() == version).unwrap();
        assert_eq!(json!(event.hash), hash, "of version {version}");
    }
}

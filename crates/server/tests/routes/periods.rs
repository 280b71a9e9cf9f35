//! `/history/periods`: who may ask, its pages, and how it finds objects that are gone.

use crate::support::{Api, router};
use charter_http::HttpConfig;
use serde_json::{Value, json};

const RESTART: &str = "minecraft.server.restart";

async fn periods(api: &Api, query: &str) -> Value {
    api.admin("GET", &format!("/history/periods?{query}"), Value::Null).await.ok(200).body
}

#[tokio::test]
async fn periods_need_permission_to_read_the_whole_log() {
    let api = Api::populated().await;
    let carol = api.user("carol").await;
    let path = "/history/periods?from=0&user=carol&object=server:s1";
    api.by(&carol, "GET", path, Value::Null).await.refused(403, "forbidden");
    api.grant("user:carol", &["core.audit.read"], "server:s1").await;
    api.by(&carol, "GET", path, Value::Null).await.refused(403, "forbidden");
    api.grant("user:carol", &["core.audit.read"], "global").await;
    api.by(&carol, "GET", path, Value::Null).await.ok(200);
    let limited = api.token(api.id_of("carol"), Some(&[RESTART])).await;
    api.by(&limited, "GET", path, Value::Null).await.refused(403, "token_too_narrow");
}

#[tokio::test]
async fn later_pages_are_about_the_log_that_the_first_page_saw() {
    let api = Api::populated().await;
    api.user_without_token("dave").await;
    let grant = api.grant("user:dave", &[RESTART], "folder:eu").await;
    let question = format!("from=0&permission={RESTART}&object=server:s1");
    let whole = periods(&api, &question).await;
    let mut page = periods(&api, &format!("{question}&rows=1")).await;
    let mut items = page["items"].as_array().unwrap().clone();
    assert_eq!(items.len(), 1);

    api.admin("DELETE", &format!("/grants/{grant}"), Value::Null).await.ok(204);
    while let Some(cursor) = page["next"].as_str() {
        page = periods(&api, &format!("{question}&rows=1&cursor={cursor}")).await;
        items.extend(page["items"].as_array().unwrap().clone());
    }

    assert_eq!(json!(items), whole["items"]);
    let again = periods(&api, &format!("{question}&user=dave&commands=true")).await;
    let command = &again["items"][0]["ended"]["command"];
    assert_eq!(command["type"], "grant.revoked");
    assert_eq!(command["actor"]["user"]["username"], "ada");
    assert_eq!(again["commands"][0]["first"], command["first_offset"]);
}

#[tokio::test]
async fn deleted_object_is_found_by_its_name_unless_another_object_had_that_name_too() {
    let api = Api::populated().await;
    let folder = json!({"type": "folder", "name": "Brief", "external_id": "brief"});
    let first = api.admin("POST", "/objects", folder.clone()).await.ok(201).body["id"].take();
    api.admin("DELETE", "/objects/folder/brief", Value::Null).await.ok(204);
    let deleted_at = api.head();
    api.admin("POST", "/objects", folder).await.ok(201);
    let question = format!("from=0&permission={RESTART}&object=folder");

    for name in [format!("brief&to={deleted_at}"), first.as_str().unwrap().to_owned()] {
        let period = periods(&api, &format!("{question}:{name}")).await["items"][0].take();
        assert_eq!(period["scope"]["object"]["id"], first);
        assert_eq!(period["ended"]["policy_version"], deleted_at.get());
    }
    let both = api.admin("GET", &format!("/history/periods?{question}:brief"), Value::Null).await;
    assert!(both.refused(400, "invalid_parameter").text.contains(first.as_str().unwrap()));
}

#[tokio::test]
async fn invalid_span_or_question_is_refused() {
    let api = Api::populated().await;
    for (query, status, code, field) in [
        ("user=ada", 400, "invalid_parameter", "from"),
        ("from=0", 400, "invalid_parameter", "permission"),
        ("user=ada&from=9999-01-01T00:00:00Z", 422, "beyond_head", "from"),
        ("user=ada&from=0&to=999999", 422, "beyond_head", "to"),
        ("user=ada&from=2020-02-01T00:00:00Z&to=2020-01-01T00:00:00Z", 400, "invalid_parameter", "to"),
        ("from=0&permission=minecarft.*", 400, "invalid_parameter", "permission"),
        ("from=0&permission=role:nothing", 404, "not_found", "permission"),
        ("from=0&permission=privileged&object=server:s1", 400, "invalid_parameter", "object"),
        ("from=0&permission=core.user.edit&with=core.user.edit", 400, "invalid_parameter", "with"),
        ("from=0&permission=core.*&with=core.user.edit", 400, "invalid_parameter", "with"),
        ("user=ada&from=0&rows=10001", 400, "invalid_parameter", "rows"),
    ] {
        let reply = api.admin("GET", &format!("/history/periods?{query}"), Value::Null).await;
        assert_eq!(reply.refused(status, code).body["field"], field, "{query}");
    }
}

/// Returns the periods of all pages, and the offsets that the paused pages had reached.
pub(crate) async fn all_pages(api: &Api, question: &str) -> (Vec<Value>, Vec<u64>) {
    let mut page = periods(api, question).await;
    let mut items = Vec::new();
    let mut pauses = Vec::new();
    loop {
        items.extend(page["items"].as_array().unwrap().clone());
        pauses.extend(page["read_to"].as_u64());
        let Some(cursor) = page["next"].as_str() else { return (items, pauses) };
        page = periods(api, &format!("{question}&cursor={cursor}")).await;
    }
}

fn pause_after_each_command(api: &mut Api) {
    let config = HttpConfig { reading_time_max: std::time::Duration::ZERO, ..HttpConfig::default() };
    api.router = router(api.control.clone(), config);
}

#[tokio::test]
async fn long_reading_continues_through_the_cursor_and_also_at_another_server() {
    let mut api = Api::populated().await;
    api.user_without_token("dave").await;
    api.grant("user:dave", &[RESTART], "folder:eu").await;
    api.grant("user:dave", &[RESTART], "server:s2").await;
    let question = format!("from={}&permission={RESTART}&object=global&contents=true&rows=1", api.head());
    let (whole, pauses) = all_pages(&api, &question).await;
    assert!(pauses.is_empty() && whole.iter().all(|period| period["began"]["command"].is_object()));
    pause_after_each_command(&mut api);

    let (items, pauses) = all_pages(&api, &question).await;

    assert_eq!(items, whole);
    assert!(
        pauses.len() > 5 && pauses.is_sorted_by(|one, next| one < next),
        "the log is read once: {pauses:?}"
    );
    let cursor = periods(&api, &question).await["next"].as_str().unwrap().to_owned();
    api.router = router(api.control.clone(), HttpConfig::default());
    assert_eq!(periods(&api, &format!("{question}&cursor={cursor}")).await["items"][0], whole[0]);
}

#[tokio::test]
async fn reading_skips_the_events_before_its_object_was_created() {
    let mut api = Api::populated().await;
    let before = api.head().get();
    api.admin("POST", "/objects", json!({"type": "server", "name": "New", "external_id": "new"}))
        .await
        .ok(201);
    api.user_without_token("dave").await;
    pause_after_each_command(&mut api);

    let question = format!("from={}&permission={RESTART}&object=server:new", api.head());
    let (items, pauses) = all_pages(&api, &question).await;

    assert_eq!(items[0]["began"]["command"]["type"], "object.created");
    assert!(!pauses.is_empty() && pauses.iter().all(|offset| *offset > before), "{pauses:?}");
}

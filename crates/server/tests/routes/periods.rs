//! `/history/periods`: who may ask, its pages, and how it finds objects that are gone.

use crate::support::Api;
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
        ("user=ada&from=0&rows=10001", 400, "invalid_parameter", "rows"),
    ] {
        let reply = api.admin("GET", &format!("/history/periods?{query}"), Value::Null).await;
        assert_eq!(reply.refused(status, code).body["field"], field, "{query}");
    }
}

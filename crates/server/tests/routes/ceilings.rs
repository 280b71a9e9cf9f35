//! Ceilings in the API: setting them, and what previews, explanations, findings and reviews say about them.

use crate::{
    integrations::Docs,
    route_fixture::PreparedRequest,
    scim::{Provider, ScimReply},
    support::Api,
};
use charter_http::RouteRule;
use serde_json::{Value, json};

const RESTART: &str = "minecraft.server.restart";

fn never_restart(group: &str) -> Value {
    json!({"slug": group, "scope": "folder:eu", "permissions": [RESTART], "binds": [group]})
}

async fn set(api: &Api, terms: Value) -> String {
    api.admin("POST", "/ceilings", terms).await.ok(200).body["id"].as_str().unwrap().to_owned()
}

/// Returns the terms of a ceiling that binds a new group without members.
async fn unused_terms(api: &Api, number: usize) -> Value {
    let group = format!("bound{number}");
    api.admin("POST", "/groups", json!({"slug": group})).await.ok(201);
    never_restart(&group)
}

pub(crate) async fn create_unused(api: &Api, number: usize) -> String {
    set(api, unused_terms(api, number).await).await
}

pub(crate) async fn prepare(api: &Api, row: &RouteRule, mut prepared: PreparedRequest) -> PreparedRequest {
    if row.method == "POST" {
        prepared.body = Some(unused_terms(api, prepared.n).await);
    } else {
        prepared.set("{id}", create_unused(api, prepared.n).await);
    }
    prepared
}

/// Returns the token of carl, a contractor who may see and restart the servers in Europe.
async fn add_carl(api: &Api) -> String {
    let carl = api.user("carl").await;
    let group = json!({"group": {"slug": "contractors", "members": ["carl"]}});
    api.admin("POST", "/changes", json!({"changes": [group]})).await.ok(200);
    api.grant("user:carl", &["minecraft.server.read"], "folder:eu").await;
    api.grant("user:carl", &[RESTART], "folder:eu").await;
    carl
}

#[tokio::test]
async fn preview_explanation_map_and_finding_show_what_a_ceiling_takes() {
    let api = Api::populated().await;
    let carl = add_carl(&api).await;
    let asked = api
        .by(&carl, "POST", "/access-requests", json!({"object": "server:s1", "permissions": [RESTART]}))
        .await;
    assert!(
        !api.admin("GET", "/findings", Value::Null).await.body["items"].to_string().contains("capped_grant")
    );
    let change = json!({"method": "POST", "path": "/api/v1/ceilings", "body": never_restart("contractors")});
    let preview = api.admin("POST", "/commands/preview", change).await.ok(200).body;
    assert_eq!(preview["summary"]["losing"], 1);
    assert_eq!(preview["warnings"], json!(["1 open access request could no longer be granted"]));

    let id = set(&api, never_restart("contractors")).await;

    let question = json!({"user": "carl", "permission": RESTART, "object": "server:s1"});
    assert_eq!(api.admin("POST", "/check", question.clone()).await.body["ceilings"], json!([id]));
    let why = api.admin("POST", "/explain", question.clone()).await.body;
    assert_eq!(why["ceilings"][0]["summary"], format!("contractors may never have {RESTART} in Europe"));
    assert_eq!(why["decision_without_ceilings"]["grants"], json!([why["grants"][0]["id"]]));
    let own = api.by(&carl, "POST", "/explain", question).await;
    assert!(
        own.body["decision"]["reason_code"] == "ceiling" && !own.text.contains("contractors"),
        "{}",
        own.text
    );
    let request = api.admin("GET", asked.header("location").trim_start_matches("/api/v1"), Value::Null).await;
    assert_eq!(request.body["above_ceiling"], true);
    let map = api.admin("POST", "/map", json!({"subject": "user:carl", "root": "folder:eu"})).await.body;
    let row = map["rows"].as_array().unwrap().last().unwrap();
    assert_eq!([&row["ceilings"][0]["id"], &row["cells"][0]["access"]["capped"]], [&json!(id), &json!(1)]);
    let findings = api.admin("GET", "/findings?kind=capped_grant", Value::Null).await;
    assert_eq!(findings.ids("items"), [format!("capped_grant:{}", why["grants"][0]["id"].as_str().unwrap())]);
}

#[tokio::test]
async fn evidence_lists_the_ceilings_in_force_and_has_no_such_event_without_them() {
    let api = Api::populated().await;
    add_carl(&api).await;
    for has_ceiling in [false, true] {
        let review = format!("/access-reviews/{}", crate::access_reviews::start(&api, "folder:eu").await);
        let closed = api.admin("POST", &format!("{review}/close"), Value::Null).await.ok(200);
        assert_eq!(closed.body["ceilings"][0]["slug"] == "contractors", has_ceiling);
        let evidence = api.admin("GET", &format!("{review}/evidence"), Value::Null).await.ok(200);
        assert_eq!(evidence.text.contains("access_review.ceilings_listed"), has_ceiling);
        assert_eq!(
            api.admin("GET", "/events?limit=500", Value::Null).await.ok(200).text.contains("ceiling"),
            has_ceiling
        );
        set(&api, never_restart("contractors")).await;
    }
}

#[tokio::test]
async fn capped_wildcard_does_not_read_everywhere() {
    let api = Api::populated().await;
    let vera = api.user("vera").await;
    let role =
        json!({"slug": "reader", "scope": "global", "permissions": ["core.decision.*", "core.grant.*"]});
    api.admin("POST", "/roles", role).await.ok(201);
    api.admin("POST", "/grants", json!({"subject": "user:vera", "role": "reader", "scope": "global"}))
        .await
        .ok(201);
    for is_whole in [true, false] {
        assert_eq!(api.by(&vera, "GET", "/grants", Value::Null).await.body["complete"], is_whole);
        let map = api.by(&vera, "POST", "/map", json!({})).await.ok(200);
        assert_eq!(map.body["folder_count"], u8::from(is_whole));
        set(&api, json!({"slug": "closed", "scope": "folder:eu"})).await;
    }
}

#[tokio::test]
async fn ceiling_that_binds_everyone_does_not_show_which_users_exist() {
    let api = Api::populated().await;
    let carl = add_carl(&api).await;
    api.user_without_token("outsider").await;
    api.grant("user:carl", &["core.decision.read"], "folder:eu").await;
    set(&api, json!({"slug": "only", "scope": "folder:eu", "excepts": ["contractors"]})).await;
    let ask = async |user: &str| {
        let question = json!({"user": user, "permission": RESTART, "object": "server:s1"});
        let why = api.by(&carl, "POST", "/explain", question).await.ok(200).body;
        let all =
            api.by(&carl, "POST", "/effective", json!({"user": user, "object": "server:s1"})).await.ok(200);
        json!([why["summary"], why["decision"]["ceilings"], all.body["permissions"]])
    };
    assert_eq!(ask("outsider").await, ask("ghost").await);
}

#[tokio::test]
async fn integration_states_a_ceiling_among_its_changes() {
    let docs = Docs::new().await;
    let only = json!({"slug": "only", "scope": "folder:eu", "excepts": ["acme"]});
    let missing = docs.try_apply(json!([{"ceiling": only}])).await.refused(404, "not_found");
    assert_eq!(missing.body["field"], "changes[0].ceiling.excepts[0]");
    let changes = json!([{"group": {"slug": "acme"}}, {"ceiling": only}]);
    assert_eq!(docs.apply(changes.clone()).await, ["created", "created"]);
    assert_eq!(docs.apply(changes).await, ["unchanged", "unchanged"]);
    assert!(!docs.reads_plan("alice").await);

    let share = json!({"access": {"subject": "user:bob", "scope": "doc:plan", "role": "editor"}});
    let refused = docs.try_apply(json!([{"ceiling": only}, share])).await.refused(409, "above_ceiling");
    assert_eq!(refused.body["field"], "changes[1].access");
    docs.apply(json!([share, {"member": {"group": "acme", "user": "bob"}}])).await;
    assert!(docs.reads_plan("bob").await);

    let removal = json!({"ceiling": {"slug": "only", "scope": "folder:eu"}, "remove": true});
    assert_eq!(docs.apply(json!([removal, removal])).await, ["removed", "unchanged"]);
    assert!(docs.reads_plan("alice").await);
}

#[tokio::test]
async fn directory_frees_no_member_of_its_own_bound_group() {
    let api = Api::populated().await;
    let directory = Provider::delegate(&api).await;
    let carl = directory.user("carl").await;
    let group = format!("/Groups/{}", directory.group("contractors", &[&carl]).await);
    set(&api, never_restart("contractors")).await;
    let removal = json!([{"op": "remove", "path": "members", "value": [{"value": carl}]}]);

    directory.patch(&group, removal.clone()).await.scim_error(403, None);

    api.grant("user:provider", &[RESTART], "folder:eu").await;
    assert!(directory.patch(&group, removal).await.status < 300);
}

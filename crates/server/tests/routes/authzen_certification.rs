//! The certification scenario of the AuthZEN Authorization API 1.0: its fixture, every clause of its Core levels, and
//! discovery. Its Properties levels concern attributes in the request, which have no effect on decisions here.

use crate::{
    authzen::Gateway,
    support::{Api, Reply},
};
use serde_json::{Value, json};

/// `alice` reads and writes `record-1`, `bob` reads it.
async fn fixture() -> Gateway {
    let api = Api::new().await;
    let keys = ["read", "write", "delete"].map(|action| format!("docs.record.{action}"));
    let permissions: Vec<Value> =
        keys.iter().map(|key| json!({"key": key, "object_types": ["record"]})).collect();
    let aliases = json!({"read": keys[0], "write": keys[1], "delete": keys[2]});
    let record = json!({"name": "record", "read": keys[0], "create": keys[1], "manage": keys[2],
                        "aliases": aliases});
    let document = json!({"permissions": permissions, "object_types": [record]});
    api.admin("PUT", "/catalog/docs", document).await.ok(200);
    for user in ["alice", "bob"] {
        api.user_without_token(user).await;
    }
    for name in ["record-1", "record-2"] {
        let object = json!({"type": "record", "name": name, "external_id": name});
        api.admin("POST", "/objects", object).await.ok(201);
    }
    api.grant("user:alice", &["docs.record.read", "docs.record.write"], "record:record-1").await;
    api.grant("user:bob", &["docs.record.read"], "record:record-1").await;
    Gateway::new(api).await
}

fn alice() -> Value {
    json!({"type": "user", "id": "alice"})
}

fn record(id: &str) -> Value {
    json!({"type": "record", "id": id})
}

fn question() -> Value {
    json!({"subject": alice(), "action": {"name": "read"}, "resource": record("record-1")})
}

fn with(mut body: Value, member: &str, value: Value) -> Value {
    body[member] = value;
    body
}

fn without(mut body: Value, path: &[&str]) -> Value {
    let (last, above) = path.split_last().unwrap();
    let at = above.iter().fold(&mut body, |at, member| &mut at[*member]);
    at.as_object_mut().unwrap().remove(*last).unwrap();
    body
}

fn context() -> Value {
    json!({"time": "2025-06-27T18:03-07:00", "ip": "192.168.1.1"})
}

#[track_caller]
fn assert_json(reply: &Reply) {
    assert_eq!((reply.status, reply.header("content-type")), (200, "application/json"), "{}", reply.text);
}

#[track_caller]
fn assert_decision(reply: &Reply, decision: bool) {
    assert_json(reply);
    assert_eq!(reply.body, json!({"decision": decision}));
}

#[tokio::test]
async fn c_2_2_1_permitted_request_is_true() {
    assert_decision(&fixture().await.post("evaluation", question()).await, true);
}

#[tokio::test]
async fn c_2_2_2_denied_request_is_false() {
    let body = json!({"subject": {"type": "user", "id": "bob"}, "action": {"name": "write"},
                      "resource": record("record-1")});
    assert_decision(&fixture().await.post("evaluation", body).await, false);
}

#[tokio::test]
async fn c_2_2_3_optional_context_is_accepted() {
    assert_decision(&fixture().await.post("evaluation", with(question(), "context", context())).await, true);
}

#[tokio::test]
async fn c_2_2_8_additional_properties_are_accepted() {
    let body = json!({
        "subject": {"type": "user", "id": "alice", "properties": {"department": "Sales", "role": "manager"}},
        "action": {"name": "read", "properties": {"method": "GET"}},
        "resource": {"type": "record", "id": "record-1", "properties": {"status": "active", "owner": "bob"}},
    });
    assert_decision(&fixture().await.post("evaluation", body).await, true);
}

#[tokio::test]
async fn c_2_2_9_unknown_fields_are_ignored() {
    let body = with(with(question(), "foo", json!("bar")), "futureField", json!({"nested": true}));
    assert_decision(&fixture().await.post("evaluation", body).await, true);
}

#[tokio::test]
async fn c_2_3_1_decision_is_a_boolean() {
    let gateway = fixture().await;
    for action in ["read", "delete"] {
        let reply = gateway.post("evaluation", with(question(), "action", json!({"name": action}))).await;
        assert_eq!(reply.body["decision"].as_bool(), Some(action == "read"), "{}", reply.text);
    }
}

#[tokio::test]
async fn c_2_3_2_context_in_response_is_an_object() {
    let gateway = fixture().await;
    let reply = gateway.post("evaluation", with(question(), "context", json!({"explain": true}))).await;
    assert_json(&reply);
    assert!(reply.body["context"].is_object() && reply.body["decision"] == true, "{}", reply.text);
}

#[tokio::test]
async fn c_2_4_1_missing_required_field_is_400() {
    let gateway = fixture().await;
    for member in ["subject", "action", "resource"] {
        let reply = gateway.post("evaluation", without(question(), &[member])).await;
        assert_eq!(reply.refused(400, "missing_member").body["field"], member);
    }
}

#[tokio::test]
async fn c_2_4_2_missing_required_sub_field_is_400() {
    let gateway = fixture().await;
    for path in
        [["subject", "type"], ["subject", "id"], ["action", "name"], ["resource", "type"], ["resource", "id"]]
    {
        let reply = gateway.post("evaluation", without(question(), &path)).await;
        assert_eq!(reply.refused(400, "missing_member").body["field"], path.join("."));
    }
}

#[tokio::test]
async fn c_2_4_3_invalid_content_type_is_400() {
    let gateway = fixture().await;
    for content_type in ["text/plain", "application/xml", "application/problem+json"] {
        let reply = gateway.raw("evaluation", content_type, question().to_string().as_bytes()).await;
        reply.refused(400, "unsupported_media_type");
    }
    let call = gateway.api.call("POST", "/access/v1/evaluation").by(&gateway.secret);
    call.send().await.refused(400, "unsupported_media_type");
}

#[tokio::test]
async fn c_2_4_4_malformed_json_is_400() {
    let reply = fixture().await.raw("evaluation", "application/json", b"{\"subject\": ").await;
    reply.refused(400, "malformed");
}

#[tokio::test]
async fn c_2_4_5_empty_body_is_400() {
    fixture().await.raw("evaluation", "application/json", b"").await.refused(400, "malformed");
}

#[tokio::test]
async fn c_2_4_6_field_of_invalid_type_is_400() {
    let gateway = fixture().await;
    for (member, value) in [("subject", json!("alice")), ("action", json!({"name": 123}))] {
        let reply = gateway.post("evaluation", with(question(), member, value)).await;
        reply.refused(400, "invalid_type");
    }
}

#[tokio::test]
async fn c_2_5_1_request_id_is_echoed() {
    let gateway = fixture().await;
    for id in ["bfe9eb29-ab87-4ca3-be83-a1d5d8305716", "an arbitrary string, (of 7)", &"x".repeat(300)] {
        for (path, body) in [("evaluation", question()), ("evaluation", json!({})), ("nowhere", json!({}))] {
            let call = gateway.api.call("POST", &format!("/access/v1/{path}")).by(&gateway.secret);
            let reply = call.header("x-request-id", id).json(&body).send().await;
            assert_eq!(reply.header("x-request-id"), id, "{path}");
        }
    }
}

#[tokio::test]
async fn c_2_5_2_request_without_id_succeeds() {
    let reply = fixture().await.post("evaluation", question()).await;
    assert_decision(&reply, true);
    assert_eq!(reply.header("x-request-id").len(), 36, "the server generates an id");
}

#[tokio::test]
async fn c_2_6_repeated_request_gets_the_same_decision() {
    let gateway = fixture().await;
    for _ in 0..10 {
        assert_decision(&gateway.post("evaluation", question()).await, true);
    }
}

#[track_caller]
fn assert_decisions(reply: &Reply, expected: &[bool]) {
    assert_json(reply);
    let each: Vec<Value> = expected.iter().map(|decision| json!({"decision": decision})).collect();
    assert_eq!(reply.body, json!({"evaluations": each}));
}

#[tokio::test]
async fn c_3_2_1_batch_with_evaluations_array() {
    let body = json!({"subject": alice(), "action": {"name": "read"},
                      "evaluations": [{"resource": record("record-1")}, {"resource": record("record-2")}]});
    assert_decisions(&fixture().await.post("evaluations", body).await, &[true, false]);
}

#[tokio::test]
async fn c_3_2_2_batch_with_both_decisions() {
    let body = json!({"subject": {"type": "user", "id": "bob"}, "resource": record("record-1"),
                      "evaluations": [{"action": {"name": "read"}}, {"action": {"name": "write"}}]});
    assert_decisions(&fixture().await.post("evaluations", body).await, &[true, false]);
}

#[tokio::test]
async fn c_3_2_5_batch_without_defaults() {
    let denied = json!({"subject": {"type": "user", "id": "bob"}, "action": {"name": "write"},
                        "resource": record("record-1")});
    let body = json!({"evaluations": [question(), denied]});
    assert_decisions(&fixture().await.post("evaluations", body).await, &[true, false]);
}

#[tokio::test]
async fn c_3_2_6_batch_items_inherit_the_context() {
    let gateway = fixture().await;
    let overriding = json!({"time": "2025-06-27T19:00-07:00", "source": "batch-override"});
    let body = |top: Value, own: Value| {
        json!({"subject": alice(), "action": {"name": "read"}, "context": top, "evaluations": [
            {"resource": record("record-1")}, {"resource": record("record-2"), "context": own}]})
    };
    assert_decisions(&gateway.post("evaluations", body(context(), overriding)).await, &[true, false]);
    let reply = gateway.post("evaluations", body(json!({"explain": true}), json!({}))).await.ok(200);
    let results = reply.body["evaluations"].as_array().unwrap();
    assert!(results[0]["context"].is_object() && results[1].get("context").is_none(), "{}", reply.text);
}

/// The clause belongs to a Properties level. This test covers the part that does not concern properties.
#[tokio::test]
async fn c_3_2_7_batch_items_inherit_all_defaults() {
    let body = json!({"subject": alice(), "action": {"name": "write"}, "resource": record("record-1"),
                      "evaluations": [{}, {"resource": record("record-2")}]});
    assert_decisions(&fixture().await.post("evaluations", body).await, &[true, false]);
}

#[tokio::test]
async fn c_3_3_decisions_have_the_number_and_order_of_the_items() {
    let gateway = fixture().await;
    let actions = ["read", "delete", "write", "read", "no-such-action", "write", "delete"];
    let items: Vec<Value> = actions.iter().map(|name| json!({"action": {"name": name}})).collect();
    let body = json!({"subject": alice(), "resource": record("record-1"), "evaluations": items});
    let expected = actions.map(|name| ["read", "write"].contains(&name));
    assert_decisions(&gateway.post("evaluations", body).await, &expected);
}

#[tokio::test]
async fn c_3_4_1_incomplete_item_is_false_and_others_are_evaluated() {
    let body = json!({"subject": alice(), "action": {"name": "read"},
                      "options": {"evaluations_semantic": "execute_all"},
                      "evaluations": [{"resource": record("record-1")}, {}]});
    assert_decisions(&fixture().await.post("evaluations", body).await, &[true, false]);
}

#[tokio::test]
async fn c_3_4_2_request_without_evaluations_is_a_single_one() {
    assert_decision(&fixture().await.post("evaluations", question()).await, true);
}

#[tokio::test]
async fn c_3_4_3_request_with_empty_evaluations_is_a_single_one() {
    assert_decision(
        &fixture().await.post("evaluations", with(question(), "evaluations", json!([]))).await,
        true,
    );
}

fn subject_search() -> Value {
    json!({"subject": {"type": "user"}, "action": {"name": "read"}, "resource": record("record-1")})
}

fn resource_search() -> Value {
    json!({"subject": alice(), "action": {"name": "read"}, "resource": {"type": "record"}})
}

fn action_search() -> Value {
    json!({"subject": alice(), "resource": record("record-1")})
}

#[track_caller]
fn assert_results(reply: &Reply, expected: &[Value]) {
    assert_json(reply);
    assert_eq!(reply.body["results"].as_array().unwrap(), expected);
    assert_eq!(reply.body["page"], json!({"next_token": ""}));
}

fn users(names: &[&str]) -> Vec<Value> {
    names.iter().map(|name| json!({"type": "user", "id": name})).collect()
}

#[tokio::test]
async fn c_4_2_1_subject_search_finds_permitted_users() {
    // The administrator has every permission.
    assert_results(
        &fixture().await.post("search/subject", subject_search()).await,
        &users(&["ada", "alice", "bob"]),
    );
}

#[tokio::test]
async fn c_4_2_2_subject_search_accepts_context() {
    let reply = fixture().await.post("search/subject", with(subject_search(), "context", context())).await;
    assert_results(&reply, &users(&["ada", "alice", "bob"]));
}

#[tokio::test]
async fn c_4_2_3_subject_search_ignores_id_of_subject() {
    let gateway = fixture().await;
    for id in [json!("alice"), json!("nobody"), json!(7)] {
        let body = with(subject_search(), "subject", json!({"type": "user", "id": id}));
        assert_results(&gateway.post("search/subject", body).await, &users(&["ada", "alice", "bob"]));
    }
}

#[tokio::test]
async fn c_4_3_1_resource_search_finds_permitted_resources() {
    assert_results(&fixture().await.post("search/resource", resource_search()).await, &[record("record-1")]);
}

#[tokio::test]
async fn c_4_3_2_resource_search_accepts_context() {
    let reply = fixture().await.post("search/resource", with(resource_search(), "context", context())).await;
    assert_results(&reply, &[record("record-1")]);
}

#[tokio::test]
async fn c_4_3_3_resource_search_ignores_id_of_resource() {
    let gateway = fixture().await;
    for id in ["record-1", "record-2", "nothing"] {
        let body = with(resource_search(), "resource", record(id));
        assert_results(&gateway.post("search/resource", body).await, &[record("record-1")]);
    }
}

#[tokio::test]
async fn c_4_4_1_action_search_finds_permitted_actions() {
    let reply = fixture().await.post("search/action", action_search()).await;
    assert_results(&reply, &[json!({"name": "read"}), json!({"name": "write"})]);
}

#[tokio::test]
async fn c_4_4_2_action_search_accepts_context() {
    let reply = fixture().await.post("search/action", with(action_search(), "context", context())).await;
    assert_results(&reply, &[json!({"name": "read"}), json!({"name": "write"})]);
}

#[tokio::test]
async fn c_4_5_pages_are_requested_by_limit_and_token() {
    let gateway = fixture().await;
    let first = gateway.post("search/subject", with(subject_search(), "page", json!({"limit": 1}))).await;
    assert_json(&first);
    assert_eq!(first.body["results"].as_array().unwrap(), &users(&["ada"]));
    let token = first.body["page"]["next_token"].as_str().unwrap();
    assert!(!token.is_empty());
    // The limit need not be repeated with the token.
    let rest = gateway.post("search/subject", with(subject_search(), "page", json!({"token": token}))).await;
    assert_results(&rest, &users(&["alice", "bob"]));
}

#[tokio::test]
async fn c_4_6_1_unknown_identifier_has_no_results() {
    let gateway = fixture().await;
    let ghost = json!({"type": "user", "id": "nonexistent-user"});
    assert_results(
        &gateway.post("search/action", with(action_search(), "subject", ghost.clone())).await,
        &[],
    );
    assert_results(&gateway.post("search/resource", with(resource_search(), "subject", ghost)).await, &[]);
    assert_results(
        &gateway.post("search/action", with(action_search(), "resource", record("record-9"))).await,
        &[],
    );
    assert_results(
        &gateway.post("search/subject", with(subject_search(), "resource", record("record-9"))).await,
        &[],
    );
}

#[tokio::test]
async fn c_4_6_2_unknown_type_has_no_results() {
    let gateway = fixture().await;
    let ship = json!({"type": "spaceship"});
    let this_ship = json!({"type": "spaceship", "id": "alice"});
    for (path, body) in [
        ("search/subject", with(subject_search(), "subject", ship.clone())),
        ("search/subject", with(subject_search(), "resource", this_ship.clone())),
        ("search/resource", with(resource_search(), "resource", ship)),
        ("search/resource", with(resource_search(), "subject", this_ship.clone())),
        ("search/action", with(action_search(), "subject", this_ship.clone())),
        ("search/action", with(action_search(), "resource", this_ship)),
    ] {
        assert_results(&gateway.post(path, body).await, &[]);
    }
}

#[tokio::test]
async fn c_4_7_1_search_without_required_field_is_400() {
    let gateway = fixture().await;
    for (path, body, members) in [
        ("search/subject", subject_search(), &["subject", "action", "resource"] as &[&str]),
        ("search/resource", resource_search(), &["subject", "action", "resource"]),
        ("search/action", action_search(), &["subject", "resource"]),
    ] {
        for member in members {
            let reply = gateway.post(path, without(body.clone(), &[member])).await;
            assert_eq!(reply.refused(400, "missing_member").body["field"], *member);
        }
    }
}

#[tokio::test]
async fn c_4_7_2_search_without_required_sub_field_is_400() {
    let gateway = fixture().await;
    for (path, body, missing) in [
        ("search/subject", subject_search(), ["resource", "id"]),
        ("search/subject", subject_search(), ["subject", "type"]),
        ("search/resource", resource_search(), ["subject", "id"]),
        ("search/resource", resource_search(), ["resource", "type"]),
        ("search/action", action_search(), ["subject", "id"]),
        ("search/action", action_search(), ["resource", "id"]),
    ] {
        let reply = gateway.post(path, without(body, &missing)).await;
        assert_eq!(reply.refused(400, "missing_member").body["field"], missing.join("."));
    }
}

#[tokio::test]
async fn c_5_request_id_is_echoed_and_unknown_fields_are_ignored() {
    let gateway = fixture().await;
    for (path, body) in [
        ("evaluation", question()),
        ("evaluations", with(question(), "evaluations", json!([{}, {"zzz": 1}]))),
        ("search/subject", with(subject_search(), "page", json!({"limit": 1, "zzz": 1, "properties": {}}))),
        ("search/resource", with(resource_search(), "resource", json!({"type": "record", "zzz": {}}))),
        ("search/action", action_search()),
    ] {
        let call = gateway.api.call("POST", &format!("/access/v1/{path}")).by(&gateway.secret);
        let call = call.header("x-request-id", "req 7").json(&with(body, "zzz", json!([1])));
        let reply = call.send().await;
        assert_json(&reply);
        assert_eq!(reply.header("x-request-id"), "req 7");
    }
}

#[tokio::test]
async fn c_6_metadata_names_every_endpoint_by_public_url() {
    let mut gateway = fixture().await;
    let call = gateway.api.call("GET", "/.well-known/authzen-configuration");
    let reply = call.header("host", "pdp.internal:7400").send().await;
    assert_json(&reply);
    assert_eq!(reply.body["policy_decision_point"], "http://pdp.internal:7400");
    gateway.set_public_url("https://pdp.example.com");
    let call = gateway.api.call("GET", "/.well-known/authzen-configuration");
    let reply = call.header("host", "pdp.internal:7400").send().await;
    assert_json(&reply);
    let members = reply.body.as_object().unwrap().clone();
    assert_eq!(members["policy_decision_point"], "https://pdp.example.com");
    for (member, path) in [
        ("access_evaluation_endpoint", "evaluation"),
        ("access_evaluations_endpoint", "evaluations"),
        ("search_subject_endpoint", "search/subject"),
        ("search_resource_endpoint", "search/resource"),
        ("search_action_endpoint", "search/action"),
    ] {
        let url = members[member].as_str().unwrap();
        assert_eq!(url, format!("https://pdp.example.com/access/v1/{path}"));
        let reply = gateway.post(path, json!({})).await;
        assert_eq!(reply.status, 400, "{path} exists");
    }
    assert_eq!(members["access_request_endpoint"], "https://pdp.example.com/access/v1/requests");
    assert_eq!(members.len(), 8);
}

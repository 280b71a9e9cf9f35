//! AuthZEN on a server that can't reach its store: it evaluates for a limited time, then denies everything.

use crate::{
    authzen::{Gateway, question},
    support::{Api, Reply},
};
use charter_control::Config;
use charter_test_installation::eventually;
use serde_json::{Value, json};
use std::time::Duration;

const SHORT: Duration = Duration::from_millis(10);

async fn gateway(stale_decisions: Duration) -> Gateway {
    let config = Config::default().with(|config| {
        config.engine.follow_every = Some(SHORT);
        config.engine.stale_decisions = stale_decisions;
    });
    let api = Api::with_config(config).await;
    api.admin("PUT", "/catalog/minecraft", crate::support::catalog()).await.ok(200);
    let s1 = json!({"type": "server", "name": "One", "external_id": "s1"});
    api.admin("POST", "/objects", s1).await.ok(201);
    let gateway = Gateway::new(api).await;
    assert_eq!(
        gateway.post("evaluation", permitted_question()).await.ok(200).body,
        json!({"decision": true})
    );
    gateway
}

fn permitted_question() -> Value {
    question("ada", "view", "server", "s1")
}

/// Repeats an evaluation until the response is as expected.
async fn wait_until(gateway: &Gateway, expected: impl Fn(&Reply) -> bool) -> Reply {
    eventually("an evaluation", || gateway.post("evaluation", permitted_question()), expected).await
}

#[tokio::test]
async fn evaluation_within_staleness_limit_uses_last_version() {
    let gateway = gateway(Duration::from_secs(1_000)).await;
    gateway.api.store.hooks().set_unavailable(true);
    let reply = wait_until(&gateway, |reply| reply.headers.contains_key("policy-stale")).await.ok(200);
    assert_eq!(reply.body, json!({"decision": true}));
    assert_eq!(reply.header("policy-version"), gateway.api.head().to_string());
    for path in ["search/subject", "search/resource", "search/action"] {
        let found = gateway.post(path, permitted_question()).await.ok(200);
        assert!(!found.body["results"].as_array().unwrap().is_empty(), "{path}");
    }
}

#[tokio::test]
async fn evaluation_after_staleness_limit_is_denied() {
    let gateway = gateway(Duration::ZERO).await;
    gateway.api.store.hooks().set_unavailable(true);
    let reply = wait_until(&gateway, |reply| reply.body["decision"] == false).await.ok(200);
    assert_eq!(reply.text, r#"{"decision":false}"#);
    assert!(reply.headers.contains_key("policy-stale"));
    let mut explained = permitted_question();
    explained["context"] = json!({"explain": true});
    let reply = gateway.post("evaluation", explained).await.ok(200);
    assert_eq!(reply.body["decision"], false);
    assert_eq!(reply.body["context"]["error"]["code"], "unavailable");
    let mut batch = permitted_question();
    batch["evaluations"] = json!([{}, {}, {"subject": 7}]);
    let reply = gateway.post("evaluations", batch.clone()).await.ok(200);
    let denied = json!({"decision": false});
    assert_eq!(reply.body, json!({"evaluations": [denied, denied, denied]}));
    batch["options"] = json!({"evaluations_semantic": "deny_on_first_deny"});
    let reply = gateway.post("evaluations", batch).await.ok(200);
    assert_eq!(reply.body, json!({"evaluations": [denied]}));
    gateway.post("evaluation", json!({})).await.refused(400, "missing_member");
    for path in ["search/subject", "search/resource", "search/action"] {
        gateway.post(path, permitted_question()).await.refused(503, "unavailable");
    }
    gateway.api.store.hooks().set_unavailable(false);
    wait_until(&gateway, |reply| reply.body["decision"] == true).await;
}

#[tokio::test]
async fn invalid_credential_is_denied_during_store_outage() {
    let gateway = gateway(Duration::ZERO).await;
    // A token that this server has not seen yet, and one of a suspended user.
    let unseen = gateway.api.token(gateway.api.id_of("ada"), None).await;
    let ended = gateway.api.user("ended").await;
    gateway.api.admin("POST", "/users/ended/suspend", Value::Null).await.ok(200);
    gateway.api.by(&ended, "GET", "/user/me", Value::Null).await.ok(401);
    gateway.api.store.hooks().set_unavailable(true);
    wait_until(&gateway, |reply| reply.body["decision"] == false).await;
    let unknown = format!("cht_{}", "A".repeat(43));
    for secret in [None, Some("nonsense"), Some(&*ended), Some(&*unseen), Some(&*unknown)] {
        for path in ["evaluation", "evaluations"] {
            let call = gateway.api.call("POST", &format!("/access/v1/{path}")).json(&permitted_question());
            let reply = if let Some(secret) = secret { call.by(secret) } else { call }.send().await;
            let is_denied = reply.status == 200 && reply.body == json!({"decision": false});
            assert!(is_denied || reply.status == 401, "{secret:?}: {}", reply.text);
            assert!(is_denied || ![Some(&*unseen), Some(&*unknown)].contains(&secret), "{}", reply.text);
        }
    }
}

#[tokio::test]
async fn unknown_token_is_denied_while_known_tokens_work() {
    let gateway = gateway(Duration::from_secs(1_000)).await;
    gateway.api.store.hooks().set_unavailable(true);
    wait_until(&gateway, |reply| reply.headers.contains_key("policy-stale")).await;
    let unknown = format!("cht_{}", "A".repeat(43));
    let reply = gateway.api.by(&unknown, "POST", "/access/v1/evaluation", permitted_question()).await.ok(200);
    assert_eq!(reply.body, json!({"decision": false}));
    let search = gateway.api.by(&unknown, "POST", "/access/v1/search/subject", permitted_question()).await;
    search.refused(503, "unavailable");
    assert_eq!(
        gateway.post("evaluation", permitted_question()).await.ok(200).body,
        json!({"decision": true})
    );
}

//! `/access/v1`: the AuthZEN Authorization API.

use crate::support::{Api, Reply, router};
use charter_http::HttpConfig;
use serde_json::{Value, json};

/// A gateway with a token that holds `core.decision.read` everywhere.
pub(crate) struct Gateway {
    pub(crate) api: Api,
    pub(crate) secret: String,
}

impl Gateway {
    pub(crate) async fn new(api: Api) -> Self {
        let secret = api.user("gateway").await;
        let role = json!({"slug": "gateways", "scope": "global", "permissions": ["core.decision.read"]});
        api.admin("POST", "/roles", role).await.ok(201);
        let grant = json!({"subject": "user:gateway", "role": "gateways", "scope": "global"});
        api.admin("POST", "/grants", grant).await.ok(201);
        Self { api, secret }
    }

    pub(crate) async fn post(&self, path: &str, body: Value) -> Reply {
        self.raw(path, "application/json", body.to_string().as_bytes()).await
    }

    pub(crate) async fn raw(&self, path: &str, content_type: &str, body: &[u8]) -> Reply {
        let call = self.api.call("POST", &format!("/access/v1/{path}")).by(&self.secret);
        call.raw(content_type, body).send().await
    }

    /// Restarts the router with the URL under which clients reach the server.
    pub(crate) fn set_public_url(&mut self, url: &str) {
        let config = HttpConfig { public_url: Some(url.parse().unwrap()), ..HttpConfig::default() };
        self.api.router = router(self.api.control.clone(), config);
    }

    async fn evaluate(&self, user: &str, action: &str, kind: &str, id: &str) -> Value {
        let reply = self.post("evaluation", question(user, action, kind, id)).await.ok(200);
        reply.body["decision"].clone()
    }
}

pub(crate) fn question(user: &str, action: &str, kind: &str, id: &str) -> Value {
    json!({"subject": {"type": "user", "id": user}, "action": {"name": action},
           "resource": {"type": kind, "id": id}})
}

/// Returns a gateway to an installation with the aliases `view` and `see` for reading a server. `bob` may read and
/// restart `s1`.
async fn prepared() -> Gateway {
    let api = Api::populated().await;
    let mut more = crate::support::catalog();
    more["object_types"][0]["aliases"]["see"] = json!("minecraft.server.read");
    api.admin("PUT", "/catalog/minecraft", more).await.ok(200);
    let bob = json!({"username": "bob", "external_id": "auth0|Bob"});
    api.admin("POST", "/users", bob).await.ok(201);
    api.grant("user:bob", &["minecraft.server.read", "minecraft.server.restart"], "server:s1").await;
    Gateway::new(api).await
}

#[tokio::test]
async fn user_action_and_resource_are_found_by_each_of_their_names() {
    let gateway = prepared().await;
    let bob = gateway.api.id_of("bob").to_string();
    let s1 = gateway.api.admin("GET", "/objects/server/s1", Value::Null).await.ok(200).body["id"].clone();
    let s1 = s1.as_str().unwrap();
    for user in ["bob", "auth0|Bob", &bob] {
        for action in ["view", "see", "minecraft.server.read"] {
            for id in ["s1", s1] {
                assert_eq!(gateway.evaluate(user, action, "server", id).await, true, "{user} {action} {id}");
            }
        }
        assert_eq!(gateway.evaluate(user, "minecraft.server.restart", "server", "s1").await, true);
        assert_eq!(gateway.evaluate(user, "view", "server", "s2").await, false);
    }
}

#[tokio::test]
async fn unknown_name_is_denied() {
    let gateway = prepared().await;
    let missing = "00000000-0000-7000-8000-000000000000";
    let long = "x".repeat(5_000);
    for (user, action, kind, id) in [
        ("ghost", "view", "server", "s1"),
        (missing, "view", "server", "s1"),
        ("Bob", "view", "server", "s1"),
        ("auth0|bob", "view", "server", "s1"),
        ("", "view", "server", "s1"),
        (&long, "view", "server", "s1"),
        ("bob", "fly", "server", "s1"),
        ("bob", "VIEW", "server", "s1"),
        ("bob", "minecraft.server.fly", "server", "s1"),
        ("bob", "minecraft.*", "server", "s1"),
        ("bob", "*", "server", "s1"),
        ("bob", "", "server", "s1"),
        ("bob", &long, "server", "s1"),
        ("bob", "view", "server", "s9"),
        ("bob", "view", "server", missing),
        ("bob", "view", "server", ""),
        ("bob", "view", "server", &long),
        ("bob", "view", "server", "s1\n"),
        ("bob", "view", "boat", "s1"),
        ("bob", "view", "folder", "s1"),
        ("bob", "minecraft.server.read", "folder", "s1"),
        ("bob", "view", "", "s1"),
        ("bob", "view", "server:s1", ""),
        ("bob", "view", "serv", "er:s1"),
    ] {
        assert_eq!(gateway.evaluate(user, action, kind, id).await, false, "{user} {action} {kind} {id}");
    }
    let ship = json!({"subject": {"type": "spaceship", "id": "bob"}, "action": {"name": "view"},
                      "resource": {"type": "server", "id": "s1"}});
    assert_eq!(gateway.post("evaluation", ship).await.ok(200).body, json!({"decision": false}));
}

#[tokio::test]
async fn colon_in_type_or_id_does_not_shift_their_boundary() {
    let gateway = prepared().await;
    let object = json!({"type": "server", "name": "x", "external_id": "a:b"});
    gateway.api.admin("POST", "/objects", object).await.ok(201);
    gateway.api.grant("user:bob", &["minecraft.server.read"], "server:a:b").await;
    assert_eq!(gateway.evaluate("bob", "view", "server", "a:b").await, true);
    assert_eq!(gateway.evaluate("bob", "minecraft.server.read", "server:a", "b").await, false);
}

#[tokio::test]
async fn configured_subject_type_stands_for_users() {
    let mut gateway = prepared().await;
    let request_body = |kind: &str| {
        let mut body = question("bob", "view", "server", "s1");
        body["subject"]["type"] = json!(kind);
        body
    };
    assert_eq!(gateway.post("evaluation", request_body("identity")).await.ok(200).body["decision"], false);
    let config = HttpConfig { subject_types: vec!["identity".parse().unwrap()], ..HttpConfig::default() };
    gateway.api.router = router(gateway.api.control.clone(), config);
    for (kind, decision) in [("identity", true), ("user", true), ("Identity", false)] {
        assert_eq!(gateway.post("evaluation", request_body(kind)).await.ok(200).body["decision"], decision);
    }
    let subject_search = json!({"subject": {"type": "identity"}, "action": {"name": "view"},
                     "resource": {"type": "server", "id": "s1"}});
    let found = gateway.post("search/subject", subject_search).await.ok(200);
    assert_eq!(found.texts("results", "type"), ["identity", "identity"], "the requested type");
}

#[tokio::test]
async fn search_results_have_external_ids_and_aliases() {
    let gateway = prepared().await;
    let subject_search = json!({"subject": {"type": "user"}, "action": {"name": "view"},
                     "resource": {"type": "server", "id": "s1"}});
    let found = gateway.post("search/subject", subject_search).await.ok(200);
    let expected = r#""results":[{"type":"user","id":"ada"},{"type":"user","id":"auth0|Bob"}]"#;
    assert!(found.text.contains(expected), "{}", found.text);
    let resource_search = json!({"subject": {"type": "user", "id": "ada"}, "action": {"name": "view"},
                         "resource": {"type": "server"}});
    let found = gateway.post("search/resource", resource_search).await.ok(200);
    let expected = r#""results":[{"type":"server","id":"s1"},{"type":"server","id":"s2"}]"#;
    assert!(found.text.contains(expected), "{}", found.text);
    let action_search =
        json!({"subject": {"type": "user", "id": "bob"}, "resource": {"type": "server", "id": "s1"}});
    let found = gateway.post("search/action", action_search).await.ok(200);
    assert_eq!(found.texts("results", "name"), ["minecraft.server.restart", "see", "view"]);
}

#[tokio::test]
async fn action_search_returns_only_actions_of_the_object_type() {
    let gateway = prepared().await;
    let ada = json!({"type": "user", "id": "ada"});
    let action_search = |kind: &str, id: &str| json!({"subject": ada, "resource": {"type": kind, "id": id}});
    // An administrator may also manage grants there. That is evaluated on request, but is no action of the type.
    let of_server = ["manage", "restart", "create"].map(|action| format!("minecraft.server.{action}"));
    let found = gateway.post("search/action", action_search("server", "s1")).await.ok(200);
    let mut expected = of_server.to_vec();
    expected.extend(["see".to_owned(), "view".to_owned()]);
    expected.sort();
    assert_eq!(found.texts("results", "name"), expected);
    let found = gateway.post("search/action", action_search("folder", "eu")).await.ok(200);
    let mut names = found.texts("results", "name");
    let of_homes =
        names.extract_if(.., |name| name.starts_with("core.group.") || name.starts_with("core.role."));
    assert_eq!(of_homes.count(), 9);
    assert_eq!(names, ["core.folder.create", "edit", "view"]);
    assert_eq!(gateway.evaluate("ada", "core.grant.manage", "server", "s1").await, true);
}

#[tokio::test]
async fn search_pages_hold_each_result_once() {
    let gateway = prepared().await;
    for number in 0..5 {
        let object = json!({"type": "server", "name": "x", "external_id": format!("n{number}")});
        gateway.api.admin("POST", "/objects", object).await.ok(201);
        gateway.api.user_without_token(&format!("u{number}")).await;
        gateway.api.grant(&format!("user:u{number}"), &["minecraft.server.read"], "server:s1").await;
    }
    let subject_search = json!({"subject": {"type": "user"}, "action": {"name": "view"},
                     "resource": {"type": "server", "id": "s1"}});
    let resource_search = json!({"subject": {"type": "user", "id": "ada"}, "action": {"name": "view"},
                         "resource": {"type": "server"}});
    let action_search =
        json!({"subject": {"type": "user", "id": "ada"}, "resource": {"type": "server", "id": "s1"}});
    for (path, body, count) in [
        ("search/subject", subject_search, 7),
        ("search/resource", resource_search, 7),
        ("search/action", action_search, 5),
    ] {
        let results = |reply: &Reply| reply.body["results"].as_array().unwrap().clone();
        let expected = results(&gateway.post(path, body.clone()).await.ok(200));
        assert_eq!(expected.len(), count, "{path}");
        for limit in [1, 2, 4, count, count + 1, 1_000_000] {
            let mut all = Vec::new();
            let mut token = String::new();
            loop {
                let mut body = body.clone();
                body["page"] = json!({"limit": limit, "token": token});
                let reply = gateway.post(path, body).await.ok(200);
                let page = results(&reply);
                assert!(page.len() <= limit);
                all.extend(page);
                reply.body["page"]["next_token"].as_str().unwrap().clone_into(&mut token);
                if token.is_empty() {
                    break;
                }
            }
            assert_eq!(all, expected, "{path} by {limit}");
        }
        let mut none = body.clone();
        none["page"] = json!({"limit": 0});
        let reply = gateway.post(path, none).await.ok(200);
        assert_eq!(results(&reply), [Value::Null; 0], "a limit of zero");
        let mut rest = body;
        rest["page"] = json!({"token": reply.body["page"]["next_token"]});
        assert_eq!(results(&gateway.post(path, rest).await.ok(200)), expected);
    }
}

#[tokio::test]
async fn page_token_is_bound_to_its_search_and_caller() {
    let gateway = prepared().await;
    let page = |token: &str| json!({"limit": 1, "token": token});
    let subject_search = |action: &str, page: Value| {
        json!({"subject": {"type": "user"}, "action": {"name": action},
               "resource": {"type": "server", "id": "s1"}, "page": page})
    };
    let first = gateway.post("search/subject", subject_search("view", json!({"limit": 1}))).await.ok(200);
    let token = first.body["page"]["next_token"].as_str().unwrap();
    let mut flipped = token.to_owned();
    flipped.replace_range(20..21, if &token[20..21] == "A" { "B" } else { "A" });
    for (body, wrong) in [
        (subject_search("minecraft.server.restart", page(token)), "another action"),
        (subject_search("see", page(token)), "an alias of the action"),
        (subject_search("view", page(&flipped)), "a flipped bit"),
        (subject_search("view", page(&token[1..])), "cut"),
        (subject_search("view", page("nonsense")), "made up"),
    ] {
        let reply = gateway.post("search/subject", body).await.refused(400, "invalid_cursor");
        assert_eq!(reply.body["field"], "page.token", "{wrong}");
    }
    let resource_search = json!({"subject": {"type": "user", "id": "ada"}, "action": {"name": "view"},
                         "resource": {"type": "server"}, "page": page(token)});
    gateway.post("search/resource", resource_search).await.refused(400, "invalid_cursor");
    let other = gateway.api.by(
        &gateway.api.admin,
        "POST",
        "/access/v1/search/subject",
        subject_search("view", page(token)),
    );
    other.await.refused(400, "invalid_cursor");
    gateway.post("search/subject", subject_search("view", page(token))).await.ok(200);
}

#[tokio::test]
async fn reason_is_returned_only_on_request() {
    let gateway = prepared().await;
    let with = |action: &str, context: Value| {
        let mut body = question("bob", action, "server", "s1");
        body["context"] = context;
        body
    };
    for context in
        [json!({}), json!(null), json!({"explain": false}), json!({"explain": "true"}), json!({"x": 1})]
    {
        let reply = gateway.post("evaluation", with("view", context)).await.ok(200);
        assert_eq!(reply.text, r#"{"decision":true}"#);
    }
    let reply = gateway.post("evaluation", with("view", json!({"explain": true}))).await.ok(200);
    let reason = &reply.body["context"];
    assert_eq!((&reason["because"], &reason["subject"]), (&json!("grant"), &json!("user")), "{}", reply.text);
    assert_eq!(reason["grants"].as_array().unwrap().len(), 1);
    assert_eq!(reason["policy_version"], gateway.api.head().get());
    assert_eq!(reply.header("policy-version"), gateway.api.head().to_string());
    for (action, status, code) in [("fly", 400, "unknown_permission"), ("a.b.c", 400, "unknown_permission")] {
        let reply = gateway.post("evaluation", with(action, json!({"explain": true}))).await.ok(200);
        let error = &reply.body["context"]["error"];
        assert_eq!((&error["status"], &error["code"]), (&json!(status), &json!(code)), "{}", reply.text);
        assert_eq!(reply.body["decision"], false);
    }
    let items = json!({"context": {"explain": true}, "evaluations": [
        {}, {"subject": "bob"}, {"context": {}}, {"context": 7}]});
    let reply = gateway.post("evaluations", items).await.ok(200);
    let results = reply.body["evaluations"].as_array().unwrap();
    let codes: Vec<_> = results.iter().map(|item| item["context"]["error"]["code"].as_str()).collect();
    assert_eq!(codes, [Some("missing_member"), Some("invalid_type"), None, None], "{}", reply.text);
    assert!(results.iter().all(|item| item["decision"] == false));
}

#[tokio::test]
async fn batch_ends_according_to_its_semantic() {
    let gateway = prepared().await;
    let request_body = |semantic: &str, actions: &[&str]| {
        let items: Vec<Value> = actions.iter().map(|name| json!({"action": {"name": name}})).collect();
        json!({"subject": {"type": "user", "id": "bob"}, "resource": {"type": "server", "id": "s1"},
               "options": {"evaluations_semantic": semantic, "another": 1}, "evaluations": items})
    };
    let yes = "view";
    let no = "fly";
    for (semantic, actions, expected) in [
        ("execute_all", &[yes, no, yes] as &[_], &[true, false, true] as &[bool]),
        ("deny_on_first_deny", &[yes, no, yes], &[true, false]),
        ("deny_on_first_deny", &[no, yes], &[false]),
        ("deny_on_first_deny", &[yes, yes], &[true, true]),
        ("permit_on_first_permit", &[no, yes, no], &[false, true]),
        ("permit_on_first_permit", &[yes, no], &[true]),
        ("permit_on_first_permit", &[no, no], &[false, false]),
    ] {
        let reply = gateway.post("evaluations", request_body(semantic, actions)).await.ok(200);
        let each: Vec<Value> = expected.iter().map(|decision| json!({"decision": decision})).collect();
        assert_eq!(reply.body, json!({"evaluations": each}), "{semantic} {actions:?}");
    }
    // An item that can't be parsed is denied like any other.
    let mut broken = request_body("deny_on_first_deny", &[yes, yes]);
    broken["evaluations"][0] = json!({"action": {"name": 7}});
    let reply = gateway.post("evaluations", broken).await.ok(200);
    assert_eq!(reply.body, json!({"evaluations": [{"decision": false}]}));
    gateway.post("evaluations", request_body("whatever", &[yes])).await.refused(400, "invalid_value");
}

#[tokio::test]
async fn batch_item_with_invalid_subject_does_not_use_the_default() {
    let gateway = prepared().await;
    for wrong in [json!(null), json!({}), json!({"type": "user"}), json!("bob"), json!([])] {
        let mut body = question("bob", "view", "server", "s1");
        body["evaluations"] = json!([{"subject": wrong}, {}]);
        let reply = gateway.post("evaluations", body).await.ok(200);
        assert_eq!(reply.body, json!({"evaluations": [{"decision": false}, {"decision": true}]}));
    }
}

#[tokio::test]
async fn evaluation_needs_credential_and_permission() {
    let gateway = prepared().await;
    let api = &gateway.api;
    let body = question("bob", "view", "server", "s1");
    let call = |secret: Option<&str>| {
        let call = api.call("POST", "/access/v1/evaluation").json(&body);
        if let Some(secret) = secret { call.by(secret) } else { call }.send()
    };
    let reply = call(None).await.refused(401, "unauthenticated");
    assert_eq!(reply.header("www-authenticate"), "Bearer realm=\"charter\"");
    call(Some("nonsense")).await.refused(401, "invalid_token");
    let unprivileged = api.user("nobody").await;
    let reply = call(Some(&unprivileged)).await.refused(403, "forbidden");
    assert_eq!(reply.body["missing"], json!(["core.decision.read"]));
    let limited = api.token(api.id_of("ada"), Some(&["core.user.read"])).await;
    call(Some(&limited)).await.refused(403, "token_too_narrow");
    assert_eq!(call(Some(&gateway.secret)).await.ok(200).body["decision"], true);
}

/// Creates a user who may evaluate others on `s1` only, and may read `s2`. Returns their token.
async fn create_limited_evaluator(gateway: &Gateway) -> String {
    let carol = gateway.api.user("carol").await;
    gateway.api.grant("user:carol", &["core.decision.read"], "server:s1").await;
    gateway.api.grant("user:carol", &["minecraft.server.read"], "server:s2").await;
    carol
}

#[tokio::test]
async fn hidden_object_gets_the_response_of_a_missing_one() {
    let gateway = prepared().await;
    gateway.api.grant("user:bob", &["minecraft.server.read"], "server:s2").await;
    let object = json!({"type": "server", "name": "x", "external_id": "hidden"});
    gateway.api.admin("POST", "/objects", object).await.ok(201);
    gateway.api.grant("user:bob", &["minecraft.server.read"], "server:hidden").await;
    let carol = create_limited_evaluator(&gateway).await;
    let mut texts = Vec::new();
    for id in ["hidden", "missing"] {
        for (path, mut body) in [
            ("evaluation", question("bob", "view", "server", id)),
            ("search/action", question("bob", "view", "server", id)),
            ("search/subject", question("bob", "view", "server", id)),
        ] {
            body["context"] = json!({"explain": true});
            let reply = gateway.api.by(&carol, "POST", &format!("/access/v1/{path}"), body).await.ok(200);
            let mut names: Vec<String> = reply.headers.keys().map(ToString::to_string).collect();
            names.sort();
            // The error repeats the name that was sent.
            texts.push((path, reply.text.replace(id, "ID"), names));
        }
    }
    assert_eq!(texts[..3], texts[3..], "a hidden object looks like a missing one");
    assert!(texts[0].1.starts_with(r#"{"decision":false,"#) && texts[1].1.contains(r#""results":[]"#));
    let evaluate = |id: &'static str| {
        let body = question("bob", "view", "server", id);
        gateway.api.by(&carol, "POST", "/access/v1/evaluation", body)
    };
    assert_eq!(evaluate("s1").await.ok(200).body, json!({"decision": true}));
    assert_eq!(
        evaluate("s2").await.ok(200).body,
        json!({"decision": false}),
        "readable, but without permission to evaluate others"
    );
}

#[tokio::test]
async fn search_without_permission_to_evaluate_is_refused() {
    let gateway = prepared().await;
    let carol = create_limited_evaluator(&gateway).await;
    for (path, body) in [
        ("search/subject", question("bob", "view", "server", "s2")),
        ("search/action", question("bob", "view", "server", "s2")),
        ("search/resource", question("bob", "view", "server", "s1")),
        ("search/resource", question("ghost", "fly", "boat", "s1")),
    ] {
        let reply = gateway.api.by(&carol, "POST", &format!("/access/v1/{path}"), body).await;
        assert_eq!(reply.refused(403, "forbidden").body["missing"], json!(["core.decision.read"]), "{path}");
    }
    let body = question("bob", "view", "server", "s1");
    gateway.api.by(&carol, "POST", "/access/v1/search/subject", body).await.ok(200);
}

#[tokio::test]
async fn revoked_grant_is_denied_at_once() {
    let gateway = prepared().await;
    for _ in 0..20 {
        let grant = gateway.api.grant("user:bob", &["minecraft.server.manage"], "server:s1").await;
        assert_eq!(gateway.evaluate("bob", "minecraft.server.manage", "server", "s1").await, true);
        gateway.api.admin("DELETE", &format!("/grants/{grant}"), Value::Null).await.ok(204);
        assert_eq!(gateway.evaluate("bob", "minecraft.server.manage", "server", "s1").await, false);
    }
}

#[tokio::test]
async fn alias_that_equals_a_permission_key_is_refused() {
    let gateway = prepared().await;
    let mut document = crate::support::catalog();
    document["object_types"][0]["aliases"] = json!({"core.grant.manage": "minecraft.server.read"});
    let reply = gateway.api.admin("PUT", "/catalog/minecraft", document).await;
    reply.refused(422, "reserved_name");
    assert_eq!(gateway.evaluate("bob", "core.grant.manage", "server", "s1").await, false);
}

#[tokio::test]
async fn discovery_without_valid_host_is_refused() {
    let api = Api::new().await;
    for host in ["", "ada:secret@pdp", "a b", "pdp/x"] {
        let call = api.call("GET", "/.well-known/authzen-configuration").header("host", host);
        assert_eq!(call.send().await.refused(400, "invalid_header").body["field"], "Host", "{host}");
    }
    let twice = api.call("GET", "/.well-known/authzen-configuration").header("host", "a").header("host", "b");
    twice.send().await.refused(400, "invalid_header");
    api.call("GET", "/.well-known/authzen-configuration").send().await.refused(400, "invalid_header");
}

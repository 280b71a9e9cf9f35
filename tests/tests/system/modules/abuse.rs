//! What a client can't make a module believe, and what a module can't make the server do.

use super::*;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn module_gets_the_verified_caller_and_no_secret() {
    let (fixture, olga) = Fixture::with_server("echo", 2).await;
    for server in 0..2 {
        let olga = olga.with_url(&fixture.fleet.server(server).unwrap().url);
        let mut request = olga.request(reqwest::Method::POST, "/api/v1/modules/echo/api/echo/a%20b?x=1");
        for name in
            ["x-user", "x_user", "x-forwarded-for", "x-forwarded-user", "remote-user", "cookie", "connection"]
        {
            request = request.header(name, "forged");
        }
        let response = request.send().await.unwrap();
        assert!(!response.headers().contains_key("set-cookie"));
        let seen: Value = response.json().await.unwrap();
        assert_eq!(seen["request"]["headers"], json!({"accept": "*/*"}));
        assert_eq!(seen["request"]["caller"]["username"], "olga");
        assert_eq!(
            (&seen["request"]["path"], &seen["request"]["query"]),
            (&json!(["echo", "a b"]), &json!("x=1"))
        );
        for secret in ["forged", olga.secret().unwrap(), "CHARTER_DATABASE_URL"] {
            assert!(!seen.to_string().contains(secret), "{secret}");
        }
    }
    fixture.call(&olga, "GET echo/..%2Fup", Value::Null, 404).await;
    fixture.call(&fixture.user("sam").await, "GET echo", Value::Null, 403).await;
    fixture.call(&Caller::new(olga.url(), None), "GET echo", Value::Null, 401).await;
    let server = fixture.fleet.server(0).unwrap();
    server.wait_for_output("WARN charter::module: started with [cookie] module=echo").await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn every_call_is_limited_by_both_the_user_and_the_module() {
    let (fixture, olga) = Fixture::with_server("echo", 1).await;
    let finn = fixture.user("finn").await;
    fixture.cli("object folder create eu");
    fixture.cli("grant allow finn -p echo.server.read --on echo-server:survival");
    let token = fixture
        .admin
        .post("/api/v1/user/me/tokens", &json!({"name": "t", "permissions": ["echo.server.read"]}))
        .await
        .unwrap();
    let narrow = Caller::new(olga.url(), token.text("secret").map(str::to_owned));
    let used = fixture.call(&fixture.admin, "GET echo", Value::Null, 200).await["request"]["caller"].take();
    let key = "echo.server.start";
    let object = "echo-server:survival";
    // Each call with its status for finn, and what an administrator gets.
    let calls = [
        ("require", json!({"permission": key, "scope": object}), 403, "survival"),
        (
            "check_batch",
            json!({"permission": key, "scopes": [object, "echo-server:none"]}),
            200,
            "[true,false]",
        ),
        ("effective", json!({"scope": object}), 200, key),
        ("effective_batch", json!({"scopes": [object]}), 200, key),
        ("allowed_objects", json!({"permission": key, "object_type": "echo-server"}), 200, "survival"),
        ("filter", json!({"permission": key, "object_type": "echo-server"}), 200, r#""all":true"#),
        (
            "create_object",
            json!({"object_type": "echo-server", "name": "new", "parent": "global"}),
            403,
            "new",
        ),
        ("record_action", json!({"permission": key, "scope": object, "action": "started"}), 403, "{}"),
        ("move_object", json!({"object": object, "parent": "folder:eu"}), 403, "{}"),
        ("transfer_object", json!({"object": object, "owner": "ada"}), 403, "{}"),
        ("delete_object", json!({"object": object}), 403, "{}"),
    ];
    let proto = include_str!("../../../../crates/extensions/module-protocol/proto/module.proto");
    let declared = proto.split("oneof call {").nth(1).unwrap().split('}').next().unwrap();
    assert_eq!(
        declared.matches(" = ").count(),
        calls.len() + 5,
        "every call has a row, or is tested in `agents::runtime` or `names`"
    );
    for (name, call, status, answer) in calls {
        for delegation in [&used["delegation"], &used["id"], &json!("")] {
            fixture.call(&finn, "POST call", json!({name: call, "delegation": delegation}), 403).await;
        }
        fixture.call(&finn, "POST call", json!({name: call}), 403).await;
        if matches!(name, "move_object" | "transfer_object") {
            fixture.call(&finn, "POST call", json!({name: call, "own_initiative": {}}), 403).await;
        }
        let call = json!({name: call, "delegation": "caller"});
        assert!(
            !fixture.call(&finn, "POST call", call.clone(), status).await.to_string().contains(answer),
            "{name}"
        );
        let limited = fixture
            .call(&narrow, "POST call", call.clone(), if name.starts_with("effective") { 200 } else { 403 })
            .await;
        assert!(!limited.to_string().contains(answer), "{name}");
        let allowed = fixture.call(&fixture.admin, "POST call", call, 200).await.to_string();
        assert!(allowed.contains(answer) && !allowed.contains("core."), "{name}: {allowed}");
    }
    assert_other_namespaces_are_refused(&fixture).await;
}

/// Not even for an administrator may a module use the permissions or the object types of the core.
async fn assert_other_namespaces_are_refused(fixture: &Fixture) {
    for (name, call) in [
        ("require", json!({"permission": "core.user.read", "scope": "global"})),
        ("allowed_objects", json!({"permission": "echo.server.start", "object_type": "folder"})),
        ("filter", json!({"permission": "echo.server.start", "object_type": "folder"})),
        ("create_object", json!({"object_type": "folder", "name": "new", "parent": "global"})),
        ("effective_batch", json!({"scopes": ["other-server:a"]})),
        ("resolve_name", json!({"object_type": "folder", "name": "eu"})),
        ("delete_object", json!({"object": "folder:eu"})),
    ] {
        for call in [json!({name: call, "delegation": "caller"}), json!({name: call, "own_initiative": {}})] {
            assert_eq!(
                fixture.call(&fixture.admin, "POST call", call, 403).await["code"],
                "foreign_namespace"
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn only_a_permanent_administrator_makes_a_program_run() {
    let fixture = Fixture::new("echo", 1).await;
    let ran = fixture.folder.path().join("ran");
    let install =
        format!("application module install {}", fixture.script(&format!("touch {}", ran.display())));
    let olga = fixture.user("olga").await;
    for grant in ["-p core.module.install", "--role administrator --until 1h"] {
        fixture.cli(&format!("grant allow olga {grant} --on global"));
        for preview in ["", " --preview"] {
            assert!(
                fixture
                    .try_cli(&olga, &format!("{install}{preview}"))
                    .1
                    .contains("administrator can do this")
            );
        }
    }
    assert!(!ran.exists());
    fixture.refused(&install, "ended before its handshake");
    assert!(ran.exists());
    fixture.refused("application module install /bin/true", "must begin with `charter-module-`");
    fixture.script(&format!("CHARTER_MODULE=other exec {}", fixture.program()));
    fixture.refused(&install, "another magic cookie");
    fixture.script(&format!("exec {} core.user.other", fixture.program()));
    fixture.refused(&install, "outside_namespace");
    assert_eq!(fixture.cli("application module ls -o name"), "");
}

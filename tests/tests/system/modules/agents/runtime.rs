//! The Minetest runtime behind an agent.

use super::*;

/// The agent connects to the last server, and the module runs on the first.
async fn with_node(servers: usize, host_settings: &str) -> (Fixture, Node, Caller) {
    let fixture = Fixture::new("minetest", servers).await;
    let mut node = Node::new(&fixture, "", host_settings);
    node.enroll(&fixture, &fixture.agent_addresses()[servers - 1..]);
    node.start(&fixture).await;
    let olga = fixture.create_server_on_node().await;
    (fixture, node, olga)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn every_route_reaches_a_node_through_another_server() {
    let (fixture, node, olga) = with_node(2, "mods = false").await;
    let nodes = fixture.call(&fixture.admin, "GET nodes", Value::Null, 200).await;
    assert_eq!(
        [0, 1].map(|node| nodes["items"][node].to_string().contains("minetest.mod.install")),
        [true, false]
    );
    fixture.call(&olga, "GET nodes", Value::Null, 403).await;
    fixture.call(&fixture.admin, "PUT servers/survival/files/worldmods/a", json!(""), 409).await;
    fixture.call(&fixture.admin, "POST servers", json!({"name": "lost", "node": "eu-2"}), 422).await;

    fixture.call(&olga, "PUT servers/survival/files/large", json!("a".repeat(1_000_000)), 204).await;
    let world =
        fs::read_dir(node.data().join("servers")).unwrap().next().unwrap().unwrap().path().join("world");
    let largest = json!("b".repeat(15 * 1024 * 1024 - 2));
    fs::write(world.join("large"), largest.to_string()).unwrap();
    assert!(fixture.call(&olga, "GET servers/survival/files/large", Value::Null, 200).await == largest);
    minetest::use_every_route(&fixture, olga, &node.data()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn game_runs_its_mod_within_limits_and_is_restarted_as_its_policy_says() {
    let (fixture, mut node, olga) = with_node(1, "memory_mib = 512\nfile_mib = 64").await;
    fixture
        .put_mod(
            r#"minetest.register_chatcommand("eat", {func = function(_, mib)
            return true, #string.rep("x", mib * 2 ^ 20)
        end})
        minetest.register_on_shutdown(function() minetest.log("action", "the world is saved") end)"#,
        )
        .await;
    fixture.call(&olga, "POST servers/survival/start", json!({}), 200).await;
    for (command, succeeds) in [("eat 10", true), ("eat 600", false)] {
        assert_eq!(
            fixture.call(&olga, "POST servers/survival/console", json!({"command": command}), 200).await["succeeded"],
            succeeds
        );
    }
    let game = || fixture.processes("minetestserver")[0];
    assert!(fs::read_to_string(format!("/proc/{}/limits", game())).unwrap().contains(" 67108864 "));

    signal(game(), "KILL").unwrap();
    fixture.until_printed("application module call NAME GET servers/survival", r#""crashes":1"#).await;
    fixture.until_game_answers().await;
    let before = game();
    signal(fixture.processes("charter-runtime-minetest")[0], "KILL").unwrap();
    fixture.until_game_answers().await;
    assert_eq!(game(), before);
    node.change_settings(|settings| settings.replace(LEASE, "unsupervised_seconds = 0\n"));

    // SIGHUP would end the agent without saving the world.
    signal(node.process.as_ref().unwrap().id(), "HUP").unwrap();
    assert!(node.end("TERM"));
    let folder = fs::read_dir(node.data().join("servers")).unwrap().next().unwrap().unwrap().path();
    assert!(fs::read_to_string(folder.join("log")).unwrap().contains("the world is saved"));
    node.change_settings(|settings| settings.replace("unsupervised_seconds = 0\n", LEASE));
    fixture.until_printed("system agent ls", "offline").await;
    fixture.refused("application module uninstall NAME --yes", "server survival: the node is not connected");
    let settings = fs::read(node.data().join("host.toml")).unwrap();
    fs::write(node.data().join("host.toml"), "adress = 1").unwrap();
    node.start(&fixture).await;
    fs::write(node.data().join("host.toml"), settings).unwrap();
    fixture.until_printed("system agent ls", "minetest").await;
    fixture.until_game_answers().await;
    fixture.call(&olga, "PATCH servers/survival", json!({"restart": "never"}), 200).await;
    signal(game(), "KILL").unwrap();
    fixture.until_printed("application module call NAME GET servers/survival", r#""crashes":2"#).await;
    assert!(fixture.processes("minetestserver").is_empty());
    fixture.cli("application module uninstall NAME --yes");
    assert!(!folder.exists());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn node_keeps_its_servers_when_enrolled_again_but_not_when_removed() {
    let (fixture, node, olga) = with_node(1, "").await;
    let identity = || fs::read(node.folder.join("identity.json")).unwrap();
    fixture.call(&olga, "POST servers/survival/start", json!({}), 200).await;
    let game = fixture.processes("minetestserver");
    let before = identity();
    assert!(!node.command("run").status().unwrap().success(), "a second agent shares no folder");
    fixture.cli("system agent rotate eu-1");
    eventually("the key is new", 60, async || identity() != before).await.unwrap();
    assert_eq!(fs::metadata(node.folder.join("identity.json")).unwrap().permissions().mode() & 0o777, 0o600);

    fixture.refused("system agent enroll eu-1", "revoke it before");
    fixture.cli("system agent revoke eu-1 --yes");
    fixture.call(&olga, "POST servers/survival/restart", json!({}), 409).await;
    node.enroll(&fixture, fixture.agent_addresses());
    fixture.until_game_answers().await;
    assert_eq!(fixture.processes("minetestserver"), game);
    fixture.cli("object rm minetest-server:survival --yes");
    eventually("the game stops", 60, async || fixture.processes("minetestserver").is_empty()).await.unwrap();

    fixture.call(&olga, "POST servers", json!({"name": "survival"}), 201).await;
    fixture.cli("system agent rm eu-1 --yes");
    node.enroll(&fixture, fixture.agent_addresses());
    fixture.call(&olga, "POST servers/survival/start", json!({}), 410).await;
    fixture.call(&olga, "DELETE servers/survival", Value::Null, 204).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn agent_with_a_wrong_clock_enrolls_and_rotates() {
    let fixture = Fixture::new("minetest", 1).await;

    for offset in ["-10m", "+10m", "-20y"] {
        let launcher = charter_tests::wrong_clock(offset)
            .unwrap()
            .map(|(name, value)| format!("{name}={value}"))
            .join(" ");
        let mut node = Node::new(&fixture, &launcher, "");
        node.enroll(&fixture, fixture.agent_addresses());
        node.start(&fixture).await;
        fixture.cli("system agent rotate eu-1");
        fixture.until_printed("system agent show eu-1 -o yaml", "rotation_due: false").await;
        fixture.until_printed("system agent ls", "connected").await;
        assert!(node.end("TERM"));
        fixture.cli("system agent rm eu-1 --yes");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn module_reaches_no_runtime_and_no_job_of_another_module() {
    let (mut fixture, _node, _) = with_node(1, "").await;
    fixture.module = "echo";
    fixture.cli(&format!("application module install {}", fixture.program()));
    fixture.call(&fixture.admin, "POST servers", json!({"name": "own"}), 201).await;
    let node = fixture.admin.get("/api/v1/agents/eu-1").await.unwrap().body["id"].take();
    let job = |key: &str, object: &str| json!({"node": node, "permission": key, "object": object, "action": "start", "expires_in_seconds": 60});
    for (name, call, status) in [
        ("list_nodes", json!({}), 200),
        ("call_node", json!({"node": node, "task": {"action": "show", "object": node}}), 503),
        ("queue_job", job("minetest.server.start", "minetest-server:survival"), 403),
        ("queue_job", job("echo.server.start", "echo-server:own"), 409),
        ("list_jobs", json!({"object": "minetest-server:survival"}), 403),
    ] {
        let reply = fixture
            .call(&fixture.admin, "POST call", json!({name: call, "delegation": "caller"}), status)
            .await;
        assert!(!reply.to_string().contains("eu-1"));
    }
}

//! What only the Minetest module does.

use super::*;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn settings_files_and_backups_reach_the_game_within_their_limits() {
    let (fixture, olga) = Fixture::with_server("minetest", 1).await;
    use_every_route(&fixture, olga, &fixture.data()).await;
}

/// `data` is the data folder of the module, or of the runtime on a node.
pub(super) async fn use_every_route(fixture: &Fixture, olga: Caller, data: &Path) {
    for (route, body, status) in [
        ("PATCH servers/survival", json!({"secure.enable_security": false}), 422),
        ("PATCH servers/survival", json!({"motd": "a\nname = olga"}), 422),
        ("PATCH servers/survival", json!({"motd": "Welcome all"}), 200),
        ("PUT servers/survival/files/notes/rules", json!("be kind"), 204),
        ("PUT servers/survival/files/worldmods/mine/init.lua", json!(""), 403),
        ("PUT servers/survival/files/World.mt", json!(""), 403),
        ("GET servers/survival/files/..%2Fserver.json", Value::Null, 404),
        ("POST servers", json!({"name": "other", "node": "local"}), 403),
        ("POST servers/survival/restart", json!({}), if data == fixture.data() { 409 } else { 502 }),
        ("POST servers/survival/start", json!({}), 200),
    ] {
        fixture.call(&olga, route, body, status).await;
    }
    fixture.call(&fixture.admin, "POST servers", json!({"name": "other", "node": "local"}), 201).await;
    let mut listed = fixture.call(&olga, "GET servers", Value::Null, 200).await;
    listed["items"][0].as_object_mut().unwrap().remove("permissions");
    let state = listed["items"][0].as_object_mut().unwrap().remove("state");
    assert_eq!(state, Some(json!("running")));
    let node = if data == fixture.data() { "local" } else { "eu-1" };
    assert_eq!(
        listed["items"],
        json!([{"id": "survival", "name": "survival", "running": true, "node": node}])
    );
    assert_eq!(
        fixture.call(&olga, "GET servers/survival/files/notes/rules", Value::Null, 200).await,
        "be kind"
    );
    let backup = fixture.call(&olga, "POST servers/survival/backups", json!({}), 200).await;
    let folder = fs::read_dir(data.join("servers")).unwrap().next().unwrap().unwrap().path();
    let archive = folder.join("backups").join(backup["name"].as_str().unwrap());
    let unpacked =
        std::process::Command::new("tar").arg("-xOf").arg(archive).arg("world/notes/rules").output();
    assert_eq!(unpacked.unwrap().stdout, b"\"be kind\"");
    for (command, output) in [("/status", "Welcome all"), ("shutdown", "no such command")] {
        let result =
            fixture.call(&olga, "POST servers/survival/console", json!({"command": command}), 200).await;
        assert!(result["output"].as_str().unwrap().contains(output), "{result}");
    }
    fixture
        .until_printed("application module call minetest GET servers/survival/console", "listening on")
        .await;

    fixture.call(&olga, "POST servers/survival/stop", json!({}), 200).await;
    assert!(fixture.processes("minetestserver").is_empty());
    fixture.call(&olga, "DELETE servers/survival", Value::Null, 204).await;
    assert!(!folder.exists());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn module_restarts_a_crashed_game_and_stops_a_deleted_one() {
    let (fixture, olga) = Fixture::with_server("minetest", 1).await;
    fixture.call(&olga, "POST servers/survival/start", json!({}), 200).await;
    let first = fixture.processes("minetestserver");
    fixture.call(&olga, "POST servers/survival/restart", json!({}), 200).await;
    assert_ne!(fixture.processes("minetestserver"), first);
    charter_test_services::signal(fixture.processes("minetestserver")[0], "KILL").unwrap();
    fixture
        .until_printed(
            "audit --events -q --actor module:minetest",
            "the Minetest module restarted server survival",
        )
        .await;
    fixture.until_game_answers().await;
    fixture.cli("object rm minetest-server:survival --yes");
    fixture.until_no_game_is_left().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn restore_is_recorded_and_deletes_no_newer_world() {
    let (mut fixture, olga) = Fixture::with_server("minetest", 1).await;
    let restored = Installation::new(DatabaseKind::Sqlite)
        .unwrap()
        .with_env("CHARTER_MODULE_FOLDER", fixture.folder.path().to_str().unwrap());
    let backup = fixture.cli("system backup -q -o json");
    let backup: Value = serde_json::from_str(&backup).unwrap();
    let [file, keys] = ["file", "keys_file"].map(|member| backup["result"][member].as_str().unwrap());
    fixture.call(&olga, "POST servers", json!({"name": "newer"}), 201).await;
    fixture.call(&olga, "POST servers/newer/start", json!({}), 200).await;
    fixture.fleet.stop(0).unwrap();

    restored.run_ok(&["system", "restore", file, "--keys", keys, "--keep-passwords"]).unwrap();
    let server = charter_tests::Server::start(&restored).await.unwrap();
    fixture.admin = server.sign_in(charter_tests::ADMIN, PASSWORD).await.unwrap();
    fixture.until_printed("application module ls", "running").await;
    fixture.until_printed("audit --events -q", "operations.backup_restored").await;
    fixture.call(&olga.with_url(&server.url), "GET servers", Value::Null, 401).await;
    fixture.call(&fixture.admin, "GET servers/newer", Value::Null, 404).await;
    fixture.until_no_game_is_left().await;
    assert_eq!(fs::read_dir(fixture.data().join("servers")).unwrap().count(), 1);
}

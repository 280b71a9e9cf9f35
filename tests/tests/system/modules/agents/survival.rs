//! Games without their agent, and nodes that Charter has lost.

use super::*;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn game_outlives_its_agent_but_not_its_lease() {
    let fixture = Fixture::new("minetest", 1).await;
    let mut node = Node::connected("eu-1", &fixture).await;
    let olga = fixture.create_server_on_node().await;
    fixture.call(&olga, "POST servers/survival/start", json!({}), 200).await;
    let games = fixture.games();
    // As during a backup.
    signal(games[0], "STOP").unwrap();
    for end in ["KILL", "TERM"] {
        node.end(end);
        fixture.until_printed("system agent ls", "offline").await;
        node.start(&fixture).await;
        fixture.until_game_answers().await;
        fixture.call(&olga, "POST servers/survival/console", json!({"command": "status"}), 200).await;
        fixture.call(&olga, "POST servers/survival/backups", json!({}), 200).await;
        assert_eq!(fixture.games(), games);
    }

    node.change_settings(|settings| settings.replace(LEASE, "unsupervised_seconds = 10\n"));
    signal(games[0], "KILL").unwrap();
    fixture.until_printed("application module call NAME GET servers/survival", r#""crashes":1"#).await;
    fixture.until_game_answers().await;
    let folder = node.server_folders().remove(0);
    let lease = || fs::read(folder.join("world/charter/lease")).unwrap();
    let first = lease();
    eventually("the lease is renewed", 60, async || lease() != first).await.unwrap();
    node.end("KILL");
    fixture.until_no_game_is_left().await;
    assert!(fs::read_to_string(folder.join("log")).unwrap().contains("it has no supervisor"));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn uninstallation_names_what_it_cannot_reach_and_what_it_leaves() {
    let mut fixture = Fixture::new("minetest", 2).await;
    let mut node = Node::connected("eu-1", &fixture).await;
    node.change_settings(|settings| settings.replace(LEASE, "unsupervised_seconds = 600\n"));
    let olga = fixture.create_server_on_node().await;
    fixture.call(&olga, "POST servers/survival/start", json!({}), 200).await;
    let shown = fixture.cli("system agent show eu-1");
    assert!(shown.contains(" until 2") && !shown.contains('{'), "{shown}");

    fixture.fleet.catch_up().await.unwrap();
    // This server does not run the module.
    fixture.admin = fixture.fleet.admin(1).unwrap();
    fixture.cli("system agent revoke eu-1 --yes");
    let preview = "application module uninstall NAME --preview";
    fixture.until_printed(preview, "would be refused: server survival: the node is not connected").await;
    fixture.refused("application module uninstall NAME --yes", "stays installed: server survival");
    assert!(fixture.cli("application module show NAME").contains("`charter system agent rm eu-1`"));
    fixture.cli("system agent rm eu-1 --yes");
    fixture.until_printed(preview, "leaves server survival on the removed node").await;
    assert!(fixture.cli("application module uninstall NAME --yes").contains("It left server survival"));
    fixture.until_printed("audit --events -q", "on the removed node").await;

    node.end("TERM");
    assert_eq!(fixture.games().len(), 1);
    fs::remove_dir_all(node.data()).unwrap();
    fixture.until_no_game_is_left().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn new_servers_go_to_nodes_and_are_found_there_after_a_loss() {
    let (fixture, olga) = Fixture::with_server("minetest", 1).await;
    let mut file_server = Node::named("files", &fixture, "", "");
    fs::remove_file(file_server.data().join("host.toml")).unwrap();
    file_server.enroll(&fixture, fixture.agent_addresses());
    file_server.start(&fixture).await;
    fixture.call(&olga, "POST servers", json!({"name": "island"}), 409).await;
    let _node = Node::connected("eu-1", &fixture).await;
    fixture.call(&olga, "POST servers", json!({"name": "island"}), 201).await;
    fixture.call(&olga, "PUT servers/island/files/rules", json!("be kind"), 204).await;

    fs::remove_dir_all(fixture.data().join("placements")).unwrap();
    fixture.refused("application module call NAME POST servers/island/start", "find-servers");
    fixture.refused("application module call NAME DELETE servers/island", "find-servers");
    fixture.call(&olga, "PATCH servers/island", json!({"motd": "hello"}), 409).await;
    fixture.call(&fixture.admin, "POST servers/island/move", json!({"node": "files"}), 409).await;
    fixture.call(&olga, "POST find-servers", Value::Null, 403).await;
    assert_eq!(
        fixture.call(&fixture.admin, "POST find-servers", Value::Null, 200).await,
        json!({"found": [{"id": "island", "node": "eu-1"}], "unclear": [], "silent_nodes": []})
    );
    assert_eq!(fixture.call(&olga, "GET servers/island/files/rules", Value::Null, 200).await, "be kind");
}

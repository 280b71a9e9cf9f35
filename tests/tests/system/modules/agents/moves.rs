//! Servers that change their node, with their world or by a backup.

use super::*;

const MOVE: &str = "POST servers/survival/move";

/// Returns bytes in which no two parts are alike.
fn large_file(mib: u32) -> Vec<u8> {
    (0..mib * 1_024 + 1).map(|block| block.to_le_bytes().repeat(256)).collect::<Vec<_>>().concat()
}

impl Fixture {
    /// Moves `survival`, and returns it once the move has ended in a state.
    async fn move_to(&self, node: &str, state: &str) -> Value {
        let response = self.try_call(&self.admin, MOVE, json!({"node": node})).await;
        assert!(
            response.status == 202 || (response.status == 200) == (state == "succeeded"),
            "{}",
            response.body
        );
        self.until_printed(
            "application module call NAME GET servers/survival",
            &format!(r#""state":"{state}""#),
        )
        .await;
        self.call(&self.admin, "GET servers/survival", Value::Null, 200).await
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn server_moves_with_its_world_settings_and_backups() {
    let (fixture, olga) = Fixture::with_server("minetest", 1).await;
    let first = Node::connected("eu-1", &fixture).await;
    let second = Node::connected("eu-2", &fixture).await;
    fixture.call(&olga, "PATCH servers/survival", json!({"motd": "Moin"}), 200).await;
    let backup = fixture.call(&olga, "POST servers/survival/backups", json!({}), 200).await;
    fixture.call(&olga, MOVE, json!({"node": "eu-1"}), 403).await;
    fixture.call(&fixture.admin, MOVE, json!({"node": "local"}), 409).await;
    fixture.call(&fixture.admin, MOVE, json!({"node": "eu-1", "empty": true}), 409).await;
    fixture.move_to("eu-1", "succeeded").await;
    fs::write(first.server_folders()[0].join("world/large"), large_file(2)).unwrap();
    fixture.call(&olga, "POST servers/survival/start", json!({}), 200).await;
    let games = fixture.games();

    second.change_settings(|settings| settings + "mib_per_owner = 1");
    assert_eq!(fixture.move_to("eu-2", "failed").await["node"], "eu-1");
    assert_eq!(fixture.games(), games, "a node without room does not interrupt the game");
    second.change_settings(|settings| settings.replace("mib_per_owner = 1", ""));

    let moved = fixture.move_to("eu-2", "succeeded").await;
    assert_eq!([&moved["node"], &moved["settings"]["motd"]], ["eu-2", "Moin"]);
    fixture.until_game_answers().await;
    assert_eq!(fixture.games().len(), 1);
    assert!(first.server_folders().is_empty());
    assert!(fs::read(second.server_folders()[0].join("world/large")).unwrap() == large_file(2));

    fixture.call(&olga, "POST servers/survival/stop", json!({}), 200).await;
    fixture.put_mod("").await;
    fixture.cli("grant allow olga -p NAME.node.choose --on global");
    let refusal = fixture.call(&olga, MOVE, json!({"node": "local"}), 409).await;
    assert!(refusal["detail"].as_str().unwrap().contains("the world has mods"), "{refusal}");
    fixture.move_to("local", "succeeded").await;
    let backups = fixture.call(&olga, "GET servers/survival/backups", Value::Null, 200).await;
    assert_eq!(backups["items"], json!([backup["name"]]));
    fixture.until_printed("audit --events -q", "moved, to node local, server survival").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn interrupted_move_leaves_the_server_running_where_it_was() {
    let (fixture, olga) = Fixture::with_server("minetest", 1).await;
    let node = Node::connected("eu-1", &fixture).await;
    let program = fixture.script(": > hold; while [ -e hold ]; do sleep 0.05; done");
    node.change_settings(|settings| format!("{settings}program = '{program}'"));
    fixture.call(&olga, "POST servers/survival/start", json!({}), 200).await;

    let crash = async {
        let hold = node.data().join("hold");
        eventually("the start on the node hangs", 60, async || hold.exists()).await.unwrap();
        fixture.call(&olga, "PUT servers/survival/files/lost", json!(""), 409).await;
        signal(fixture.processes("charter-module-")[0], "KILL").unwrap();
        fs::remove_file(hold).unwrap();
    };
    tokio::join!(fixture.try_call(&fixture.admin, MOVE, json!({"node": "eu-1"})), crash);

    fixture.until_game_answers().await;
    assert_eq!(fixture.call(&olga, "GET servers/survival", Value::Null, 200).await["node"], "local");
    eventually("the copy is deleted", 60, async || node.server_folders().is_empty()).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn downloaded_backup_brings_a_world_back_after_the_loss_of_its_node() {
    let fixture = Fixture::new("minetest", 1).await;
    let lost = Node::connected("eu-1", &fixture).await;
    let olga = fixture.create_server_on_node().await;
    let console = async |command: &str| {
        fixture.call(&olga, "POST servers/survival/console", json!({"command": command}), 200).await
    };
    fixture.call(&olga, "POST servers/survival/start", json!({}), 200).await;
    assert_eq!(console("setpassword finn secret").await["succeeded"], true);
    fs::write(lost.server_folders()[0].join("world/large"), large_file(16)).unwrap();
    let backup = fixture.call(&olga, "POST servers/survival/backups", json!({}), 200).await;
    let backup = format!("servers/survival/backups/{}", backup["name"].as_str().unwrap());
    let restore = format!("POST {backup}/restore");
    fixture.call(&olga, &restore, Value::Null, 409).await;
    fixture.call(&olga, "POST servers/survival/stop", json!({}), 200).await;
    let finn = fixture.user("finn").await;
    fixture.cli("grant allow finn -p NAME.server.backup --on NAME-server:survival");
    fixture.call(&finn, &format!("GET {backup}"), Value::Null, 403).await;
    fixture.call(&finn, &restore, Value::Null, 403).await;
    fixture.call(&olga, &format!("PUT {backup}"), json!(""), 403).await;

    fixture.refused(&format!("application module call NAME GET {backup}"), "--parts");
    let file = fixture.folder.path().join("world.tar");
    let mut download = fixture.fleet.installation().command().unwrap();
    download.env("CHARTER_SERVER", olga.url()).env("CHARTER_TOKEN", olga.secret().unwrap());
    download.args(["application", "module", "call", "minetest", "GET", &backup, "--parts"]);
    assert!(download.stdout(fs::File::create(&file).unwrap()).status().unwrap().success());

    fixture.cli("system agent rm eu-1 --yes");
    let spare = Node::connected("eu-2", &fixture).await;
    fixture.call(&fixture.admin, MOVE, json!({"node": "eu-2"}), 410).await;
    fixture.call(&fixture.admin, MOVE, json!({"node": "eu-2", "empty": true}), 200).await;
    fixture.cli(&format!("application module call NAME PUT {backup} --parts --file {}", file.display()));
    fixture.call(&olga, &restore, Value::Null, 200).await;
    fixture.call(&olga, "POST servers/survival/start", json!({}), 200).await;
    assert_eq!(console("privs finn").await["succeeded"], true);
    assert_eq!(console("privs sam").await["succeeded"], false);
    assert!(fs::read(spare.server_folders()[0].join("world/large")).unwrap() == large_file(16));
}

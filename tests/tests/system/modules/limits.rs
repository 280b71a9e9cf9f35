//! No user of the Minetest module takes what others need from Charter's own host.

use super::*;

/// Holds the start of a game back while its server's folder has the file `hold`.
const GAME: &str = r#": > "$HOME/began"
while [ -e "$HOME/hold" ]; do sleep 0.05; done
exec minetestserver "$@"
"#;

impl Fixture {
    /// Replaces `host.toml`, which a module that is reading it must see whole.
    fn set_host(&self, settings: &str) {
        fs::write(self.data().join("new.toml"), settings).unwrap();
        fs::rename(self.data().join("new.toml"), self.data().join("host.toml")).unwrap();
    }

    async fn folder_of(&self, server: &str) -> PathBuf {
        let object = self.admin.get(&format!("/api/v1/objects/minetest-server/{server}")).await.unwrap();
        self.data().join("servers").join(object.text("id").unwrap())
    }

    async fn refused_call(&self, caller: &Caller, route: &str, code: &str) {
        let response = self.try_call(caller, route, json!({})).await;
        assert_eq!(response.body["code"], code, "{route}: {}", response.body);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn owner_of_a_folder_gets_nothing_of_the_host_by_any_way() {
    let (fixture, olga) = Fixture::with_server("minetest", 1).await;
    let mal = fixture.user("mal").await;
    fixture.cli("object folder create own");
    fixture.cli("object transfer folder:own mal");
    let refusal = fixture.call(&mal, "POST servers", json!({"name": "mine", "folder": "own"}), 403).await;
    assert!(refusal["detail"].as_str().unwrap().contains("minetest.node.local"), "{refusal}");

    // A server of an earlier build looks the same as one that the module has never heard of.
    let object = json!({"type": "minetest-server", "name": "mine", "parent": "folder:own"});
    let created = mal.post("/api/v1/objects", &object).await.unwrap().expect(201).unwrap();
    let server = format!("servers/{}", created.text("id").unwrap());
    for (method, path) in [("POST", "start"), ("POST", "backups"), ("PUT", "files/a"), ("POST", "adopt")] {
        fixture.refused_call(&mal, &format!("{method} {server}/{path}"), "forbidden").await;
    }
    assert!(!fixture.data().join("servers").exists());
    fixture.call(&fixture.admin, &format!("POST {server}/adopt"), Value::Null, 204).await;
    fixture.call(&mal, &format!("PUT {server}/files/a"), json!(""), 204).await;

    fixture.call(&olga, "PUT servers/survival/files/force_loaded.txt", json!(""), 403).await;
    fixture.call(&olga, "DELETE servers/survival/files/map.sqlite", Value::Null, 204).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn protected_server_stays_and_the_files_of_a_deleted_one_can_be_removed() {
    let (mut fixture, olga) = Fixture::with_server("minetest", 2).await;
    let folder = fixture.folder_of("survival").await;
    // The administrator uses the server that does not run the module.
    fixture.admin = fixture.fleet.admin(1).unwrap();
    fixture.call(&fixture.admin, "PATCH servers/survival", json!({"protected": true}), 200).await;
    fixture.refused("object rm minetest-server:survival --yes", "server survival is protected");
    let (is_deleted, output) = fixture.try_cli(&olga, "object rm minetest-server:survival --yes");
    assert!(!is_deleted && output.contains("is protected"), "{output}");
    let id = folder.file_name().unwrap().to_str().unwrap();
    let delete_files = format!("DELETE deleted-servers/{id}");
    fixture.call(&fixture.admin, &delete_files, Value::Null, 404).await;

    fixture.call(&olga, "PATCH servers/survival", json!({"protected": false}), 200).await;
    fixture.cli("object rm minetest-server:survival --yes");
    fixture.call(&olga, &delete_files, Value::Null, 403).await;
    let deleted =
        async || fixture.call(&fixture.admin, "GET deleted-servers", Value::Null, 200).await["items"].take();
    let is_listed = async || deleted().await == json!([{"id": id, "node": "local"}]);
    eventually("the server is listed as deleted", 30, is_listed).await.unwrap();
    assert!(folder.exists());
    fixture.call(&fixture.admin, &delete_files, Value::Null, 204).await;
    assert!(!folder.exists());
    assert_eq!(deleted().await, json!([]));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn games_stay_within_their_quota_and_the_reserve_and_no_start_waits_for_another() {
    let (fixture, olga) = Fixture::with_server("minetest", 1).await;
    let game = charter_test_services::installed("minetestserver").unwrap();
    let program = fixture.script(&GAME.replace("minetestserver", &format!("'{}'", game.display())));
    let ports = fs::read_to_string(fixture.data().join("host.toml")).unwrap();
    let settings = format!("{ports}program = '{program}'\ngames_per_owner = 1\n");
    fixture.set_host(&settings);
    fixture.call(&fixture.admin, "POST servers", json!({"name": "other"}), 201).await;
    fixture.call(&olga, "POST servers", json!({"name": "second"}), 201).await;
    let held = fixture.folder_of("survival").await;
    let other = fixture.folder_of("other").await;
    fs::create_dir_all(&held).unwrap();
    fs::write(held.join("hold"), "").unwrap();

    let other_start = async {
        eventually("the first start hangs", 60, async || held.join("began").exists()).await.unwrap();
        fixture.call(&fixture.admin, "POST servers/other/start", json!({}), 200).await;
    };
    let release = async {
        eventually("the second start begins", 60, async || other.join("began").exists()).await.unwrap();
        fs::remove_file(held.join("hold")).unwrap();
    };
    tokio::join!(fixture.call(&olga, "POST servers/survival/start", json!({}), 200), other_start, release);
    fixture.call(&fixture.admin, "POST servers/other/stop", json!({}), 200).await;
    let console = fixture.cli("application module call NAME GET servers/survival/console");
    assert!(
        console.contains("./servers/") && !console.contains(fixture.folder.path().to_str().unwrap()),
        "{console}"
    );

    // Neither a transfer nor another user's start takes a server out of its owner's quota.
    fixture.refused_call(&olga, "POST servers/second/start", "quota_exceeded").await;
    fixture.cli("object transfer minetest-server:second ada");
    fixture.refused_call(&fixture.admin, "POST servers/second/start", "quota_exceeded").await;

    fixture.set_host(&format!("{settings}reserve_mib = {}", u32::MAX));
    fixture.until_printed("audit --events -q", "stopped, for lack of disk space, server survival").await;
    assert!(fixture.processes("minetestserver").is_empty());
    fixture.refused_call(&fixture.admin, "POST servers/other/start", "no_space").await;
    fixture.set_host(&settings);
    fixture.until_game_answers().await;

    fixture.set_host(&format!("{settings}mib_per_owner = 0"));
    fixture.until_printed("audit --events -q", "stopped, for its owner's quota, server survival").await;
    fixture
        .until_printed("application module call NAME GET servers/survival/console", "exceed their quota")
        .await;
    assert!(fixture.processes("minetestserver").is_empty());
}

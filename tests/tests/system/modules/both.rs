//! The suite that both modules pass.

use super::*;
use charter_test_services::signal;

macro_rules! with_both_modules {
    ($($name:ident),+) => {$(
        mod $name {
            #[tokio::test(flavor = "multi_thread")]
            #[ignore = "runs real modules and agents: make test SUITE=modules"]
            async fn minetest() {
                super::$name("minetest").await;
            }

            #[tokio::test(flavor = "multi_thread")]
            #[ignore = "runs real modules and agents: make test SUITE=modules"]
            async fn go() {
                super::$name("echo").await;
            }
        }
    )+};
}

with_both_modules!(from_install_to_uninstall, crashes_leave_only_the_games, one_of_two_servers_runs_it);

async fn from_install_to_uninstall(module: &'static str) {
    let (fixture, olga) = Fixture::with_server(module, 1).await;
    let friend = fixture.user("finn").await;
    let stranger = fixture.user("sam").await;
    fixture.call(&olga, "POST servers/survival/start", json!({}), 200).await;
    fixture.until_game_answers().await;

    let shared = fixture.try_cli(
        &olga,
        "grant allow finn -p NAME.server.restart -p NAME.server.console --on NAME-server:survival",
    );
    assert!(shared.0, "{}", shared.1);
    fixture.call(&friend, "POST servers/survival/restart", json!({}), 200).await;
    fixture.until_game_answers().await;
    let console =
        fixture.call(&friend, "POST servers/survival/console", json!({"command": "time 6000"}), 200).await;
    assert_eq!(console["succeeded"], true);
    fixture.call(&stranger, "POST servers/survival/restart", json!({}), 403).await;
    fixture.call(&friend, "POST servers", json!({"name": "other"}), 403).await;
    let forbidden = fixture.call(&friend, "POST servers/survival/start", json!({}), 403).await;
    assert_eq!(fixture.call(&friend, "POST servers/missing/start", json!({}), 403).await, forbidden);
    fixture.until_printed("audit --events -q --actor finn", "module restarted server survival").await;
    let refused = fixture.admin.get("/api/v1/decisions?user=finn&verdict=deny").await.unwrap().body;
    let last = ["via", "permission", "count"].map(|member| &refused["items"][0][member]);
    assert_eq!(json!(last), json!(["module", format!("{module}.server.start"), 1]));

    fixture.cli("role create runner --scope both -p NAME.* -p NAME.server.start");
    fixture.cli("grant allow sam --role runner --on global");
    fixture.cli("grant allow finn -p NAME.server.read -p core.user.read --on global");
    fixture.cli("grant deny finn -p NAME.server.start --on global");
    for line in ["deletes 1 object", "ends 3 grants", "permissions from 1 grant", "permissions from 1 role"] {
        fixture.until_printed("application module uninstall NAME --preview", line).await;
    }
    fixture.refused("application module uninstall NAME", "--yes");
    fixture.call(&olga, "PATCH servers/survival", json!({"protected": true}), 200).await;
    fixture
        .refused("application module uninstall NAME --yes", "stays installed: server survival is protected");
    fixture.until_game_answers().await;
    fixture.call(&olga, "PATCH servers/survival", json!({"protected": false}), 200).await;
    fixture.cli("application module uninstall NAME --yes");

    fixture.until_no_process_is_left().await;
    assert_eq!(fs::read_dir(fixture.folder.path()).unwrap().count(), 0);
    for (list, mentions) in
        [("application module", 0), ("object", 0), ("application permission", 0), ("role", 0), ("grant", 1)]
    {
        assert_eq!(
            fixture.cli(&format!("{list} ls")).matches(module).count(),
            mentions,
            "only the deny stays: {list}"
        );
    }
    fixture.cli("role get runner");
    fixture.cli("check finn core.user.read");

    fixture.cli(&format!("application module install {}", fixture.program()));
    fixture.call(&fixture.admin, "POST servers", json!({"name": "survival"}), 201).await;
    for user in [&olga, &friend, &stranger] {
        fixture.call(user, "POST servers/survival/restart", json!({}), 403).await;
    }
    fixture.refused("why finn NAME.server.start", "denied by 1 grant");
    fixture.fleet.stop_and_verify().unwrap();
}

async fn crashes_leave_only_the_games(module: &'static str) {
    let (mut fixture, olga) = Fixture::with_server(module, 1).await;
    fixture.call(&olga, "POST servers/survival/start", json!({}), 200).await;
    let games = fixture.games();
    let before = fixture.processes("");
    signal(fixture.processes("charter-module-")[0], "KILL").unwrap();
    fixture.until_printed("audit --events -q", "module stopped: the program ended (signal: 9").await;
    fixture.until_printed("application module ls", "running").await;
    assert!(fixture.processes("").iter().all(|process| games.contains(process) || !before.contains(process)));

    for end in [Fleet::kill, Fleet::stop] {
        fixture.call(&olga, "POST servers/survival/start", json!({}), 200).await;
        fixture.until_game_answers().await;
        end(&mut fixture.fleet, 0).unwrap();
        eventually("only the games are left", 30, async || fixture.processes("") == games).await.unwrap();
        fixture.fleet.restart(0).await.unwrap();
        fixture.until_printed("application module ls", "running").await;
    }
    fixture.until_printed("audit --events -q", "module stopped: its server stopped").await;
    assert_eq!(fixture.games(), games);
    fixture.cli("application module uninstall NAME --yes");
    fixture.until_no_process_is_left().await;
}

async fn one_of_two_servers_runs_it(module: &'static str) {
    let (mut fixture, olga) = Fixture::with_server(module, 2).await;
    fixture.admin = fixture.fleet.admin(1).unwrap();
    let olga = olga.with_url(fixture.admin.url());
    fixture.call(&olga, "POST servers/survival/start", json!({}), 200).await;
    fixture.until_printed("audit --events -q --actor olga", "module started server survival").await;
    assert_eq!(fixture.processes("charter-module-").len(), 1);

    fixture.fleet.kill(0).unwrap();
    let starts =
        async || fixture.try_call(&olga, "POST servers/survival/start", json!({})).await.status == 200;
    eventually("the second server takes over", 60, starts).await.unwrap();
    fixture.fleet.restart(0).await.unwrap();
    fixture.admin = fixture.fleet.admin(0).unwrap();
    fixture.until_game_answers().await;
    assert_eq!(fixture.processes("charter-module-").len(), 1);
    fixture.cli("application module uninstall NAME --yes");
    fixture.until_no_process_is_left().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn calls_pass_between_servers_after_their_key_is_replaced() {
    let (fixture, olga) = Fixture::with_server("echo", 2).await;
    let at_other = olga.with_url(&fixture.fleet.server(1).unwrap().url);
    fixture.call(&at_other, "GET echo", Value::Null, 200).await;

    fixture.cli("system keys rotate servers");

    // A server has the new key once it lists it.
    let version = fixture.admin.get("/api/v1/keys").await.unwrap().version.unwrap();
    let other = fixture.fleet.admin(1).unwrap();
    other.get_with_version_min("/api/v1/keys", version).await.unwrap().expect(200).unwrap();
    let is_passed_on = async || fixture.try_call(&at_other, "GET echo", Value::Null).await.status == 200;
    eventually("the call is passed on", 60, is_passed_on).await.unwrap();
}

//! The suite that both modules pass.

use super::*;
use charter_test_services::signal;

macro_rules! with_both_modules {
    ($($name:ident),+) => {$(
        mod $name {
            #[tokio::test(flavor = "multi_thread")]
            async fn minetest() {
                super::$name("minetest").await;
            }

            #[tokio::test(flavor = "multi_thread")]
            async fn go() {
                super::$name("echo").await;
            }
        }
    )+};
}

with_both_modules!(from_install_to_uninstall, crashes_leave_no_process, one_of_two_servers_runs_it);

async fn from_install_to_uninstall(module: &'static str) {
    let (site, olga) = Site::with_server(module, 1).await;
    let friend = site.user("finn").await;
    let stranger = site.user("sam").await;
    site.call(&olga, "POST servers/survival/start", json!({}), 200).await;
    site.until_game_answers().await;

    let shared = site.try_cli(
        &olga,
        "grant allow finn -p NAME.server.restart -p NAME.server.console --on NAME-server:survival",
    );
    assert!(shared.0, "{}", shared.1);
    site.call(&friend, "POST servers/survival/restart", json!({}), 200).await;
    site.until_game_answers().await;
    let console =
        site.call(&friend, "POST servers/survival/console", json!({"command": "time 6000"}), 200).await;
    assert_eq!(console["succeeded"], true);
    site.call(&stranger, "POST servers/survival/restart", json!({}), 403).await;
    site.call(&friend, "POST servers", json!({"name": "other"}), 403).await;
    let forbidden = site.call(&friend, "POST servers/survival/start", json!({}), 403).await;
    assert_eq!(site.call(&friend, "POST servers/missing/start", json!({}), 403).await, forbidden);
    site.until_printed("audit --actor finn", "module restarted server survival").await;

    site.cli("role create runner --scope both -p NAME.* -p NAME.server.start");
    site.cli("grant allow sam --role runner --on global");
    site.cli("grant allow finn -p NAME.server.read -p core.user.read --on global");
    site.cli("grant deny finn -p NAME.server.start --on global");
    for line in ["deletes 1 object", "ends 3 grants", "permissions from 1 grant", "permissions from 1 role"] {
        site.until_printed("module uninstall NAME --preview", line).await;
    }
    site.refused("module uninstall NAME", "--yes");
    site.call(&olga, "PATCH servers/survival", json!({"protected": true}), 200).await;
    site.refused("module uninstall NAME --yes", "stays installed: server survival is protected");
    site.until_game_answers().await;
    site.call(&olga, "PATCH servers/survival", json!({"protected": false}), 200).await;
    site.cli("module uninstall NAME --yes");

    site.until_no_process_is_left().await;
    assert_eq!(fs::read_dir(site.folder.path()).unwrap().count(), 0);
    for (list, mentions) in [("module", 0), ("object", 0), ("permission", 0), ("role", 0), ("grant", 1)] {
        assert_eq!(
            site.cli(&format!("{list} ls")).matches(module).count(),
            mentions,
            "only the deny stays: {list}"
        );
    }
    site.cli("role get runner");
    site.cli("check finn core.user.read");

    site.cli(&format!("module install {}", site.program()));
    site.call(&site.admin, "POST servers", json!({"name": "survival"}), 201).await;
    for user in [&olga, &friend, &stranger] {
        site.call(user, "POST servers/survival/restart", json!({}), 403).await;
    }
    site.refused("why finn NAME.server.start", "denied by 1 grant");
    site.fleet.stop_and_verify().unwrap();
}

async fn crashes_leave_no_process(module: &'static str) {
    let (mut site, olga) = Site::with_server(module, 1).await;
    site.call(&olga, "POST servers/survival/start", json!({}), 200).await;
    let before = site.processes("");
    signal(site.processes("charter-module-")[0], "KILL").unwrap();
    site.until_printed("audit", "module stopped: the program ended (signal: 9").await;
    site.until_printed("module ls", "running").await;
    assert!(site.processes("").iter().all(|process| !before.contains(process)));

    for end in [Fleet::kill, Fleet::stop] {
        site.call(&olga, "POST servers/survival/start", json!({}), 200).await;
        site.until_game_answers().await;
        end(&mut site.fleet, 0).unwrap();
        site.until_no_process_is_left().await;
        site.fleet.restart(0).await.unwrap();
        site.until_printed("module ls", "running").await;
    }
    site.until_printed("audit", "module stopped: its server stopped").await;
}

async fn one_of_two_servers_runs_it(module: &'static str) {
    let (mut site, olga) = Site::with_server(module, 2).await;
    site.admin = site.fleet.admin(1).unwrap();
    let olga = olga.with_url(site.admin.url());
    site.call(&olga, "POST servers/survival/start", json!({}), 200).await;
    site.until_printed("audit --actor olga", "module started server survival").await;
    assert_eq!(site.processes("charter-module-").len(), 1);

    site.fleet.kill(0).unwrap();
    let starts = async || site.try_call(&olga, "POST servers/survival/start", json!({})).await.status == 200;
    eventually("the second server takes over", 60, starts).await.unwrap();
    site.fleet.restart(0).await.unwrap();
    site.admin = site.fleet.admin(0).unwrap();
    site.until_game_answers().await;
    assert_eq!(site.processes("charter-module-").len(), 1);
    site.cli("module uninstall NAME --yes");
    site.until_no_process_is_left().await;
}

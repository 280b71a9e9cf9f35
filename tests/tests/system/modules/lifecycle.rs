//! Taking over a namespace, upgrades, and uninstallations that are interrupted.

use super::*;

const UNINSTALL: &str = "/api/v1/modules/echo/uninstall";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn module_takes_over_a_catalog_and_runs_only_the_installed_bytes() {
    let mut fixture = Fixture::new("echo", 1).await;
    let catalog = json!({"permissions": [{"key": "echo.old.key"}]});
    fixture.admin.put("/api/v1/catalog/echo", &catalog).await.unwrap().expect(200).unwrap();
    fixture.cli("application catalog rm echo --yes");
    assert!(!fixture.cli("application permission ls").contains("echo."));
    fixture.admin.put("/api/v1/catalog/echo", &catalog).await.unwrap().expect(200).unwrap();
    let install =
        format!("application module install {}", fixture.script(&format!("exec {}", fixture.program())));
    fixture.refused(&install, "catalog.permissions_deprecated");
    fixture.cli(&format!("{install} --yes"));
    fixture.refused(&install, "already_installed");
    fixture.refused("application catalog rm echo --yes", "belongs to a module");
    fixture.admin.put("/api/v1/catalog/echo", &catalog).await.unwrap().expect(409).unwrap();

    fixture.script(&format!("exec {} echo.new.key", fixture.program()));
    fixture.fleet.stop(0).unwrap();
    fixture.fleet.restart(0).await.unwrap();
    fixture.until_printed("application module ls", "running").await;
    assert!(!fixture.cli("application permission ls").contains("echo.new.key"));
    fixture.fleet.stop(0).unwrap();
    fs::remove_dir_all(fixture.data().with_file_name("program")).unwrap();
    fixture.fleet.restart(0).await.unwrap();
    fixture.until_printed("application module ls", "is not the program that was installed").await;
    assert!(fixture.cli("application module upgrade echo --preview").contains("echo.new.key"));
    fixture.refused("check ada echo.new.key", "unknown_permission");
    fixture.cli("application module upgrade echo");
    fixture.cli("check ada echo.new.key");

    let old = fixture.processes("");
    let ceiling = json!({"slug": "frozen", "scope": "global", "permissions": ["echo.new.key"]});
    fixture.admin.post("/api/v1/ceilings", &ceiling).await.unwrap().expect(200).unwrap();
    let upgraded = fixture.cli(&format!("application module upgrade echo {}", fixture.program()));
    assert!(upgraded.contains("a ceiling caps these permissions, which are being deprecated: echo.new.key"));
    fixture.until_printed("audit --events -q", "deprecated=echo.new.key").await;
    assert!(!fixture.processes("").contains(&old[0]));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn module_that_hangs_is_restarted() {
    let (fixture, olga) = Fixture::with_server("echo", 1).await;
    charter_test_services::signal(fixture.processes("")[0], "STOP").unwrap();
    fixture.call(&olga, "GET echo", Value::Null, 502).await;
    fixture.until_printed("audit --events -q", "does not pass its health check").await;
    fixture.until_printed("application module ls", "running").await;
    let metrics = charter_tests::Metrics::fetch(&fixture.admin).await.unwrap();
    assert_eq!(
        (metrics.value("charter_module_starts_total"), metrics.value("charter_module_running")),
        (Some(2.0), Some(1.0))
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn uninstallation_needs_a_current_preview_and_survives_a_crash() {
    let (mut fixture, olga) = Fixture::with_server("echo", 1).await;
    let old = fixture.admin.get(UNINSTALL).await.unwrap().version;
    let new = fixture.try_call(&olga, "POST servers", json!({"name": "second"})).await.version;
    let hang = fixture.data().join("hang-once");
    fs::write(&hang, "").unwrap();
    for (name, version, status) in [("echo", old, 412), ("yes", new, 422), ("echo", new, 202)] {
        fixture
            .admin
            .post(UNINSTALL, &json!({"name": name, "policy_version": version}))
            .await
            .unwrap()
            .expect(status)
            .unwrap();
    }
    eventually("the module deletes its data", 60, async || !hang.exists()).await.unwrap();
    fixture.call(&olga, "GET echo", Value::Null, 409).await;
    fixture.cli("object get echo-server:survival");
    fixture.fleet.kill(0).unwrap();
    fixture.fleet.restart(0).await.unwrap();
    fixture.until_printed("audit --events -q", "the Echo module was uninstalled").await;
    assert_eq!(fixture.cli("object ls -o name"), "");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn failed_uninstallation_can_be_abandoned_or_forced() {
    let (fixture, olga) = Fixture::with_server("echo", 1).await;
    fs::write(fixture.data().join("fail"), "").unwrap();
    fixture.refused("application module uninstall echo --yes", "the disk is broken");
    fixture.cli("application module uninstall echo --abandon");
    let works =
        async || fixture.try_call(&olga, "POST servers/survival/start", json!({})).await.status == 200;
    eventually("the module works again", 60, works).await.unwrap();
    fixture.cli("application module uninstall echo --yes --force");
    fixture.until_no_process_is_left().await;
    assert!(fixture.data().join("fail").exists());
}

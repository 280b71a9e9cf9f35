//! Taking over a namespace, upgrades, and uninstallations that are interrupted.

use super::*;

const UNINSTALL: &str = "/api/v1/modules/echo/uninstall";

#[tokio::test(flavor = "multi_thread")]
async fn module_takes_over_a_catalog_and_runs_only_the_installed_bytes() {
    let mut site = Site::new("echo", 1).await;
    let catalog = json!({"permissions": [{"key": "echo.old.key"}]});
    site.admin.put("/api/v1/catalog/echo", &catalog).await.unwrap().expect(200).unwrap();
    site.cli("catalog rm echo --yes");
    assert!(!site.cli("permission ls").contains("echo."));
    site.admin.put("/api/v1/catalog/echo", &catalog).await.unwrap().expect(200).unwrap();
    let install = format!("module install {}", site.script(&format!("exec {}", site.program())));
    site.refused(&install, "catalog.permissions_deprecated");
    site.cli(&format!("{install} --yes"));
    site.refused(&install, "already_installed");
    site.refused("catalog rm echo --yes", "belongs to a module");
    site.admin.put("/api/v1/catalog/echo", &catalog).await.unwrap().expect(409).unwrap();

    site.script(&format!("exec {} echo.new.key", site.program()));
    site.fleet.stop(0).unwrap();
    site.fleet.restart(0).await.unwrap();
    site.until_printed("module ls", "running").await;
    assert!(!site.cli("permission ls").contains("echo.new.key"));
    site.fleet.stop(0).unwrap();
    fs::remove_dir_all(site.data().with_file_name("program")).unwrap();
    site.fleet.restart(0).await.unwrap();
    site.until_printed("module ls", "is not the program that was installed").await;
    assert!(site.cli("module upgrade echo --preview").contains("echo.new.key"));
    site.refused("check ada echo.new.key", "unknown_permission");
    site.cli("module upgrade echo");
    site.cli("check ada echo.new.key");

    let old = site.processes("");
    site.cli(&format!("module upgrade echo {}", site.program()));
    site.until_printed("audit", "deprecated=echo.new.key").await;
    assert!(!site.processes("").contains(&old[0]));
}

#[tokio::test(flavor = "multi_thread")]
async fn module_that_hangs_is_restarted() {
    let (site, olga) = Site::with_server("echo", 1).await;
    charter_test_services::signal(site.processes("")[0], "STOP").unwrap();
    site.call(&olga, "GET echo", Value::Null, 502).await;
    site.until_printed("audit", "does not pass its health check").await;
    site.until_printed("module ls", "running").await;
    let metrics = charter_tests::Metrics::fetch(&site.admin).await.unwrap();
    assert_eq!(
        (metrics.value("charter_module_starts_total"), metrics.value("charter_module_running")),
        (Some(2.0), Some(1.0))
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn uninstallation_needs_a_current_preview_and_survives_a_crash() {
    let (mut site, olga) = Site::with_server("echo", 1).await;
    let old = site.admin.get(UNINSTALL).await.unwrap().version;
    let new = site.try_call(&olga, "POST servers", json!({"name": "second"})).await.version;
    let hang = site.data().join("hang-once");
    fs::write(&hang, "").unwrap();
    for (name, version, status) in [("echo", old, 412), ("yes", new, 422), ("echo", new, 202)] {
        site.admin
            .post(UNINSTALL, &json!({"name": name, "policy_version": version}))
            .await
            .unwrap()
            .expect(status)
            .unwrap();
    }
    eventually("the module deletes its data", 60, async || !hang.exists()).await.unwrap();
    site.call(&olga, "GET echo", Value::Null, 409).await;
    site.cli("object get echo-server:survival");
    site.fleet.kill(0).unwrap();
    site.fleet.restart(0).await.unwrap();
    site.until_printed("audit", "the Echo module was uninstalled").await;
    assert_eq!(site.cli("object ls -o name"), "");
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_uninstallation_can_be_abandoned_or_forced() {
    let (site, olga) = Site::with_server("echo", 1).await;
    fs::write(site.data().join("fail"), "").unwrap();
    site.refused("module uninstall echo --yes", "the disk is broken");
    site.cli("module uninstall echo --abandon");
    let works = async || site.try_call(&olga, "POST servers/survival/start", json!({})).await.status == 200;
    eventually("the module works again", 60, works).await.unwrap();
    site.cli("module uninstall echo --yes --force");
    site.until_no_process_is_left().await;
    assert!(site.data().join("fail").exists());
}

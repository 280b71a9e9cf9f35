//! The retained names, the type that became a container type, and the take-over of release 0.6.0 go on working.
//! `tests/fixtures/leavers.sh` shows what was done.

use super::{
    Fixture, POSTGRES_0_6, SQLITE_0_6,
    answers::{ANSWERS, check_answers},
    copy_data_folder, restore_dump,
    upgraded_server::{Files, UpgradedServer},
};
use charter_tests::{DatabaseKind, Installation};

/// A server hides the retained names that are older than its own limit, so it gets the fixture's limit.
async fn start(installation: Installation, files: Files) -> UpgradedServer {
    UpgradedServer::start(installation.with_env("CHARTER_DELETED_NAME_DAYS", "3650"), files).await
}

/// The answers name the erased user Lena. Grace has a grant only on the project that contains `project:2`.
async fn check_features(upgraded: &UpgradedServer) {
    assert!(upgraded.files.read(ANSWERS).contains("Lena Løw"));
    check_answers(upgraded, ANSWERS).await;
    assert_eq!(upgraded.run("check grace work.project.read project:2").trim(), "yes");
}

async fn restore(files: Files) -> UpgradedServer {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let place = files.path("backup");
    installation
        .run_ok(&["system", "restore", "--backups", place.to_str().unwrap(), "--keep-credentials"])
        .unwrap();
    start(installation, files).await
}

/// The backup location has the file of a take-over, which must not stop the store that has taken over.
async fn check_own_store(installation: Installation, fixture: &Fixture) {
    let files = Files::of(fixture);
    let installation = installation.with_env("CHARTER_BACKUPS", files.path("backup").to_str().unwrap());
    let upgraded = start(installation, files).await;
    check_features(&upgraded).await;
    upgraded.run("group create later");
    upgraded.run("system backup");
    upgraded.server.stop().unwrap();

    restore(upgraded.files).await.run("group show later");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn retained_names_and_take_over_hold_on_sqlite() {
    check_own_store(copy_data_folder(&SQLITE_0_6), &SQLITE_0_6).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn retained_names_and_take_over_hold_on_postgres() {
    let installation = restore_dump(&POSTGRES_0_6);
    installation.run_ok(&["system", "migrate"]).unwrap();
    check_own_store(installation, &POSTGRES_0_6).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn retained_names_of_either_store_are_restored() {
    for fixture in [&SQLITE_0_6, &POSTGRES_0_6] {
        check_features(&restore(Files::of(fixture)).await).await;
    }
}

//! The backups that the schedule of c6ca00b took can be restored, and the schedule continues in their folder.

use super::{
    POSTGRES_0_4, SQLITE_0_4,
    answers::{ANSWERS, check_answers},
    copy_data_folder,
    delegation::check_ceilings,
    restore_dump,
    upgraded_server::{Files, TIMEOUT_SECONDS, UpgradedServer},
};
use charter_tests::{DatabaseKind, Installation, eventually};
use std::{fs, path::PathBuf};

fn backups_among(files: &Files) -> Vec<PathBuf> {
    let paths = fs::read_dir(files.path("backup")).unwrap().map(|entry| entry.unwrap().path());
    paths.filter(|path| path.extension().is_some_and(|extension| extension == "backup")).collect()
}

/// Restores the newest backup into a new installation, and checks its content.
async fn check_newest_backup(files: Files) {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let folder = files.path("backup");
    installation
        .run_ok(&["system", "restore", "--backups", folder.to_str().unwrap(), "--keep-passwords"])
        .unwrap();

    let restored = UpgradedServer::start(installation, files).await;
    check_answers(&restored, ANSWERS).await;
    check_ceilings(&restored).await;
}

/// The schedule deletes only backups that it recognises as its own, and only once it has three newer backups.
async fn check_schedule_continues(installation: Installation, files: Files) {
    let earlier_backups = backups_among(&files);
    assert_eq!(earlier_backups.len(), 2);
    let installation = installation
        .with_env("CHARTER_BACKUPS", files.path("backup").to_str().unwrap())
        .with_env("CHARTER_BACKUP_EVERY", "1s")
        .with_env("CHARTER_BACKUP_DAYS", "0");

    let upgraded = UpgradedServer::start(installation, files).await;

    let are_replaced = async || earlier_backups.iter().all(|backup| !backup.exists());
    eventually("the earlier backups are replaced", TIMEOUT_SECONDS, are_replaced).await.unwrap();
    upgraded.server.stop().unwrap();
    check_newest_backup(upgraded.files).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn newest_backup_of_either_store_is_restored() {
    for fixture in [&SQLITE_0_4, &POSTGRES_0_4] {
        check_newest_backup(Files::of(fixture)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes long: make test SUITE=slow"]
async fn schedule_continues_on_sqlite() {
    check_schedule_continues(copy_data_folder(&SQLITE_0_4), Files::of(&SQLITE_0_4)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn schedule_continues_on_postgres() {
    let installation = restore_dump(&POSTGRES_0_4);
    installation.run_ok(&["system", "migrate"]).unwrap();

    check_schedule_continues(installation, Files::of(&POSTGRES_0_4)).await;
}

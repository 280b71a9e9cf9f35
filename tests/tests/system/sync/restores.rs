//! A copy that follows the marks repeats the changes that a restore of Charter has lost.

use super::{
    database::Kind,
    rules::{loaded, wait_for_log},
};
use charter_tests::eventually;
use serde_json::json;
use std::{fs, path::Path};

fn replace_files(target: &Path, source: &Path) {
    let files = |folder: &Path| {
        fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).filter(|path| path.is_file())
    };
    files(target).for_each(|path| fs::remove_file(path).unwrap());
    for path in files(source) {
        fs::copy(&path, target.join(path.file_name().unwrap())).unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for the next look at the server: make test SUITE=operations"]
async fn revocation_that_a_restore_has_lost_is_repeated_without_a_mark() {
    let mut tracker = loaded(Kind::Sqlite).await;
    let backup = tempfile::tempdir().unwrap();
    tracker.kill_server();
    replace_files(backup.path(), &tracker.data_folder());
    tracker.restart_server().await;
    tracker.database.run("DELETE FROM shares").await;
    let _copy = tracker.follow(&[]);
    wait_for_log(&tracker, "everything was compared").await;
    assert!(!tracker.can(3, 12).await);
    // The next report names an event after the revocation.
    tokio::time::sleep(std::time::Duration::from_secs(7)).await;

    tracker.kill_server();
    replace_files(&tracker.data_folder(), backup.path());
    tracker.restart_server().await;
    // The restored log passes the version that the copy has seen, so the version does not show the restore.
    for number in 0..10 {
        let group = json!({"slug": format!("g{number}")});
        tracker.administrator.post("/api/v1/groups", &group).await.unwrap().expect(201).unwrap();
    }

    eventually("the share is revoked again", 60, async || tracker.answer(3, 12).await == Some(false))
        .await
        .unwrap();
}

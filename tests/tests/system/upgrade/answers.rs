//! A server on the data of 7371cec answers as 7371cec did: on either database, and after a restore.

use super::{
    POSTGRES_4, SQLITE_4, copy_data_folder, restore_dump,
    upgraded_server::{Files, TIMEOUT_SECONDS, UpgradedServer},
};
use charter_tests::{DatabaseKind, Installation, eventually};
use serde_json::{Value, json};
use std::fs;

/// Whether a value has all that an earlier one had. It may have more members, and a list more items.
pub(super) fn contains(now: &Value, earlier: &Value) -> bool {
    match (now, earlier) {
        (Value::Object(now), Value::Object(earlier)) => {
            earlier.iter().all(|(name, value)| now.get(name).is_some_and(|now| contains(now, value)))
        }
        (Value::Array(now), Value::Array(earlier)) => {
            let mut rest = now.iter();
            earlier.iter().all(|item| rest.any(|now| contains(now, item)))
        }
        _ => now == earlier,
    }
}

async fn check_answers(upgraded: &UpgradedServer) {
    let answers = upgraded.files.read("answers.jsonl");
    assert!(!answers.is_empty());
    for line in answers.lines() {
        let earlier: Value = serde_json::from_str(line).unwrap();
        let path = earlier["path"].as_str().unwrap();
        // After a restore, the tables are still being built.
        let is_answered = async || upgraded.ada.get(path).await.unwrap().status != 503;
        eventually(path, TIMEOUT_SECONDS, is_answered).await.unwrap();
        let now = upgraded.ada.get(path).await.unwrap().expect(200).unwrap().body;
        for item in earlier["body"]["items"].as_array().into_iter().flatten() {
            assert!(contains(&now["items"], &json!([item])), "{path} lacks {item}: {now}");
        }
        assert!(contains(&now, &earlier["body"]), "{path} was {} and is {now}", earlier["body"]);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn data_folder_has_its_content() {
    check_answers(&UpgradedServer::start(copy_data_folder(&SQLITE_4), Files::of(&SQLITE_4)).await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn database_has_its_content() {
    let installation = restore_dump(&POSTGRES_4);
    installation.run_ok(&["migrate"]).unwrap();
    check_answers(&UpgradedServer::start(installation, Files::of(&POSTGRES_4)).await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backup_is_restored_with_its_content() {
    let files = Files::of(&SQLITE_4);
    let ending_in = |ending: &str| {
        let paths = fs::read_dir(files.path("backup")).unwrap().map(|entry| entry.unwrap().path());
        paths.map(|path| path.display().to_string()).find(|path| path.ends_with(ending)).unwrap()
    };
    let backup = ending_in(".backup");
    let keys = ending_in(".keys");
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();

    installation.run_ok(&["restore", &backup, "--keys", &keys, "--keep-passwords"]).unwrap();

    let upgraded = UpgradedServer::start(installation, files).await;
    check_answers(&upgraded).await;
    assert_eq!(upgraded.json("audit --type operations.backup_restored").as_array().unwrap().len(), 1);
}

#[test]
fn lost_or_changed_content_is_found() {
    let earlier = json!({"items": [{"id": 1, "name": "a"}, {"id": 2}]});
    assert!(contains(&json!({"items": [{"id": 0}, {"id": 1, "name": "a", "more": 1}, {"id": 2}]}), &earlier));
    for now in [
        json!({"items": [{"id": 1, "name": "a"}]}),
        json!({"items": [{"id": 1}, {"id": 2}]}),
        json!({"items": [{"id": 1, "name": "b"}, {"id": 2}]}),
        json!({"items": [{"id": 2}, {"id": 1, "name": "a"}]}),
    ] {
        assert!(!contains(&now, &earlier), "{now}");
    }
}

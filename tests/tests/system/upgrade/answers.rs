//! A server on the data of an earlier release answers as that release did: on either database, and after a restore or
//! an import.

use super::{
    Fixture, POSTGRES_4, POSTGRES_5, SQLITE_4, SQLITE_5, check_log_and_state,
    upgraded_server::{Files, TIMEOUT_SECONDS, UpgradedServer},
};
use charter_tests::{DatabaseKind, Installation, eventually};
use serde_json::{Value, json};
use std::fs;

/// Members of the recorded answers that change when a grant or an escalation in the fixture expires.
const CHANGING_WITH_TIME: &[&str] = &["grant_count", "undoable"];
/// The recorded answers have these members under their earlier names.
const RENAMED: [(&str, &str); 5] = [
    ("because", "reason_code"),
    ("live", "active"),
    ("mask", "permissions"),
    ("name_then", "historical_name"),
    ("place", "scope"),
];
pub(super) const ANSWERS: &str = "answers.jsonl";
/// The explanations of recorded decisions. They are apart from the other answers, because no backup has them.
pub(super) const DECISIONS: &str = "audit/decisions.jsonl";

/// Whether a value has all that an earlier one had. It may have more members, and a list more items.
pub(super) fn contains(now: &Value, earlier: &Value) -> bool {
    match (now, earlier) {
        (Value::Object(now), Value::Object(earlier)) => {
            let mut lasting = earlier.iter().filter(|(name, _)| !CHANGING_WITH_TIME.contains(&name.as_str()));
            let renamed = |name: &str| now.get(RENAMED.iter().find(|(earlier, _)| *earlier == name)?.1);
            lasting
                .all(|(name, value)| now.get(name).or(renamed(name)).is_some_and(|now| contains(now, value)))
        }
        (Value::Array(now), Value::Array(earlier)) => {
            let mut rest = now.iter();
            earlier.iter().all(|item| rest.any(|now| contains(now, item)))
        }
        // The earlier sentence gave the length that was asked for as the length of the grant.
        (Value::String(now), Value::String(earlier)) => {
            *now == earlier.replace("granted a request for", "granted a request that asked for")
        }
        _ => now == earlier,
    }
}

/// Compares the server's answers with those in a file of the fixture.
pub(super) async fn check_answers(upgraded: &UpgradedServer, file: &str) {
    let answers = upgraded.files.read(file);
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

/// Returns a server on a new installation, into which the fixture's backup was restored.
pub(super) async fn restore_backup(fixture: &Fixture) -> UpgradedServer {
    let files = Files::of(fixture);
    let ending_in = |ending: &str| {
        let paths = fs::read_dir(files.path("backup")).unwrap().map(|entry| entry.unwrap().path());
        paths.map(|path| path.display().to_string()).find(|path| path.ends_with(ending)).unwrap()
    };
    let backup = ending_in(".backup");
    let keys = ending_in(".keys");
    let installation = fixture.with_wrapping_key(Installation::new(DatabaseKind::Sqlite).unwrap());
    installation
        .run_ok(&["system", "restore", &backup, "--keys", &keys, "--keep-passwords", "--take-over"])
        .unwrap();
    UpgradedServer::start(installation, files).await
}

/// Returns a server on a new installation, into which the fixture's export was imported.
async fn import_export(fixture: &Fixture) -> UpgradedServer {
    let files = Files::of(fixture);
    let installation = fixture.with_wrapping_key(Installation::new(DatabaseKind::Sqlite).unwrap());
    let log = files.path("export/log.ndjson");
    let secrets = installation.secret_file("secrets.ndjson", &files.read("export/secrets.ndjson")).unwrap();
    let import =
        ["system", "replay", "import", log.to_str().unwrap(), "--secrets", secrets.to_str().unwrap()];
    installation.run_ok(&import).unwrap();
    check_log_and_state(&installation, fixture);
    UpgradedServer::start(installation, files).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn data_folder_has_its_content() {
    for fixture in [&SQLITE_4, &SQLITE_5] {
        check_answers(&UpgradedServer::on_sqlite(fixture).await, ANSWERS).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn database_has_its_content_on_postgres() {
    for fixture in [&POSTGRES_4, &POSTGRES_5] {
        check_answers(&UpgradedServer::on_postgres(fixture).await, ANSWERS).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backup_is_restored_with_its_content() {
    for fixture in [&SQLITE_4, &SQLITE_5] {
        let upgraded = restore_backup(fixture).await;

        check_answers(&upgraded, ANSWERS).await;
        assert_eq!(upgraded.json("audit --type operations.backup_restored").as_array().unwrap().len(), 1);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn export_is_imported_with_its_content() {
    let upgraded = import_export(&SQLITE_5).await;

    check_answers(&upgraded, ANSWERS).await;
    check_answers(&upgraded, DECISIONS).await;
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

//! An application that release 0.6.0 has fed goes on, with the marks that waited during the upgrade.
//! `tests/fixtures/marks.sh` shows what was done.

use charter_tests::{Background, Caller, DatabaseKind, Installation, Server, eventually};
use serde_json::json;
use std::{fs, path::Path};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn waiting_mark_takes_access_away_and_later_marks_are_followed() {
    let fixture = Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures/sync-0.6.0");
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    fs::copy(fixture.join("charter.sqlite"), installation.data_folder(0).join("charter.db")).unwrap();
    let folder = tempfile::tempdir().unwrap();
    fs::copy(fixture.join("tracker.sqlite"), folder.path().join("tracker.db")).unwrap();
    fs::copy(fixture.join("sync.yaml"), folder.path().join("sync.yaml")).unwrap();
    let token = fs::read_to_string(fixture.join("token.txt")).unwrap().trim().to_owned();
    let database = rusqlite::Connection::open(folder.path().join("tracker.db")).unwrap();
    let marks =
        || database.query_row("SELECT count(*) FROM charter_marks", [], |row| row.get::<_, u32>(0)).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let application = Caller::new(&server.url, Some(token.clone()));
    let can = async |user: &str| {
        let question = json!({"user": user, "permission": "tracker.issue.read", "object": "issue:40"});
        application.post("/api/v1/check", &question).await.unwrap().expect(200).unwrap().body["allowed"]
            == true
    };
    assert_eq!(marks(), 1);
    assert!(can("1").await && can("2").await);

    let mut sync = installation.command().unwrap();
    sync.env("CHARTER_SERVER", &server.url).env("CHARTER_TOKEN", &token).current_dir(folder.path());
    let _sync = Background(sync.args(["application", "sync", "sync.yaml", "--follow"]).spawn().unwrap());

    eventually("the waiting mark is done", 60, async || marks() == 0 && !can("2").await).await.unwrap();
    assert!(can("1").await);
    database.execute_batch("UPDATE users SET active = false WHERE id = 1").unwrap();
    eventually("the user is suspended", 60, async || !can("1").await).await.unwrap();
}
